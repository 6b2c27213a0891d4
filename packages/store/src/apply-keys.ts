import type { ChangeEvent, KeyVersion, KvRecord, PutOperation } from "@dister/types";
import type { ChangedRows } from "./changed-rows.ts";
import { attributesText } from "./key-attributes.ts";
import { bytesOfKey, type State } from "./state.ts";

/** Changes keys. */
export class KeyApplier {
  readonly #state: State;
  readonly #rows: ChangedRows;
  readonly #events: ChangeEvent[];
  /** Wall clock of the current command. */
  wallMs = 0;

  /** @param parts.events - list to which change events are appended. */
  constructor(parts: { state: State; rows: ChangedRows; events: ChangeEvent[] }) {
    this.#state = parts.state;
    this.#rows = parts.rows;
    this.#events = parts.events;
  }

  put(key: string, value: string, attributes?: Pick<PutOperation, "encoding" | "lease" | "flags" | "lockIndex">): void {
    const { index: modifyIndex } = this.#state.applied;
    const old = this.#state.keys.get(key);
    const { createIndex = modifyIndex, version = 0 } = old ?? {};
    const record: KvRecord = { key, value, createIndex, modifyIndex, version: version + 1 };
    if (attributes === undefined) this.#replace(key, record, old);
    else {
      const { encoding, lease, flags = "0", lockIndex } = attributes;
      const given = { ...(encoding && { encoding }), ...(lease && { lease }), ...(flags !== "0" && { flags }) };
      this.#replace(key, { ...record, ...given, ...(lockIndex && { lockIndex }) }, old);
    }
  }

  /** @returns whether the key existed. */
  delete(key: string, isExpiry = false): boolean {
    const old = this.#state.keys.get(key);
    if (old === undefined) return false;
    this.#replace(key, null, old, isExpiry);
    return true;
  }

  #replace(key: string, record: KvRecord | null, old: KvRecord | undefined, isExpiry = false): void {
    const { keys, leasedKeys, appliedLogId: logId } = this.#state;
    this.#state.keyBytes += bytesOfKey(record) - bytesOfKey(old);
    if (old !== undefined) this.#state.versions.add(versionOf(old, this.#state.applied.index, this.wallMs));
    if (old?.lease !== undefined) leasedKeys.delete(old.lease, key);
    if (record?.lease !== undefined) leasedKeys.add(record.lease, key);
    if (record === null) keys.delete(key);
    else keys.set(key, record);
    this.#rows.keys.set(key, record);
    const event = { type: "kv", logId, key, record, previous: old ?? null } as const;
    this.#events.push(isExpiry ? { ...event, isExpiry } : event);
  }
}

function versionOf(record: KvRecord, untilIndex: number, untilMs: number): KeyVersion {
  if (attributesText(record) !== "") return { ...record, untilIndex, untilMs };
  // Adding fields to a spread takes 2 % of the time of a put.
  const { key, value, createIndex, modifyIndex, version } = record;
  return { key, value, createIndex, modifyIndex, version, untilIndex, untilMs };
}
