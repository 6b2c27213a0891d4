import type { KvRecord } from "@dister/types";
import type { Attachments } from "../core/attachments.ts";
import type { ApplyContext } from "../core/command.ts";
import type { GivenAttributes } from "./key-attributes.ts";
import type { KeyTable } from "./key-table.ts";
import type { KeyVersions } from "./key-versions.ts";

/** The part of the state with the keys. */
export interface KeysState {
  readonly keys: KeyTable;
  readonly versions: KeyVersions;
  readonly leasedKeys: Attachments;
}

type Context = ApplyContext<KeysState>;

/**
 * Writes a key with exactly the given attributes. Its author is the caller. Its owner is the first caller that wrote it since
 * it was created, so that a key from the time without tokens gets one too.
 */
export function putKey(context: Context, given: GivenAttributes & Pick<KvRecord, "key" | "value">): void {
  const { key, value, lease, encoding, flags = "0", lockIndex } = given;
  const { state, caller } = context;
  const { index: modifyIndex } = state.applied;
  const previous = state.keys.get(key);
  const { createIndex = modifyIndex, version = 0, owner = caller } = previous ?? {};
  const record: Writable<KvRecord> = { key, value, createIndex, modifyIndex, version: version + 1 };
  if (lease) record.lease = lease;
  if (encoding) record.encoding = encoding;
  if (flags !== "0") record.flags = flags;
  if (lockIndex) record.lockIndex = lockIndex;
  if (owner) record.owner = owner;
  if (caller) record.author = caller;
  if (previous !== undefined) retire(context, previous);
  if (lease) state.leasedKeys.add(lease, key);
  state.keys.set(record);
  context.events.push({ type: "kv", logId: state.appliedLogId, key, record, previous: previous ?? null });
}

/**
 * @param isExpiry - the lease of the keys has expired.
 * @returns the number of keys that existed.
 */
export function deleteKeys(context: Context, keys: readonly string[], isExpiry = false): number {
  const { state, events } = context;
  let deleted = 0;
  for (const key of keys) {
    const previous = state.keys.get(key);
    if (previous === undefined) continue;
    retire(context, previous);
    state.keys.delete(key);
    const event = { type: "kv", logId: state.appliedLogId, key, record: null, previous } as const;
    events.push(isExpiry ? { ...event, isExpiry } : event);
    deleted++;
  }
  return deleted;
}

/** Turns a record into an earlier version. */
function retire({ state, wallMs }: Context, record: KvRecord): void {
  state.versions.add(record, state.applied.index, wallMs);
  if (record.lease !== undefined) state.leasedKeys.delete(record.lease, record.key);
}

type Writable<T> = { -readonly [Field in keyof T]: T[Field] };
