import { crc32 } from "node:zlib";
import type { KvRecord, LogEntry, Service, StateDigest } from "@dister/types";
import { accessText } from "./access-codec.ts";
import { attributesText } from "./key-attributes.ts";
import { rowOfService } from "./service-row.ts";
import { bytesOfState, type State } from "./state.ts";
import { TurnBudget } from "./turn-budget.ts";

/** Version of the digest; increases when equal states get a different one. */
const VERSION = 2;
/** Minimum number of entries between two digests. */
const ENTRIES_MIN = 256;
/** Entries per key and service between two digests, so that the cost per entry is constant. */
const ENTRIES_PER_ROW = 4;
/** Bytes of the state that are read per entry. */
const BYTES_PER_ENTRY = 256;
/** Enough for members that are some seconds behind. */
const KEPT = 64;

/**
 * Digests of the keys, services, and tokens at certain log indexes, which depend only on the state, so that members can compare
 * them. They find differences that the checksums of rows do not, such as a flipped bit in memory.
 */
export class StateDigests {
  #computed: readonly StateDigest[] = [];
  #isRunning = false;

  /** The newest digests, oldest first. */
  get all(): readonly StateDigest[] {
    return this.#computed;
  }

  /** Divides entries after each index with a possible digest. */
  *divide(entries: readonly LogEntry[]): Generator<readonly LogEntry[]> {
    let from = 0;
    for (const [at, { index }] of entries.entries()) {
      if (index % ENTRIES_MIN !== 0) continue;
      yield entries.slice(from, at + 1);
      from = at + 1;
    }
    if (from === 0) yield entries;
    else if (from < entries.length) yield entries.slice(from);
  }

  /** Starts a digest if one is due at the applied index. A digest that takes too long replaces the next one. */
  applied(state: State): void {
    const { keys, services } = state;
    const { index } = state.applied;
    const entries = Math.max(
      (keys.size + services.size + state.access.tokens.size) * ENTRIES_PER_ROW,
      bytesOfState(state) / BYTES_PER_ENTRY,
    );
    let interval = ENTRIES_MIN;
    while (interval < entries) interval *= 2;
    if (index % interval !== 0 || this.#isRunning) return;
    this.#isRunning = true;
    void this.#compute(state, keys.frozen(), services.frozen());
  }

  async #compute(
    { applied: { index }, access }: State,
    keys: Iterable<KvRecord>,
    services: Iterable<Service>,
  ): Promise<void> {
    const turns = new TurnBudget();
    // A sum, because the order of the rows differs between members.
    let hash = crc32(accessText(access));
    for (const record of keys) {
      const { key, value, createIndex, modifyIndex, version } = record;
      hash = (hash + crc32([key, value, createIndex, modifyIndex, version, attributesText(record)].join("\0"))) >>> 0;
      if (turns.isOver(value.length)) await turns.next();
    }
    for (const service of services) {
      // One instance at a time, because a service can have thousands.
      const parts = service.node.length === 0 ? [[]] : service.node.map((instance) => [instance]);
      for (const [position, node] of parts.entries()) {
        const { definition, state } = rowOfService({ ...service, node });
        hash = (hash + crc32(definition + state, position)) >>> 0;
        if (turns.isOver(definition.length)) await turns.next();
      }
    }
    this.#computed = [...this.#computed, { version: VERSION, index, hash }].slice(-KEPT);
    this.#isRunning = false;
  }
}
