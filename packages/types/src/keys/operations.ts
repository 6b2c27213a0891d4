import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { allBelow, each } from "../base/permission.ts";
import { jsonBody, KEYS_BODY, operation } from "../schema/operation.ts";
import { pollMs } from "../schema/query.ts";
import { count, listOf, next, WrittenSchema } from "../schema/reply.ts";
import { KEY_WRITE_RIGHTS, keyWriteNeeds, txnNeeds } from "./needs.ts";
import { KeyRecordSchema } from "./replies.ts";
import { KeyQuerySchema, KeySchema, KvDeleteSchema, KvPairsSchema, KvQuerySchema, parsePairs } from "./schemas.ts";
import { KvConditionsSchema, type KvWriteQuery, KvWriteQuerySchema, TxnSchema } from "./txn-schema.ts";

const KeyVersionSchema = KeyRecordSchema.extend({
  untilIndex: count.describe("Log entry that replaced or deleted this version."),
  until: z.string().describe("When this version was replaced or deleted, ISO 8601 in UTC."),
}).meta({ id: "KeyVersion" });
const { createIndex, modifyIndex, version } = KeyRecordSchema.shape;
const KeyItemSchema = KeyRecordSchema.extend({
  createIndex: createIndex.exactOptional(),
  modifyIndex: modifyIndex.exactOptional(),
  version: version.exactOptional(),
}).meta({
  id: "KeyItem",
  description: "A key in a page. Without `meta=1`, it contains only `key`, `value`, and `encoding`.",
});

const readsKey = {
  query: KeyQuerySchema,
  rights: "`kv:read` for the key",
  needs: ({ query }: { query: { k: string } }) => each("kv:read", [query.k]),
  waitMs: pollMs,
};
const writesPath = {
  reply: WrittenSchema,
  rights: KEY_WRITE_RIGHTS,
  needs: ({ query }: { query: KvWriteQuery & { k: string } }) => keyWriteNeeds([query.k], query),
};

/** Keys, values, and transactions. */
export const KEY_OPERATIONS = {
  "kv.history": operation({
    ...readsKey,
    summary: "Reads the newest versions of a key, given `k` and `history`",
    when: ({ k, history }) => k !== undefined && history !== undefined,
    query: KvQuerySchema.required({ k: true }),
    reply: z.object({
      current: KeyRecordSchema.nullable().describe("Null for a deleted key."),
      versions: listOf(KeyVersionSchema).describe("Newest first."),
    }),
  }),
  "kv.raw": operation({
    ...readsKey,
    summary: "Reads only the value of a key, given `raw=1`",
    when: ({ raw }) => raw !== undefined,
    query: KeyQuerySchema.extend({ raw: z.literal("1").describe("1: returns only the value.") }),
    reply: z.string(),
    bare: "text/plain; charset=utf-8",
  }),
  "kv.record": operation({
    ...readsKey,
    summary: "Reads a key with its metadata, given `k` and `meta=1`",
    when: ({ k, meta }) => k !== undefined && meta === "1",
    reply: KeyRecordSchema,
  }),
  "kv.get": operation({
    ...readsKey,
    summary: "Reads a key, given `k`",
    when: ({ k }) => k !== undefined,
    reply: z.string(),
  }),
  "kv.list": operation({
    summary: "Reads a page of keys, given `prefix`, `limit`, `after`, `separator`, `contains`, or `meta=1`",
    when: ({ prefix, limit, after, separator, contains, meta }) =>
      (prefix ?? limit ?? after ?? separator ?? contains) !== undefined || meta === "1",
    query: KvQuerySchema.omit({ k: true }).refine(({ separator, contains }) => !(separator && contains), {
      path: ["contains"],
      error: "no value with separator",
    }),
    reply: z.object({
      items: listOf(KeyItemSchema),
      folders: listOf(z.string()).exactOptional().describe("With `separator`: the groups of keys, such as `app/db/`."),
      next,
    }),
    rights: "`kv:read` for the prefix",
    needs: ({ query }) => allBelow("kv:read", query.prefix),
    waitMs: pollMs,
  }),
  "kv.all": operation({
    summary: "Reads all keys",
    query: KvQuerySchema.omit({ k: true, prefix: true, limit: true, after: true, separator: true, contains: true }),
    reply: z.record(z.string(), z.string()),
    rights: "`kv:read` for all keys",
    needs: () => allBelow("kv:read"),
    waitMs: pollMs,
  }),
  "kv.set": operation({
    summary: "Writes keys",
    query: KvWriteQuerySchema,
    body: { schema: KvPairsSchema, limits: KEYS_BODY, parse: parsePairs },
    reply: WrittenSchema,
    rights: KEY_WRITE_RIGHTS,
    needs: ({ query, body }) =>
      keyWriteNeeds(
        body.map(([key]) => key),
        query,
      ),
  }),
  "kv.delete": operation({
    summary: "Deletes keys",
    query: KvConditionsSchema,
    body: jsonBody(KvDeleteSchema, KEYS_BODY),
    reply: WrittenSchema,
    rights: KEY_WRITE_RIGHTS,
    needs: ({ query, body }) => keyWriteNeeds(body, query),
  }),
  "kv.purge": operation({
    summary: "Erases the earlier versions of keys",
    body: jsonBody(KvDeleteSchema, KEYS_BODY),
    reply: WrittenSchema,
    rights: "`kv:write` for each key",
    needs: ({ body }) => each("kv:write", body),
  }),
  "key.put": operation({
    ...writesPath,
    summary: "Writes a key with the body as its value",
    query: KvWriteQuerySchema.omit({ encoding: true }).extend({ k: KeySchema.describe("The key.") }),
    body: { schema: z.string(), limits: { bytesMax: LIMITS.valueBytesMax }, parse: (bytes) => bytes as Uint8Array },
  }),
  "key.delete": operation({
    ...writesPath,
    summary: "Deletes a key",
    query: KvConditionsSchema.extend({ k: KeySchema.describe("The key.") }),
  }),
  "counter.add": operation({
    summary: "Adds to the integer in a key atomically",
    body: jsonBody(z.strictObject({ key: KeySchema, by: z.int().min(-1e15).max(1e15).default(1) })),
    reply: WrittenSchema.extend({ value: z.int().describe("The new value.") }),
    rights: "`kv:read` and `kv:write` for the key",
    needs: ({ body: { key } }) => [...each("kv:write", [key]), ...each("kv:read", [key])],
  }),
  "txn.run": operation({
    summary: "Compares keys and then runs operations atomically",
    body: jsonBody(TxnSchema, KEYS_BODY),
    reply: WrittenSchema.extend({
      succeeded: z.boolean().describe("All comparisons were true."),
      results: listOf(KeyRecordSchema.nullable()).describe("Records of the `get` operations; null for missing keys."),
    }),
    rights:
      "`kv:read` and `kv:write` for what the comparisons and both branches read and write; with `ttl`, `kv:write` or `service:write` with any prefix; `admin` for the lease of another token name",
    needs: ({ body }) => txnNeeds(body),
  }),
};
