// Which transactions belong to an election. They can use the reserve beyond a full quota or state, so that data does not keep a
// lock from passing to its next holder.

import type { KvRecord } from "@dister/types";
import type { BackendState, PutOperation } from "@dister/types/internal";
import type { KvPlan } from "./kv-plan.ts";

/** A key with a longer value counts as data. Vault advertises its leader in about 2,000 characters. */
const VALUE_CHARS_MAX = 8_192;
/** The flags with which Consul's library marks the keys of a semaphore. */
const SEMAPHORE_FLAGS = "16210313421097356768";

/**
 * Whether a plan adds nothing but the small keys with which programs for Consul hold an election.
 * @param state - the state on which the plan was made. Only keys that the plan compares are read, so the answer is still true when
 * the plan is applied.
 */
export function isForElection(state: Pick<BackendState, "kv">, { compare, writes }: KvPlan): boolean {
  const unchanged = compare.flatMap(({ field, name }) => (field === "modifyIndex" ? (state.kv(name) ?? []) : []));
  const unchangedKeys = new Set(unchanged.map(({ key }) => key));
  const holders = new Set(unchanged.filter(isHeld).map(({ value }) => value));
  const isElectionKey = ({ key, value, lockIndex, flags }: PutOperation): boolean => {
    if (value.length > VALUE_CHARS_MAX) return false;
    const isLock = lockIndex !== undefined || flags === SEMAPHORE_FLAGS;
    // Patroni promotes a standby only after a check-and-set of its key `sync`.
    const isCheckAndSet = unchangedKeys.has(key);
    // Vault takes its lock with the value ID, and becomes active only after it has written `leader/ID` under that lock's guard.
    const isAdvertisement = holders.has(key.slice(key.lastIndexOf("/") + 1));
    return isLock || isCheckAndSet || isAdvertisement;
  };
  return writes.every((write) => write.type !== "put" || isElectionKey(write));
}

function isHeld({ lease, lockIndex }: KvRecord): boolean {
  return lease !== undefined && lockIndex !== undefined;
}
