// The four routes of the system of 2018, each as a call of an operation. They never change: see docs/reference/original.md.

import { mapLazily } from "@dister/model/collections";
import { fromOriginal, originalInstance, originalNode, originalService } from "@dister/model/original-names";
import { DisterError, LIMITS, type Scheduler } from "@dister/types";
import type { OperationName, OperationReply } from "@dister/types/internal";
import { type BodyLimits, operationNamed, SMALL_BODY } from "@dister/types/internal/api";
import { parseOrThrow } from "@dister/types/internal/schemas";
import * as z from "zod";
import { LazyFields } from "../../dispatch/json-chunks.ts";

/** How a request to one of the routes is answered. */
export interface OriginalCall<Name extends OperationName = OperationName> {
  readonly operation: Name;
  readonly query?: object;
  /** Absent if the operation takes the body as it is. */
  readonly body?: {
    readonly limits: BodyLimits;
    readonly convert: (sent: unknown, scheduler: Scheduler) => ConvertedBody | Promise<ConvertedBody>;
  };
  /** Converts the operation's reply to the field `data` of the envelope. */
  data(reply: OperationReply<Name>): unknown;
}

interface ConvertedBody {
  readonly query?: object;
  readonly body?: unknown;
  /** Converts the field of an error to the name that the caller has used. */
  readonly originalField?: (field: string) => string;
}

interface OriginalRoute {
  /** The one parameter that the route accepts, whose value `call` gets. */
  readonly parameter?: string;
  call(value: unknown): OriginalCall;
}

const SERVICES_BODY = operationNamed("service.setMany").body!.limits;
const TextsSchema = z.array(z.string().min(1)).min(1).max(LIMITS.servicesPerWriteMax);
const ALL = { limit: "0" };

const written = ({ logId, changed }: OperationReply<"kv.set">) => ({ logid: logId, changed });
const unchanged = (reply: unknown) => reply;
const asNames = (limits: BodyLimits) => ({ limits, convert: (sent: unknown) => ({ query: { name: listIn(sent) } }) });

/** Lets the compiler check `data` against the reply of the operation. */
const call = <Name extends OperationName>(declared: OriginalCall<Name>) => declared as OriginalCall;

const setKeys = () => call({ operation: "kv.setMany", data: written });
const setServices = () =>
  call({
    operation: "service.setMany",
    query: { replace: "true" },
    body: { limits: SERVICES_BODY, convert: convertServices },
    data: written,
  });

export const ORIGINAL_ROUTES: ReadonlyMap<string, OriginalRoute> = new Map<string, OriginalRoute>([
  ["GET /kv", { parameter: "k", call: readKeys }],
  ["POST /kv", { call: setKeys }],
  ["PUT /kv", { call: setKeys }],
  ["DELETE /kv", { call: () => call({ operation: "kv.deleteMany", data: written }) }],
  ["GET /service", { parameter: "name", call: readServices }],
  ["POST /service", { call: setServices }],
  ["PUT /service", { call: setServices }],
  [
    "DELETE /service",
    { call: () => call({ operation: "service.delete", body: asNames(SERVICES_BODY), data: written }) },
  ],
  ["GET /balance", { parameter: "name", call: balance }],
  ["GET /node", { call: readNodes }],
  ["POST /node", { call: addNodes }],
  ["DELETE /node", { call: () => call({ operation: "member.remove", body: asNames(SMALL_BODY), data: unchanged }) }],
]);

function readKeys(key: unknown): OriginalCall {
  if (key !== undefined) return call({ operation: "kv.value", query: { key }, data: unchanged });
  return call({
    operation: "kv.list",
    query: { limit: String(LIMITS.keysListedMax) },
    data({ items, next }) {
      if (next !== null) throw new DisterError("DISTER_ERR_TOO_MANY_KEYS");
      return Object.fromEntries(items.map(({ key, value }) => [key, value]));
    },
  });
}

function readServices(name: unknown): OriginalCall {
  if (name) return call({ operation: "service.get", query: { name }, data: originalService });
  return call({
    operation: "service.list",
    query: ALL,
    data: ({ items }) => new LazyFields(mapLazily(items, (service) => [service.name, originalService(service)])),
  });
}

async function convertServices(sent: unknown, scheduler: Scheduler): Promise<ConvertedBody> {
  const { services, originalField } = await fromOriginal(sent, scheduler);
  return { body: services, originalField };
}

function balance(name: unknown): OriginalCall {
  return call({ operation: "balance.pick", query: { name }, data: originalInstance });
}

function readNodes(): OriginalCall {
  return call({ operation: "member.list", query: ALL, data: ({ items }) => items.map(originalNode) });
}

function addNodes(): OriginalCall {
  const convert = (sent: unknown) => ({ body: { addresses: listIn(sent) } });
  return call({ operation: "member.add", body: { limits: SMALL_BODY, convert }, data: unchanged });
}

function listIn(sent: unknown): string[] {
  return parseOrThrow(TextsSchema, sent, "body");
}
