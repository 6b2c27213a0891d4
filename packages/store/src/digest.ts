import { crc32 } from "node:zlib";
import type { LogEntry, Service, StateDigest } from "@dister/types";
import { accessText } from "./access/table.ts";
import { TurnBudget } from "./core/turn-budget.ts";
import type { KeyView } from "./keys/key-view.ts";
import { rowOfService } from "./services/service-row.ts";
import { bytesOfState, type State } from "./state.ts";

/** Version of the digest; increases when equal states get a different one. */
const VERSION = 3;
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

  /** Divides consecutive entries after each index with a possible digest. */
  divide(entries: readonly LogEntry[]): (readonly LogEntry[])[] {
    const parts: LogEntry[][] = [];
    for (let from = 0; from < entries.length; from += parts.at(-1)!.length) {
      parts.push(entries.slice(from, from + ENTRIES_MIN - ((entries[from]!.index - 1) % ENTRIES_MIN)));
    }
    return parts;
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
    void this.#compute(state, keys.frozen(), services.values());
  }

  async #compute({ applied: { index }, access }: State, keys: KeyView, services: Iterable<Service>): Promise<void> {
    const turns = new TurnBudget();
    // Continued from block to block, because the division into blocks differs between members.
    const checksums = { records: crc32(accessText(access)), values: 0 };
    for (const [kind, part] of partsOf(keys)) {
      checksums[kind] = crc32(part, checksums[kind]);
      if (turns.isOver(part.length)) await turns.next();
    }
    let hash = (checksums.records + checksums.values) >>> 0;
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

function* partsOf({ blocks }: KeyView): Generator<["records", Buffer] | ["values", string]> {
  for (const block of blocks) {
    if (block.count > 0) yield ["records", block.bytes];
    for (let position = 0; position < block.count; position++) {
      const value = block.largeValue(position);
      if (value !== undefined) yield ["values", value];
    }
  }
}
