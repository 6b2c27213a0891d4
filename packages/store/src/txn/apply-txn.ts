import { compareText } from "@dister/model";
import {
  type Comparison,
  type KvRecord,
  type LeaseId,
  LIMITS,
  type LockOperation,
  NEW_LEASE,
  type TxnCommand,
  type TxnOperation,
} from "@dister/types";
import { type ApplyContext, type ApplyResult, busy, Rejection } from "../core/command.ts";
import { deleteKeys, putKey } from "../keys/key-changes.ts";
import { rangeOf } from "../keys/key-range.ts";
import { addLease, type LeasesState, lockChanged } from "../leases/lease-changes.ts";
import type { RequestIds } from "../requests/request-ids.ts";

/** The part of the state that transactions use. */
export interface TxnState extends LeasesState {
  readonly requests: Pick<RequestIds, "recordBytes">;
}

type Context = ApplyContext<TxnState>;
type State = Context["state"];

/** @throws Rejection */
export function applyTxn(command: Omit<TxnCommand, "type">, context: Context): ApplyResult {
  const { state } = context;
  const failed = command.compare.findIndex((comparison) => !isTrue(state, comparison));
  const operations = failed < 0 ? command.then : command.else;
  const ttlMs = failed < 0 ? command.ttlMs : undefined;
  assertPossible(state, operations, ttlMs !== undefined);
  if (ttlMs !== undefined) addLease(context, { ttlMs });
  let changed = ttlMs === undefined ? 0 : 1;
  const records: (KvRecord | null)[] = [];
  for (const operation of operations) {
    if (operation.type === "get") records.push(state.keys.get(operation.key) ?? null);
    else changed += change(context, operation);
  }
  return { changed, ...(failed < 0 ? {} : { failed }), ...(records.length === 0 ? {} : { records }) };
}

function isTrue(state: State, { field, name, is, to }: Comparison): boolean {
  if (field !== "value") return holds(numberOf(state, { field, name, expected: Number(to) }) - Number(to), is);
  const record = state.keys.get(name);
  return record === undefined ? is === "!=" : holds(compareText(record.value, String(to)), is);
}

/** @param query.expected - counting stops above it. */
function numberOf(
  { keys, locks, logTimeMs }: State,
  { field, name, expected }: { field: Exclude<Comparison["field"], "value">; name: string; expected: number },
): number {
  if (field === "token") return locks.get(name)?.claims[0]?.token ?? 0;
  if (field === "delay") return Math.max(0, (locks.get(name)?.delayedUntilMs ?? 0) - logTimeMs);
  return field === "count" ? keys.count(rangeOf(name, ""), expected) : (keys.get(name)?.[field] ?? 0);
}

function holds(order: number, is: Comparison["is"]): boolean {
  if (is === "=") return order === 0;
  if (is === "!=") return order !== 0;
  return is === "<" ? order < 0 : order > 0;
}

/** Checks all operations before the first one runs. */
function assertPossible(state: State, operations: readonly TxnOperation[], hasNewLease: boolean): void {
  const written = new Map<string, string>();
  const leased = new Map<LeaseId, number>();
  let deletable: number = LIMITS.keysPerWriteMax;
  let bytes = 0;
  for (const operation of operations) {
    if ("lease" in operation && operation.lease !== undefined) assertLease(state, operation.lease, hasNewLease);
    if (operation.type === "put") {
      const { key, value, lease } = operation;
      written.set(key, value);
      if (lease === undefined) continue;
      const count = (leased.get(lease) ?? state.leasedKeys.count(lease)) + 1;
      if (count > LIMITS.leaseKeysMax) throw busy("the number of keys of a lease", LIMITS.leaseKeysMax);
      leased.set(lease, count);
    } else if (operation.type === "get") {
      const { key } = operation;
      bytes += Buffer.byteLength(key) + Buffer.byteLength(written.get(key) ?? state.keys.get(key)?.value ?? "");
      assertRoomForResult(state, bytes);
    } else if (operation.type === "deletePrefix") {
      deletable -= state.keys.count(rangeOf(operation.prefix, ""), deletable);
      if (deletable < 0) throw tooManyKeys(operation.prefix);
    } else if (operation.type === "lock") state.locks.assertRoom(operation.name);
  }
}

function assertLease({ leases }: State, id: LeaseId, hasNewLease: boolean): void {
  const exists = id === NEW_LEASE ? hasNewLease : leases.has(id);
  if (!exists) throw new Rejection("DISTER_ERR_LEASE_NOT_FOUND", { id });
}

function assertRoomForResult({ requests }: State, bytes: number): void {
  const allowed = LIMITS.txnReadBytesMax;
  if (bytes > allowed) throw new Rejection("DISTER_ERR_TOO_LARGE", { field: "result", bytes, allowed });
  if (requests.recordBytes + bytes > LIMITS.txnRecordsBytesMax) {
    throw busy("the size of all retained results of transactions", LIMITS.txnRecordsBytesMax);
  }
}

function tooManyKeys(got: string): Rejection {
  const allowed = `prefixes with at most ${LIMITS.keysPerWriteMax} keys together`;
  return new Rejection("DISTER_ERR_INVALID", { field: "prefix", got, allowed });
}

/** @returns the number of changed keys or locks. */
function change(context: Context, operation: Exclude<TxnOperation, { type: "get" }>): number {
  const { state } = context;
  switch (operation.type) {
    case "put":
      putKey(context, withLeaseId(state, operation));
      return 1;
    case "delete":
      return deleteKeys(context, [operation.key]);
    case "deletePrefix":
      return deleteKeys(context, state.keys.keys(rangeOf(operation.prefix, "")));
    case "lock":
      return claim(context, withLeaseId(state, operation));
    case "unlock": {
      const lock = state.locks.release(operation.name, operation.lease, state);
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
