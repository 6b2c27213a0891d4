import { isUtf8 } from "node:buffer";
import { folderOf, type KvPage, type KvPageQuery } from "@dister/model";
import { type Command, DisterError, type KeyVersion, type KvRecord, LIMITS, type WatchTarget } from "@dister/types";
import {
  type ApiReply,
  isKey,
  isValue,
  KeyQuerySchema,
  KeySchema,
  KvConditionsSchema,
  KvDeleteSchema,
  KvPairsSchema,
  KvQuerySchema,
  KvWriteQuerySchema,
  parseOrThrow,
  REPLIES,
  ValueSchema,
} from "@dister/types/schemas";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Answer, ApiNode } from "../../api/api-node.ts";
import { ok, valueReply, withLogId } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import { type Exchange, outcomeOf } from "../../api/written.ts";
import { KEYS_BODY, RAW_BODY } from "../../transport/json-body.ts";
import { TextFields } from "../../transport/text-fields.ts";
import { fresh, waitForState } from "../watches/waiting-read.ts";
import { conflictOf, deleteCommandOf, setCommandOf } from "./txn-routes.ts";

/** Body of `POST /kv`. This validation is several times faster than the schema. */
const PAIRS = { schema: KvPairsSchema, validate: pairsOf };

type KvItem = Pick<KvRecord, "key" | "value"> & Partial<KvRecord>;

/** `/kv`: keys and values. */
export function kvRoutes(server: Routes, node: Pick<ApiNode, "reads" | "writes" | "watches" | "applied">): void {
  const { reads, writes } = node;
  const readsKeys = {
    summary: "Reads a key, a page of keys, or all keys",
    querystring: KvQuerySchema,
    reply: REPLIES.keys,
  };
  server.get("/kv", { schema: readsKeys }, async (request, reply) => {
    const { k, prefix, after, limit, separator, meta, consistency, maxStale, history } = request.query;
    const target = k === undefined ? { type: "prefix", name: prefix ?? "" } : { type: "key", name: k };
    await waitForState(node, target as WatchTarget, request);
    if (k !== undefined && history !== undefined) {
      const { current, versions } = withLogId(reply, await reads.kvHistory(k, consistency)).value;
      return ok({ current: current ?? null, versions: versions.slice(-history).reverse().map(viewVersion) });
    }
    if (k !== undefined) return keyReply(reply, fresh(await reads.kv(k, consistency), maxStale), meta);
    const paged = (prefix ?? limit ?? after ?? separator) !== undefined || meta === "1";
    const most = paged ? (limit ?? LIMITS.pageKeysMax) : LIMITS.keysListedMax;
    const page = { prefix: prefix ?? "", after: after ?? "", limit: most, separator };
    const read = reads.kvPage(page, consistency);
    const { records, more } = fresh(withLogId(reply, await read), maxStale).value;
    if (paged) return ok(viewPage({ records, more }, page, meta));
    if (more) throw new DisterError("DISTER_ERR_TOO_MANY_KEYS");
    return ok(Object.fromEntries(records.map(({ key, value }) => [key, value])));
  });

  const readsKey = {
    ...{ summary: "Reads a key", querystring: KeyQuerySchema, reply: REPLIES.key },
    otherTypes: ["text/plain", "application/octet-stream"],
  };
  server.get("/kv/*", { schema: readsKey }, async (request, reply) => {
    const { meta, consistency, maxStale, raw } = request.query;
    const key = keyOf(request);
    await waitForState(node, { type: "key", name: key }, request);
    const answer = fresh(await reads.kv(key, consistency), maxStale);
    if (raw === undefined) return keyReply(reply, answer, meta);
    const { data, encoding } = valueReply(withLogId(reply, answer));
    if (encoding === undefined) return reply.type("text/plain; charset=utf-8").send(data);
    return reply.type("application/octet-stream").send(Buffer.from(data, encoding));
  });

  const write = async (command: Command, exchange: Exchange) => {
    const outcome = await outcomeOf(writes, command, exchange);
    if (outcome.failed !== undefined) throw await conflictOf(command, outcome.failed, reads);
    const { logId: logid, changed } = outcome;
    return ok({ logid, changed, ...("ttlMs" in command && { lease: logid }) });
  };
  server.route({
    ...{ method: ["POST", "PUT"], url: "/kv" },
    config: { body: { ...KEYS_BODY, isTextFields: true } },
    schema: { summary: "Writes keys", querystring: KvWriteQuerySchema, body: PAIRS, reply: REPLIES.written },
    handler: (request, reply) => write(setCommandOf(request.body, request.query), { request, reply }),
  });
  const takesValue = {
    config: { body: RAW_BODY },
    schema: {
      summary: "Writes a key with the body as its value",
      querystring: KvWriteQuerySchema.omit({ encoding: true }),
      reply: REPLIES.written,
    },
  };
  server.put("/kv/*", takesValue, (request, reply) => {
    const bytes = (request.body as Buffer | undefined) ?? Buffer.alloc(0);
    const isText = isUtf8(bytes) && !bytes.includes(0);
    const [value, encoding] = isText ? [bytes.toString("utf8")] : [bytes.toString("base64"), "base64" as const];
    const pair = [parseOrThrow(KeySchema, keyOf(request), "key"), parseOrThrow(ValueSchema, value, "body")] as const;
    return write(setCommandOf([pair], { ...request.query, ...(encoding && { encoding }) }), { request, reply });
  });
  const deletes = { summary: "Deletes keys", querystring: KvConditionsSchema, reply: REPLIES.written };
  server.delete("/kv/*", { schema: { ...deletes, summary: "Deletes a key" } }, (request, reply) =>
    write(deleteCommandOf([parseOrThrow(KeySchema, keyOf(request), "key")], request.query), { request, reply }),
  );
  const takesKeys = { config: { body: KEYS_BODY }, schema: { ...deletes, body: KvDeleteSchema } };
  server.delete("/kv", takesKeys, (request, reply) =>
    write(deleteCommandOf(request.body, request.query), { request, reply }),
  );
}

function viewVersion({ untilMs, ...version }: KeyVersion): Omit<KeyVersion, "untilMs"> & { until: string } {
  return { ...version, until: new Date(untilMs).toISOString() };
}

function keyOf(request: FastifyRequest): string {
  return (request.params as { "*": string })["*"];
}

/** Reply with the value of a key, or its record with `meta`. @throws DisterError `DISTER_ERR_KEY_NOT_FOUND`. */
export function keyReply(
  reply: FastifyReply,
  answer: Answer<KvRecord | undefined>,
  meta: string | undefined,
): ApiReply<string | KvRecord> {
  const { value: record, metadata } = withLogId(reply, answer);
  return meta === "1" && record !== undefined ? ok(record, metadata) : valueReply(answer);
}

function viewPage({ records, more }: KvPage, query: KvPageQuery, meta: string | undefined) {
  const next = more ? records.at(-1)!.key : null;
  if (query.separator === undefined) return { items: itemsOf(records, meta), next };
  const own = records.filter(({ key }) => folderOf(key, query) === undefined);
  return { items: itemsOf(own, meta), folders: records.flatMap(({ key }) => folderOf(key, query) ?? []), next };
}

function itemsOf(records: readonly KvRecord[], meta: string | undefined): readonly KvItem[] {
  if (meta === "1") return records;
  return records.map(({ key, value, encoding }) => ({ key, value, ...(encoding && { encoding }) }));
}

/** Validates `{"k":"v",…}` and converts it to pairs. */
export function pairsOf(body: unknown): [string, string][] {
  if (typeof body !== "object" || body === null || Array.isArray(body)) {
    throw new DisterError("DISTER_ERR_BODY", { reason: 'it is not an object of keys and values, {"key":"value"}' });
  }
  const pairs = body instanceof TextFields ? body.entries : Object.entries(body);
  if (pairs.length === 0 || pairs.length > LIMITS.keysPerWriteMax) {
    const allowed = `1 to ${LIMITS.keysPerWriteMax} pairs`;
    throw new DisterError("DISTER_ERR_INVALID", { field: "body", got: `${pairs.length} pairs`, allowed });
  }
  return pairs.map(([key, value]) => [
    isKey(key) ? key : parseOrThrow(KeySchema, key, "key"),
    isValue(value) ? value : parseOrThrow(ValueSchema, value, `value of ${key.slice(0, 80)}`),
  ]);
}
