// Which transactions can use the reserve beyond the quota of bytes, so that data does not keep a lock from passing to its next holder.

import type { Membership } from "@dister/types";
import type { PutOperation, TxnCommand, TxnOperation } from "@dister/types/internal";
import { hasLockReserve } from "../core/ledger.ts";
import type { KeysState } from "../keys/key-changes.ts";

/** A key with a longer value counts as data. Vault advertises its leader in about 2,000 characters. */
const VALUE_CHARS_MAX = 8_192;
/** The flags with which Consul's library marks the keys of a semaphore. */
const SEMAPHORE_FLAGS = "16210313421097356768";

type State = Pick<KeysState, "keys"> & { readonly membership: Membership | undefined };

/**
 * Whether a transaction adds nothing but a lease, claims, and the small keys with which programs for Consul hold an election.
 * @param operations - the branch of the transaction that runs.
 */
export function mayUseLockReserve(
  state: State,
  { compare, viaConsul }: Pick<TxnCommand, "compare" | "viaConsul">,
  operations: readonly TxnOperation[],
): boolean {
  if (!hasLockReserve(state)) return false;
  if (!viaConsul) return operations.every(({ type }) => type !== "put");
  const unchanged = new Set(compare.filter(({ field }) => field === "modifyIndex").map(({ name }) => name));
  const holders = new Set(Array.from(unchanged, (key) => holderName(state, key)));
  const isForElection = ({ key, value, lockIndex, flags }: PutOperation): boolean => {
    if (value.length > VALUE_CHARS_MAX) return false;
    const isLock = lockIndex !== undefined || flags === SEMAPHORE_FLAGS;
    // Patroni promotes a standby only after a check-and-set of its key `sync`.
    const isCheckAndSet = unchanged.has(key) && state.keys.get(key) !== undefined;
    // Vault takes its lock with the value ID, and becomes active only after it has written `leader/ID` under that lock's guard.
    const isAdvertisement = holders.has(key.slice(key.lastIndexOf("/") + 1));
    return isLock || isCheckAndSet || isAdvertisement;
  };
  return operations.every((operation) => operation.type !== "put" || isForElection(operation));
}

/** Returns the value of a key that a session holds. */
function holderName({ keys }: State, key: string): string | undefined {
  const record = keys.get(key);
  return record?.lease !== undefined && record.lockIndex !== undefined ? record.value : undefined;
}
