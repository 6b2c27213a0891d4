import type { ChangeEvent, KvRecord, PutOperation } from "@dister/types";
import type { State } from "../state.ts";

/** Work that yields after each key, so that its caller can pause it. */
export type Steps<Result> = Generator<undefined, Result>;

/** Changes keys. */
export class KeyApplier {
  readonly #state: State;
  readonly #events: ChangeEvent[];
  /** Wall clock of the current command. */
  wallMs = 0;

  /** @param parts.events - list to which change events are appended. */
  constructor(parts: { state: State; events: ChangeEvent[] }) {
    this.#state = parts.state;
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

  /** @returns the number of different keys. */
  *putAll(pairs: readonly (readonly [string, string])[]): Steps<number> {
    // A map keeps the first position and the last value of a repeated key.
    const last = pairs.length === 1 ? pairs : new Map(pairs);
    let changed = 0;
    for (const [key, value] of last) {
      this.put(key, value);
      changed++;
      yield;
    }
    return changed;
  }

  /** @returns the number of keys that existed. */
  *deleteAll(keys: readonly string[]): Steps<number> {
    let changed = 0;
    for (const key of keys) {
      if (this.delete(key)) changed++;
      yield;
    }
    return changed;
  }

  #replace(key: string, record: KvRecord | null, old: KvRecord | undefined, isExpiry = false): void {
    const { keys, leasedKeys, appliedLogId: logId } = this.#state;
    if (old !== undefined) this.#state.versions.add(old, this.#state.applied.index, this.wallMs);
    if (old?.lease !== undefined) leasedKeys.delete(old.lease, key);
    if (record?.lease !== undefined) leasedKeys.add(record.lease, key);
    if (record === null) keys.delete(key);
    else keys.set(record);
    const event = { type: "kv", logId, key, record, previous: old ?? null } as const;
    this.#events.push(isExpiry ? { ...event, isExpiry } : event);
  }
}
