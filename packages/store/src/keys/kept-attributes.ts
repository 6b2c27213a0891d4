// What a key keeps of its attributes when it gets a new value.

import type { Membership } from "@dister/types";
import { type PutOperation, stateVersionOf } from "@dister/types/internal";
import { conflict } from "../core/command.ts";

/** The first state version in which a write keeps anything. Below it, a write replaces all attributes. */
export const KEEPING_VERSION = 6;

type Keepable = Pick<PutOperation, "lease" | "flags" | "lockIndex">;

/**
 * Returns a write together with what it keeps of the previous record. A key with a lease and a lock index is a lock that a session
 * of Consul holds. Only a write with its own lock index, as Consul's API makes them, can free that lock.
 * @throws Rejection `DISTER_ERR_CONFLICT` if the write would give a held lock another lease.
 */
export function withKeptAttributes<Put extends Keepable & Pick<PutOperation, "key" | "keeps">>(
  put: Put,
  previous: Keepable | undefined,
  membership: Membership | undefined,
): Put {
  if (previous === undefined || put.lockIndex !== undefined) return put;
  const { lease, flags, lockIndex } = previous;
  const isHeld = lease !== undefined && lockIndex !== undefined;
  if (!(isHeld || put.keeps) || stateVersionOf(membership) < KEEPING_VERSION) return put;
  if (isHeld && (put.lease ?? lease) !== lease) {
    const reason = `key '${put.key}' is a lock that a session holds, so it cannot get another lease or a TTL`;
    throw conflict("unlocked", reason, { key: put.key });
  }
  const kept = { ...(lease && { lease }), ...(lockIndex && { lockIndex }), ...(put.keeps && flags && { flags }) };
  return { ...kept, ...put };
}
