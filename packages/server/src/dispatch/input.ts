// The stage of the dispatcher that turns the query and the body of a request into validated values.

import { DisterError, type Scheduler } from "@dister/types";
import { type BodyLimits, SMALL_BODY } from "@dister/types/internal/api";
import { parseOrThrow, ValueSchema } from "@dister/types/internal/schemas";
import { andThen, type Soon } from "./and-then.ts";
import type { Call } from "./call.ts";
import { compiled } from "./compiled.ts";
import { decodeUtf8, parseJson } from "./json-text.ts";
import { requestIdOf } from "./request-id.ts";

/** Larger bodies are parsed, validated, and handled in separate slices. */
const SMALL_BODY_BYTES = 64 * 1024;

/** A request with a valid query, and with its body as it was sent. */
interface Received {
  readonly query: unknown;
  readonly sent: unknown;
}

/** The valid query and body of a request. */
export interface Input {
  readonly query: unknown;
  readonly body: unknown;
  /** The body before its validation, which adds defaults. */
  readonly decoded: unknown;
  /** True if each further pass over the body needs a slice of its own. */
  readonly isLarge: boolean;
}

/** Receives and validates a request. @throws DisterError such as `DISTER_ERR_INVALID` and `DISTER_ERR_BODY`. */
export function readInput(call: Call, scheduler: Scheduler): Soon<Input> {
  return andThen(receive(call), (received) => readBody(call, received, scheduler));
}

function readBody(call: Call, received: Received, scheduler: Scheduler): Soon<Input> {
  const { query, sent } = received;
  if (sent instanceof Uint8Array && sent.length > SMALL_BODY_BYTES) return readLarge(call, received, scheduler);
  const { body } = call.operation;
  const decoded = body && decodeBody(sent, body.limits);
  return { query, body: body?.parse(decoded, query), decoded, isLarge: false };
}

async function readLarge(
  { request, operation }: Call,
  { query, sent }: Received,
  scheduler: Scheduler,
): Promise<Input> {
  const { body } = operation;
  await scheduler.next(request.account.caller);
  const decoded = body && decodeBody(sent, body.limits);
  await scheduler.next(request.account.caller);
  const parsed = body?.parse(decoded, query);
  await scheduler.next(request.account.caller);
  return { query, body: parsed, decoded, isLarge: true };
}

/** The first half of {@link readInput}, which is all that a node needs to forward a request. */
export function receive(call: Call): Soon<Received> {
  const { request, operation } = call;
  const { effect, route } = call.route;
  if (effect === "read") return { query: readQuery(call), sent: undefined };
  return andThen(request.body(operation.body?.limits ?? SMALL_BODY), (sent) => {
    // A body that was ignored could hold a condition, such as `dryRun`, without which the caller does not want the deletion.
    if (sent !== undefined && route.startsWith("DELETE"))
      throw new DisterError("DISTER_ERR_BODY", { reason: "DELETE takes none. Put the parameters into the query" });
    return { query: readQuery(call), sent };
  });
}

/** Validates the query, and records what follows from it: the names that a write lists, its id, and how long the request waits. */
function readQuery(call: Call): unknown {
  const { request, operation } = call;
  const { effect } = call.route;
  const query = parseOrThrow(compiled(operation.query), request.query, "query");
  if (effect !== "read") {
    for (const value of Object.values(query as object))
      if (Array.isArray(value) && value.length > 1) request.account.addNames(value.length);
  }
  if (effect === "command") call.requestId = requestIdOf(request);
  call.waitMs = Math.min(operation.waitMs?.(query) ?? 0, request.waitMsMax ?? Number.POSITIVE_INFINITY);
  if (call.waitMs > 0 || operation.stream !== undefined) request.account.wait();
  if (call.waitMs > 0 || operation.stream === "events") request.hold?.(call.waitMs);
  return query;
}

/** Parses a JSON body. For an operation that takes raw bytes, returns the bytes. */
export function decodeBody(sent: unknown, limits: BodyLimits): unknown {
  if (limits.valuesMax === undefined) return bodyBytes(sent, limits);
  return sent instanceof Uint8Array ? parseJson(decodeUtf8(sent), limits) : sent;
}

/** Returns a body as the bytes that an HTTP request would have carried, even if it arrived as a parsed value. */
export function bodyBytes(sent: unknown, { valuesMax }: BodyLimits): Uint8Array {
  if (sent === undefined) return new Uint8Array(0);
  if (sent instanceof Uint8Array) return sent;
  if (valuesMax !== undefined) return Buffer.from(JSON.stringify(sent));
  return Buffer.from(parseOrThrow(ValueSchema, sent, "value"));
}
