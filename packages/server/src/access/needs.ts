import { leaseNeeds, type Need, type Right, type TxnCommand, type TxnOperation, type WatchTarget } from "@dister/types";
import type { KvWriteQuery } from "@dister/types/schemas";

/** The same right for each name. */
export function each(right: Right, names: readonly string[]): Need[] {
  return names.map((name) => ({ right, name }));
}

/** A condition reveals something about its key or lock, so it counts as a read. */
export function keyWriteNeeds(keys: readonly string[], query: KvWriteQuery): Need[] {
  const { ifVersion, ifModifyIndex, ifAbsent, fence, lease } = query;
  const compared = (ifVersion ?? ifModifyIndex ?? ifAbsent) === undefined ? [] : keys;
  return [...each("kv:write", keys), ...each("kv:read", compared.concat(fence?.lock ?? [])), ...leaseNeeds(lease)];
}

/** Both branches count, whichever runs. */
export function txnNeeds({ compare, then, else: otherwise, ttlMs }: TxnCommand): Need[] {
  const needs = [
    ...compare.map(({ name }): Need => ({ right: "kv:read", name })),
    ...[...then, ...otherwise].flatMap(operationNeeds),
  ];
  // An empty transaction is still an entry of the log, like the one that creates a lease.
  return ttlMs === undefined && needs.length > 0 ? needs : [...needs, { right: "lease" }];
}

function operationNeeds(operation: TxnOperation): Need[] {
  const name = "key" in operation ? operation.key : "prefix" in operation ? operation.prefix : operation.name;
  const lease = "lease" in operation ? operation.lease : undefined;
  return [{ right: operation.type === "get" ? "kv:read" : "kv:write", name }, ...leaseNeeds(lease)];
}

export function watchNeeds(target: WatchTarget): Need[] {
  if (target.type === "members") return [{ right: "operate" }];
  if (target.type === "services") return [{ right: "service:read" }];
  return [{ right: target.type === "service" ? "service:read" : "kv:read", name: target.name }];
}
