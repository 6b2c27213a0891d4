import type { Command } from "@dister/types";
import { type Comparison, NEW_LEASE } from "@dister/types/internal";
import type { KvConditions, KvWriteQuery } from "@dister/types/internal/schemas";

/**
 * Builds the log command that sets keys to values. If the request has any options, such as conditions, a lease, or flags, the
 * command is a transaction.
 */
export function setCommand(pairs: readonly (readonly [string, string])[], query: KvWriteQuery): Command {
  if (Object.keys(query).length === 0) return { type: "kvSet", pairs };
  const {
    ttlMs,
    lease = ttlMs === undefined ? undefined : NEW_LEASE,
    encoding,
    flags,
    keep,
    message,
    ...conditions
  } = query;
  const attributes = {
    ...(lease === undefined ? {} : { lease }),
    ...(encoding && { encoding }),
    ...(flags && { flags }),
    ...(keep && { keeps: true as const }),
    ...(message && { message }),
  };
  const then = [...new Map(pairs)].map(([key, value]) => ({ type: "put", key, value, ...attributes }) as const);
  const compare = comparisons(then, conditions);
  return { type: "txn", compare, then, else: [], ...(ttlMs === undefined ? {} : { ttlMs }) };
}

/** Builds the command that deletes keys. If the query has conditions, the command is a transaction. */
export function deleteCommand(keys: readonly string[], conditions: KvConditions): Command {
  if (Object.keys(conditions).length === 0) return { type: "kvDelete", keys };
  const then = keys.map((key) => ({ type: "delete", key }) as const);
  return { type: "txn", compare: comparisons(then, conditions), then, else: [] };
}

function comparisons(
  keys: readonly { readonly key: string }[],
  { ifModifyIndex, ifAbsent, fence }: KvConditions,
): Comparison[] {
  const numbers = { createIndex: ifAbsent ? 0 : undefined, modifyIndex: ifModifyIndex } as const;
  const ofKeys = keys.flatMap(({ key: name }) =>
    (["createIndex", "modifyIndex"] as const).flatMap((field): Comparison[] => {
      const to = numbers[field];
      return to === undefined ? [] : [{ field, name, is: "=", to }];
    }),
  );
  return fence === undefined ? ofKeys : [{ field: "token", name: fence.lock, is: "=", to: fence.token }, ...ofKeys];
}
