import { allBelow, each, leaseNeeds, type Permission } from "../base/permission.ts";
import type { TxnCommand, TxnOperation } from "./commands.ts";
import type { KvWriteQuery } from "./txn-schema.ts";

/** What {@link keyWriteNeeds} returns, in words. */
export const KEY_WRITE_RIGHTS =
  "`kv:write` for each key; `kv:read` for the key or lock of a condition; `admin` to attach a key to the lease of another token name";

/**
 * Returns the permissions needed to write keys. A conditional write also needs the right to read the key or lock in its
 * condition, because the outcome reveals something about it.
 */
export function keyWriteNeeds(keys: readonly string[], query: KvWriteQuery): Permission[] {
  const { ifModifyIndex, ifAbsent, fence, lease } = query;
  const compared = ifModifyIndex === undefined && !ifAbsent ? [] : keys;
  return [...each("kv:write", keys), ...each("kv:read", compared.concat(fence?.lock ?? [])), ...leaseNeeds(lease)];
}

/** Returns the permissions needed for a transaction. They cover both branches, whichever runs. */
export function txnNeeds({ compare, then, else: otherwise, ttlMs }: TxnCommand): Permission[] {
  const needs = [
    ...compare.map(({ name }): Permission => ({ right: "kv:read", name })),
    ...[...then, ...otherwise].flatMap(operationNeeds),
  ];
  // An empty transaction still writes a log entry, so it needs the same right as creating a lease.
  return ttlMs === undefined && needs.length > 0 ? needs : [...needs, { right: "lease" }];
}

/** The key, prefix, or lock of an operation. */
export function operationName(operation: TxnOperation): string {
  return "key" in operation ? operation.key : "prefix" in operation ? operation.prefix : operation.name;
}

function operationNeeds(operation: TxnOperation): Permission[] {
  const name = operationName(operation);
  const lease = "lease" in operation ? operation.lease : undefined;
  if (operation.type === "deletePrefix") return allBelow("kv:write", name);
  return [{ right: operation.type === "get" ? "kv:read" : "kv:write", name }, ...leaseNeeds(lease)];
}
