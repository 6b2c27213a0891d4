import type { LogId } from "@dister/types";
import type { Comparison, OperationBody, OperationReply } from "@dister/types/internal";
import type { Caller, WriteOptions } from "../connection/caller.ts";
import { assertConditions, assertOptions, checkedName, invalid } from "../connection/settings.ts";
import { decodeRecord, encodeValue, type KvRecord, type Value } from "../connection/values.ts";
import { absolutePrefix } from "./kv.ts";

/**
 * A condition of a transaction, which tests either a key or the holder of a lock. A condition on a key must set exactly one field
 * to compare, in addition to `key` and `is`.
 */
export type Condition =
  | {
      readonly key: string;
      /** How the key's field must compare to the given value; default: equal. */
      readonly is?: Comparison["is"];
      /** Values are compared by their bytes, text in UTF-8. */
      readonly value?: Value;
      readonly createIndex?: number;
      /** As a read or a write has returned it; 0: the key does not exist. */
      readonly modifyIndex?: number;
      readonly lease?: LogId;
      readonly exists?: boolean;
    }
  | { readonly lock: string; readonly token: LogId };

/** One step of a transaction. */
export type Operation =
  | {
      readonly op: "put";
      readonly key: string;
      readonly value: Value;
      readonly flags?: string;
      readonly lease?: LogId;
      /** Why the value is written. It is stored with this version only. */
      readonly message?: string | undefined;
      /** The key keeps its lease and its flags, unless others are given. */
      readonly keep?: true;
      /** Erases all versions of the key, as `kv.purge` does, when the key is deleted or is written without this attribute. */
      readonly autoPurge?: true;
    }
  | { readonly op: "delete"; readonly key: string }
  /** Deletes all keys with the prefix, at most `LIMITS.keysPerWriteMax`. */
  | { readonly op: "deletePrefix"; readonly prefix: string }
  | { readonly op: "get"; readonly key: string };

/** Conditions, and the operations to run depending on them. Each list contains at most `LIMITS.txnOperationsMax` items. */
export interface Transaction {
  /** Default: no conditions, so `then` runs. */
  readonly compare?: readonly Condition[];
  /** Operations if all conditions are true. */
  readonly then?: readonly Operation[];
  /** Operations if a condition is false. Default: none. */
  readonly else?: readonly Operation[];
  /** Creates a lease with this TTL in milliseconds, and attaches every key that `then` writes without a lease of its own. */
  readonly ttlMs?: number;
}

/**
 * The result of a transaction. `succeeded` is true if all conditions were true; otherwise `failed` is the position of the first false one.
 * It also has the fields of a write's result.
 */
export interface TransactionResult extends Omit<OperationReply<"txn.run">, "results"> {
  /** The records of the `get` operations in order, null for missing keys. */
  readonly results: readonly (KvRecord | null)[];
}

export async function runTransaction(
  { caller, namespace }: { readonly caller: Caller; readonly namespace: string },
  transaction: Transaction,
  options?: WriteOptions,
): Promise<TransactionResult> {
  assertOptions(transaction, ["compare", "then", "else", "ttlMs"]);
  assertConditions(transaction, ["compare", "ttlMs"]);
  const { compare, then, else: otherwise, ttlMs } = transaction;
  const encode = (steps?: readonly Step[]) => steps?.map((step) => encodeStep(step, namespace));
  const body = { compare: encode(compare), then: encode(then), else: encode(otherwise), ttlMs };
  const onlyReads = ttlMs === undefined && [...(then ?? []), ...(otherwise ?? [])].every(({ op }) => op === "get");
  const reply = await caller.call("txn.run", { body: body as OperationBody<"txn.run">, onlyReads }, options);
  return { ...reply, results: reply.results.map((record) => record && decodeRecord(record, namespace)) };
}

type Step = Condition | Operation;

const PROTECTING_FIELDS = ["is", "value", "createIndex", "modifyIndex", "exists", "token", "lease", "autoPurge"];

/** Adds the namespace to a condition or an operation, and encodes its value. The node validates the other fields. */
function encodeStep(step: Step, namespace: string): object {
  assertConditions<Record<string, unknown>>(step, PROTECTING_FIELDS);
  if ("encoding" in step) throw invalid("field", "encoding", "a Uint8Array as value");
  if ("lock" in step) return { ...step, lock: namespace + checkedName(step.lock, "lock") };
  if ("prefix" in step) return { ...step, prefix: absolutePrefix(step.prefix, namespace) };
  const key = namespace + checkedName(step.key, "key");
  return { ...step, key, ...("value" in step && encodeValue(step.value!, key)) };
}
