import type { CommandOutcome, KvRecord, LeaseId } from "@dister/types";
import {
  type Comparison,
  type LockOperation,
  NEW_LEASE,
  type TxnCommand,
  type TxnOperation,
} from "@dister/types/internal";
import type { ApplyContext } from "../core/command.ts";
import { deleteKeys, putKey } from "../keys/key-changes.ts";
import { listedRanges } from "../keys/key-range.ts";
import { addLease, type LeasesState, lockChanged, noticeMs } from "../leases/lease-changes.ts";
import { TxnPlan } from "./txn-plan.ts";

type Context = ApplyContext<LeasesState>;
type State = Context["state"];

/** @throws Rejection */
export function applyTxn(command: Omit<TxnCommand, "type">, context: Context): Omit<CommandOutcome, "logId"> {
  const { state } = context;
  const failed = command.compare.findIndex((comparison) => !isTrue(state, comparison));
  const operations = failed < 0 ? command.then : command.else;
  const ttlMs = failed < 0 ? command.ttlMs : undefined;
  const mayUseReserve = command.mayUseReserve ?? operations.every(({ type }) => type !== "put");
  new TxnPlan(context, ttlMs).assertPossible(operations, { mayUseReserve });
  const isImplicit = operations.some((operation) => "lease" in operation && operation.lease === NEW_LEASE);
  if (ttlMs !== undefined) addLease(context, { ttlMs, ...(isImplicit && { isImplicit }) });
  let changed = ttlMs === undefined ? 0 : 1;
  const changeContext = command.viaConsul ? { ...context, viaConsul: true } : context;
  const records: (KvRecord | null)[] = [];
  for (const operation of operations) {
    if (operation.type === "get") records.push(state.keys.get(operation.key) ?? null);
    else changed += change(changeContext, operation);
  }
  return { changed, ...(failed < 0 ? {} : { failed }), ...(records.length === 0 ? {} : { records }) };
}

function isTrue(state: State, { field, name, is, to, encoding }: Comparison): boolean {
  if (field !== "value") return holds(numberOf(state, { field, name, expected: Number(to) }) - Number(to), is);
  const record = state.keys.get(name);
  if (record === undefined) return is === "!=";
  const expected = Buffer.from(String(to), encoding);
  // Decode only the start of the stored value: one byte more than the expected value is enough to decide the order.
  const start = record.value.slice(0, 4 * Math.ceil((expected.length + 1) / 3));
  return holds(Buffer.compare(Buffer.from(start, record.encoding), expected), is);
}

/**
 * Returns the current value of a numeric field that a transaction compares.
 * @param query.expected - the number to compare with. Counting keys stops as soon as the count exceeds it.
 */
function numberOf(
  { keys, locks, logTimeMs }: State,
  { field, name, expected }: { field: Exclude<Comparison["field"], "value">; name: string; expected: number },
): number {
  if (field === "token") return locks.get(name)?.claims[0]?.token ?? 0;
  if (field === "delay") return Math.max(0, (locks.get(name)?.delayedUntilMs ?? 0) - logTimeMs);
  return field === "count" ? keys.countListed(name, expected) : (keys.get(name)?.[field] ?? 0);
}

function holds(order: number, is: Comparison["is"]): boolean {
  if (is === "=") return order === 0;
  if (is === "!=") return order !== 0;
  return is === "<" ? order < 0 : order > 0;
}

/** @returns the number of changed keys or locks. */
function change(context: Context, operation: Exclude<TxnOperation, { type: "get" }>): number {
  const { state } = context;
  switch (operation.type) {
    case "put":
      putKey(context, withLeaseId(state, operation), operation.message);
      return 1;
    case "delete":
      return deleteKeys(context, [operation.key]);
    case "deletePrefix": {
      const keys = listedRanges(operation.prefix, "").flatMap((range) => state.keys.keys(range));
      return deleteKeys(context, keys);
    }
    case "lock":
      return claim(context, withLeaseId(state, operation));
    case "unlock": {
      const waitMs = operation.isForced ? noticeMs(context, operation.lease) : undefined;
      const lock = state.locks.release(operation.name, operation.lease, state, waitMs);
      if (lock !== undefined) lockChanged(context, operation.name, lock);
      return lock === undefined ? 0 : 1;
    }
  }
}

function claim(context: Context, operation: LockOperation): number {
  const { state } = context;
  const { claims = [], delayedUntilMs = 0 } = state.locks.get(operation.name) ?? {};
  const isFree = claims.length === 0 && delayedUntilMs <= state.logTimeMs;
  const isOwn = claims.some(({ lease }) => lease === operation.lease);
  if (!operation.waits && !isFree && !isOwn) return 0;
  lockChanged(context, operation.name, state.locks.claim(operation, state));
  return 1;
}

/** Replaces `NEW_LEASE` with the id of the lease that this command has created. */
function withLeaseId<Operation extends { readonly lease?: LeaseId }>(state: State, operation: Operation): Operation {
  return operation.lease === NEW_LEASE ? { ...operation, lease: state.appliedLogId } : operation;
}
