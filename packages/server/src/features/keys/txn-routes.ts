import { type Command, type Comparison, DisterError, NEW_LEASE, type TxnCommand } from "@dister/types";
import { isBase64, type KvConditions, type KvWriteQuery, REPLIES, TxnSchema } from "@dister/types/schemas";
import type { ApiNode, Reads } from "../../api/api-node.ts";
import { ok } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import { outcomeOf } from "../../api/written.ts";
import { KEYS_BODY } from "../../transport/json-body.ts";

/** `/txn`: transactions. */
export function txnRoutes(server: Routes, { writes }: Pick<ApiNode, "writes">): void {
  const schema = { summary: "Compares keys and then runs operations atomically", body: TxnSchema, reply: REPLIES.txn };
  server.post("/txn", { config: { body: KEYS_BODY }, schema }, async (request, reply) => {
    const command = request.body;
    const { logId: logid, changed, failed, records = [] } = await outcomeOf(writes, command, { request, reply });
    const lease = failed === undefined && command.ttlMs !== undefined ? { lease: logid } : {};
    return ok({ succeeded: failed === undefined, logid, changed, ...lease, results: records });
  });
}

/** Command that sets pairs, under conditions and with a lease if the query has them. */
export function setCommandOf(pairs: readonly (readonly [string, string])[], query: KvWriteQuery): Command {
  const { ttl: ttlMs, lease = ttlMs === undefined ? undefined : NEW_LEASE, encoding, flags, ...conditions } = query;
  if (Object.keys(query).length === 0) return { type: "kvSet", pairs };
  const attributes = {
    ...(lease === undefined ? {} : { lease }),
    ...(encoding && { encoding }),
    ...(flags && { flags }),
  };
  const then = [...new Map(pairs)].map(([key, value]) => {
    if (encoding !== undefined && !isBase64(value)) {
      throw new DisterError("DISTER_ERR_INVALID", { field: `value of ${key}`, got: "other text", allowed: "base64" });
    }
    return { type: "put", key, value, ...attributes } as const;
  });
  const compare = comparisonsOf(then, conditions);
  return { type: "txn", compare, then, else: [], ...(ttlMs === undefined ? {} : { ttlMs }) };
}

/** Command that deletes keys, under conditions if the query has them. */
export function deleteCommandOf(keys: readonly string[], conditions: KvConditions): Command {
  if (Object.keys(conditions).length === 0) return { type: "kvDelete", keys };
  const then = keys.map((key) => ({ type: "delete", key }) as const);
  return { type: "txn", compare: comparisonsOf(then, conditions), then, else: [] };
}

function comparisonsOf(
  keys: readonly { readonly key: string }[],
  { ifVersion, ifModifyIndex, ifAbsent, fence }: KvConditions,
): Comparison[] {
  const numbers = { version: ifAbsent === undefined ? ifVersion : 0, modifyIndex: ifModifyIndex } as const;
  const ofKeys = keys.flatMap(({ key: name }) =>
    (["version", "modifyIndex"] as const).flatMap((field): Comparison[] => {
      const to = numbers[field];
      return to === undefined ? [] : [{ field, name, is: "=", to }];
    }),
  );
  return fence === undefined ? ofKeys : [{ field: "token", name: fence.lock, is: "=", to: fence.token }, ...ofKeys];
}

/** Error for a false condition, with the current state of its key. */
export async function conflictOf(command: Command, failed: number, reads: Pick<Reads, "kv">): Promise<DisterError> {
  const { field, name, to } = (command as TxnCommand).compare[failed]!;
  if (field === "token") {
    return new DisterError("DISTER_ERR_CONFLICT", { reason: `lock '${name}' is not held with token ${to}` });
  }
  const { value: record } = await reads.kv(name, "local");
  const reason = `key '${name}' has ${field} ${record?.[field as "version" | "modifyIndex"] ?? 0}, expected ${to}`;
  return new DisterError("DISTER_ERR_CONFLICT", { reason });
}
