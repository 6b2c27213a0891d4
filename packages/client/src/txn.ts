import type { Comparison, LogId, OperationReply } from "@dister/types";

/** A condition on a key, with exactly one field besides `key` and `is`, or on the holder of a lock. */
export type Condition =
  | {
      readonly key: string;
      /** Relation between the field of the key and the given one; default: equal. */
      readonly is?: Comparison["is"];
      readonly value?: string;
      /** Number of writes since the key was created; 0: the key does not exist. */
      readonly version?: number;
      readonly createIndex?: number;
      readonly modifyIndex?: number;
      readonly lease?: LogId;
      readonly exists?: boolean;
    }
  | { readonly lock: string; readonly token: LogId };

export type Operation =
  | {
      readonly op: "put";
      readonly key: string;
      readonly value: string;
      readonly encoding?: "base64";
      readonly flags?: string;
      readonly lease?: LogId;
    }
  | { readonly op: "delete"; readonly key: string }
  /** At most `LIMITS.keysPerWriteMax` keys. */
  | { readonly op: "deletePrefix"; readonly prefix: string }
  | { readonly op: "get"; readonly key: string };

/** Each list has at most `LIMITS.txnOperationsMax` items. */
export interface Transaction {
  readonly compare?: readonly Condition[];
  /** Operations if all conditions are true. */
  readonly then?: readonly Operation[];
  readonly else?: readonly Operation[];
  /** Creates a lease for all keys that `then` writes without one. */
  readonly ttl?: number;
}

/**
 * `succeeded`: all conditions were true. `results`: the records of the `get` operations in order, null for missing keys.
 * Otherwise like the result of a write.
 */
export type TransactionResult = OperationReply<"txn.run">;
