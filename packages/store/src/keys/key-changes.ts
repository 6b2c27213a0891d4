import type { KvRecord, LogId } from "@dister/types";
import type { PutOperation, TxnCommand } from "@dister/types/internal";
import type { Attachments } from "../core/attachments.ts";
import type { ApplyContext } from "../core/command.ts";
import type { Demand, LedgerState } from "../core/ledger.ts";
import { withKeptAttributes } from "./kept-attributes.ts";
import { becomesVersion, isHistoryDiscreet } from "./kept-versions.ts";
import type { GivenAttributes } from "./key-attributes.ts";
import { keyBytes } from "./key-block.ts";
import type { KeyTable } from "./key-table.ts";
import type { KeyVersions, SavedVersion } from "./key-versions.ts";

/** The part of the state with the keys. */
export interface KeysState extends LedgerState {
  readonly keys: KeyTable;
  readonly versions: KeyVersions;
  readonly leasedKeys: Attachments;
  /**
   * The change history and the stored request outcomes also contain values of keys, which a purge must erase. Only the methods
   * and fields that a purge needs are declared here.
   */
  readonly history: { needsNewDatabase: boolean; purge(key: string, logId: LogId, exists: boolean): void };
  readonly requests: { eraseResults(key: string): void };
}

/** `viaConsul` is set for a write through Consul's API. */
type Context = ApplyContext<KeysState> & Pick<TxnCommand, "viaConsul">;

/**
 * Writes a key with the given attributes, and those that it keeps. The caller becomes the key's author. An existing owner is kept; a key without
 * an owner, such as one written before the cluster had tokens, gets the caller as its owner.
 * @param message - passed separately from the attributes, so that writing an existing record again does not keep its old message.
 */
export function putKey(
  context: Context,
  given: GivenAttributes & Pick<PutOperation, "key" | "value" | "keeps">,
  message?: string,
): void {
  const { state, caller } = context;
  const { index: modifyIndex } = state.applied;
  const previous = state.keys.get(given.key);
  const attributes = withKeptAttributes(given, previous, state.membership);
  const { key, value, lease, encoding, flags = "0", lockIndex, autoPurge } = attributes;
  const { createIndex = modifyIndex, version = 0, owner = caller } = previous ?? {};
  const record: Writable<KvRecord> = { key, value, createIndex, modifyIndex, version: version + 1 };
  if (lease) record.lease = lease;
  if (encoding) record.encoding = encoding;
  if (flags !== "0") record.flags = flags;
  if (lockIndex) record.lockIndex = lockIndex;
  if (owner) record.owner = owner;
  if (caller) record.author = caller;
  if (message) record.message = message;
  if (autoPurge) record.autoPurge = autoPurge;
  if (context.viaConsul) record.viaConsul = true;
  state.ledger.add(owner, "bytes", keyBytes(record));
  if (previous === undefined) state.versions.setDeleted(key, false);
  else retire(context, previous);
  if (lease) state.leasedKeys.add(lease, key);
  state.keys.set(record);
  context.events.push({ type: "kv", logId: state.appliedLogId, key, record, previous: previous ?? null });
  if (previous?.autoPurge && !autoPurge) purgeKey(context, key);
}

/** The fields of a key record that determine its owner's memory usage, and the lease to which it belongs or by which it is held. */
export type PlannedKey = Pick<KvRecord, "key" | "value" | "lease" | "owner" | "message"> &
  Pick<PutOperation, "lockIndex">;

/**
 * Adds to `demand` how the memory usage of a key's owner would change if the record `next` replaced `previous`. `previous` is
 * undefined for a new key, and `next` for a deletion.
 */
export function demandKey(demand: Demand, previous: PlannedKey | undefined, next: PlannedKey | undefined): void {
  if (previous !== undefined) demand.add(previous.owner, "bytes", -keyBytes(previous));
  if (next !== undefined) demand.add(next.owner, "bytes", keyBytes(next));
}

/**
 * Deletes keys, and emits an event for each key that existed.
 * @param isExpiry - true if the keys are deleted because their lease has expired.
 * @returns the number of keys that existed.
 */
export function deleteKeys(context: Context, keys: readonly string[], isExpiry = false): number {
  const { state, events, caller } = context;
  const isDiscreet = isHistoryDiscreet(state.membership);
  let deleted = 0;
  for (const key of keys) {
    const previous = state.keys.get(key);
    if (previous === undefined) continue;
    const isLeased = isDiscreet && previous.lease !== undefined;
    retire(context, isDiscreet && caller ? { ...previous, deletedBy: caller } : previous, !isLeased);
    state.keys.delete(key);
    if (isDiscreet) state.versions.removeLeased(key);
    state.versions.setDeleted(key, true);
    const event = { type: "kv", logId: state.appliedLogId, key, record: null, previous } as const;
    events.push(isExpiry ? { ...event, isExpiry } : event);
    if (previous.autoPurge) purgeKey(context, key);
    deleted++;
  }
  return deleted;
}

/**
 * Erases the earlier values of a key from every part of the state that can contain them. The current value stays.
 * @returns the number of erased versions.
 */
export function purgeKey({ state }: Context, key: string): number {
  state.history.purge(key, state.appliedLogId, state.keys.get(key) !== undefined);
  state.requests.eraseResults(key);
  return state.versions.removeAll(key);
}

/** Moves a record that is being replaced or deleted to the key's earlier versions, and detaches it from its lease. */
function retire(context: Context, record: SavedVersion["record"], mayBeKept = true): void {
  const { state, wallMs } = context;
  state.ledger.add(record.owner, "bytes", -keyBytes(record));
  if (mayBeKept && becomesVersion(record, context, state.ledger))
    state.versions.add(record, state.applied.index, wallMs);
  if (record.lease !== undefined) state.leasedKeys.delete(record.lease, record.key);
}

type Writable<T> = { -readonly [Field in keyof T]: T[Field] };
