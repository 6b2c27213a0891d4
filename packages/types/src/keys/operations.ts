import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { allBelow, each } from "../base/permission.ts";
import { jsonBody, KEYS_BODY, operation } from "../schema/operation.ts";
import { integerText, pollMs } from "../schema/query.ts";
import { count, listOf, pagedListOf, WrittenSchema } from "../schema/reply.ts";
import { KEY_WRITE_RIGHTS, keyWriteNeeds, txnNeeds } from "./needs.ts";
import { KeyRecordSchema, KeysWrittenSchema } from "./replies.ts";
import { KeyQuerySchema, KeySchema, KeysQuerySchema, KvDeleteSchema, KvPairsSchema, parsePairs } from "./schemas.ts";
import { KvConditionsSchema, type KvWriteQuery, KvWriteQuerySchema, TxnSchema } from "./txn-schema.ts";

const KeyVersionSchema = KeyRecordSchema.extend({
  untilIndex: count.describe("Log entry that replaced or deleted this version."),
  until: z.string().describe("When this version was replaced or deleted, ISO 8601 in UTC."),
  deletedBy: z.string().exactOptional().describe("Name of the token that deleted the key."),
}).meta({ id: "KeyVersion" });

const key = KeySchema.describe("The key.");
const readsKey = {
  query: KeyQuerySchema,
  rights: "`kv:read` for the key",
  needs: ({ query }: { query: { key: string } }) => each("kv:read", [query.key]),
  waitMs: pollMs,
};
const writesPath = {
  rights: KEY_WRITE_RIGHTS,
  needs: ({ query }: { query: KvWriteQuery & { key: string } }) => keyWriteNeeds([query.key], query),
};

/** Keys, values, and transactions. */
export const KEY_OPERATIONS = {
  "kv.history": operation({
    ...readsKey,
    summary: "Reads the newest versions of a key, also of a deleted one",
    query: KeyQuerySchema.extend({
      limit: integerText(1, LIMITS.keyVersionsMax)
        .optional()
        .describe("Number of earlier versions; default: all that are kept."),
    }),
    reply: z.object({
      current: KeyRecordSchema.nullable().describe("Null for a deleted key."),
      versions: listOf(KeyVersionSchema).describe("Newest first."),
    }),
  }),
  "kv.get": operation({ ...readsKey, summary: "Reads a key with its value and its indexes", reply: KeyRecordSchema }),
  "kv.value": operation({
    ...readsKey,
    summary: "Reads only the value of a key",
    reply: z.string(),
    mediaType: "text/plain; charset=utf-8",
  }),
  "kv.list": operation({
    summary: "Reads a page of keys",
    query: KeysQuerySchema,
    reply: pagedListOf(KeyRecordSchema).extend({
      folders: listOf(z.string()).exactOptional().describe("With `separator`: the groups of keys, such as `app/db/`."),
    }),
    rights: "`kv:read` for the prefix",
    needs: ({ query }) => allBelow("kv:read", query.prefix),
    waitMs: pollMs,
  }),
  "kv.setMany": operation({
    summary: "Writes several keys atomically",
    query: KvWriteQuerySchema,
    body: { schema: KvPairsSchema, limits: KEYS_BODY, parse: parsePairs },
    reply: KeysWrittenSchema,
    rights: KEY_WRITE_RIGHTS,
    needs: ({ query, body }) =>
      keyWriteNeeds(
        body.map(([key]) => key),
        query,
      ),
  }),
  "kv.deleteMany": operation({
    summary: "Deletes several keys atomically",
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
  "kv.set": operation({
    ...writesPath,
    summary: "Writes a key with the body as its value",
    query: KvWriteQuerySchema.omit({ encoding: true }).extend({ key }),
    body: { schema: z.string(), limits: { bytesMax: LIMITS.valueBytesMax }, parse: (bytes) => bytes as Uint8Array },
    reply: KeysWrittenSchema,
  }),
  "kv.delete": operation({
    ...writesPath,
    summary: "Deletes a key",
    query: KvConditionsSchema.extend({ key }),
    reply: WrittenSchema,
  }),
  "counter.add": operation({
    summary: "Adds to the integer in a key atomically",
    query: z.strictObject({ key }),
    body: jsonBody(z.strictObject({ by: z.int().min(-1e15).max(1e15).default(1) }).prefault({})),
    reply: KeysWrittenSchema.extend({ value: z.int().describe("The new value.") }),
    rights: "`kv:read` and `kv:write` for the key",
    needs: ({ query: { key } }) => [...each("kv:write", [key]), ...each("kv:read", [key])],
  }),
  "txn.run": operation({
    summary: "Compares keys and then runs operations atomically",
    body: jsonBody(TxnSchema, KEYS_BODY),
    reply: WrittenSchema.extend({
      modifyIndex: count.exactOptional().describe("If a `put` has run: the `modifyIndex` that its key now has."),
      succeeded: z.boolean().describe("All comparisons were true."),
      failed: count.exactOptional().describe("Otherwise: the position in `compare` of the first false one, from 0."),
      results: listOf(KeyRecordSchema.nullable()).describe("Records of the `get` operations; null for missing keys."),
    }),
    rights:
      "`kv:read` and `kv:write` for what the comparisons and both branches read and write; with `ttlMs`, `kv:write` or `service:write` with any prefix; `admin` for the lease of another token name",
    needs: ({ body }) => txnNeeds(body),
  }),
};
