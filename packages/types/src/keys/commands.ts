import type { LeaseId } from "../base/ids.ts";
import type { KvRecord } from "./records.ts";

/** Sets all pairs atomically. */
export interface KvSetCommand {
  readonly type: "kvSet";
  /** Keys and values; the last value of a repeated key counts. */
  readonly pairs: readonly (readonly [key: string, value: string])[];
}

/** Deletes keys atomically; missing keys are ignored. */
export interface KvDeleteCommand {
  readonly type: "kvDelete";
  readonly keys: readonly string[];
}

/** Adds to the integer in a key; a missing key counts as 0. The outcome contains the new record. */
export interface KvAddCommand {
  readonly type: "kvAdd";
  readonly key: string;
  /** An integer from -10^15 to 10^15. */
  readonly by: number;
}

/** Erases the earlier values of keys, also of deleted keys. The outcome counts the erased versions. */
export interface KvPurgeCommand {
  readonly type: "kvPurge";
  readonly keys: readonly string[];
}

/** Commands for keys, apart from transactions. */
export type KeyCommand = KvSetCommand | KvDeleteCommand | KvAddCommand | KvPurgeCommand;

/** A condition of a transaction. For a missing key or lock, every numeric field is 0, and the value differs from every text. */
export interface Comparison {
  /**
   * A field of a key; `token`: the fencing token of a lock; `delay`: the remaining delay of a lock in milliseconds; `count`:
   * the number of keys that a listing of a prefix has.
   */
  readonly field: "value" | "createIndex" | "modifyIndex" | "lease" | "lockIndex" | "token" | "delay" | "count";
  /** The key, the lock, or the prefix. */
  readonly name: string;
  readonly is: "=" | "!=" | "<" | ">";
  /** What the field is compared to: a text for `value`, otherwise a number. */
  readonly to: string | number;
  /**
   * Set if a key's value is compared, and `to` contains bytes encoded as base64. Values are always compared by their bytes, and
   * text counts as its UTF-8 bytes.
   */
  readonly encoding?: KvRecord["encoding"];
}

export interface PutOperation {
  readonly type: "put";
  readonly key: string;
  readonly value: string;
  readonly encoding?: KvRecord["encoding"];
  readonly flags?: KvRecord["flags"];
  readonly lockIndex?: KvRecord["lockIndex"];
  readonly message?: string;
  readonly autoPurge?: KvRecord["autoPurge"];
  /** The key keeps its lease and its flags, unless the operation has its own. From state version 6. */
  readonly keeps?: true;
  /** Lease that deletes the key when it ends; without one, the key is permanent, unless it `keeps` its lease, or is a held lock. */
  readonly lease?: LeaseId;
}

export interface LockOperation {
  readonly type: "lock";
  readonly name: string;
  readonly lease: LeaseId;
  /** Text for others, such as the address of an elected leader. */
  readonly value: string;
  /** Time for which the lock remains free after the lease of its holder has expired, in log time. */
  readonly delayMs: number;
  /** Whether to queue for the lock if it is not free, behind all earlier requests for it. */
  readonly waits: boolean;
}

export type TxnOperation =
  | PutOperation
  | { readonly type: "delete"; readonly key: string }
  /** At most `LIMITS.keysPerWriteMax` keys. */
  | { readonly type: "deletePrefix"; readonly prefix: string }
  /** Returns the record, which includes the effect of earlier operations. */
  | { readonly type: "get"; readonly key: string }
  | LockOperation
  /** Releases a lock, or gives up waiting for it. With `isForced`, the holder's lock delay applies, as if its lease had expired. */
  | { readonly type: "unlock"; readonly name: string; readonly lease: LeaseId; readonly isForced?: true };

/** Runs one of two lists of operations atomically, and can create a lease for them. */
export interface TxnCommand {
  readonly type: "txn";
  readonly compare: readonly Comparison[];
  /** Operations if all comparisons are true. */
  readonly then: readonly TxnOperation[];
  readonly else: readonly TxnOperation[];
  /**
   * If the `then` branch runs, creates a lease with this TTL. Operations refer to it as lease 0. Its id is the log id
   * of the command.
   */
  readonly ttlMs?: number;
  /** Set for a write through Consul's API, which keeps no earlier version of a value that this API has written. */
  readonly viaConsul?: true | undefined;
  /**
   * Set by an adapter for the keys of an election, which can use the reserve beyond a full quota or state. No request can set it.
   * From state version 6.
   */
  readonly mayUseReserve?: true;
}

/** True for a transaction that changes nothing, whichever branch it takes. */
export function onlyReads(txn: TxnCommand): boolean {
  return txn.ttlMs === undefined && [...txn.then, ...txn.else].every(({ type }) => type === "get");
}
