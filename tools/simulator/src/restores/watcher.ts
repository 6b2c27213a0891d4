import { follow, queueRoom, type Watches } from "@dister/model/watches";
import type { KvRecord, LogId, StateReader } from "@dister/types";
import type { WatchBatch, WatchEvent } from "@dister/types/internal";
import { Violation } from "../simulation/violation.ts";

const ALL_KEYS = { target: { type: "prefix", name: "" }, previous: false } as const;
/** The same for all clusters, so that only the log ids protect a watcher, like one that sends no cluster id. */
const CLUSTER = "00000000000000C1";

interface Members {
  /** Has every write. */
  leader(): StateReader;
  any(): StateReader;
}

/** A program that mirrors all keys with the real `follow`, at any member of whichever cluster runs. */
export class Watcher {
  readonly values = new Map<string, string>();
  /** Whether its cluster was replaced since its last `compacted`. Nothing else justifies one. */
  isReplaced = false;
  readonly #batches: AsyncGenerator<WatchBatch, never>;
  readonly #modifyIndexes = new Map<string, number>();

  constructor(members: Members) {
    // Without room, it requests changes only in `receive`: the source never waits.
    this.#batches = follow(() => watchesOf(members), ALL_KEYS, { room: queueRoom(0) });
  }

  /** Receives the next batch. @returns the log id up to which it is current; undefined while it receives the state. */
  async receive(): Promise<LogId | undefined> {
    const { events, logId } = (await this.#batches.next()).value;
    for (const event of events) this.#apply(event);
    return logId;
  }

  #apply(event: WatchEvent): void {
    if (event.type === "compacted") {
      if (!this.isReplaced) throw new Violation("history-survives-restarts", `compacted at ${event.logId}`);
      this.isReplaced = false;
      this.values.clear();
    } else if (event.type === "delete") this.values.delete(event.key);
    else if (event.type === "put") {
      const known = this.#modifyIndexes.get(event.key) ?? 0;
      if (event.modifyIndex < known) {
        throw new Violation(
          "numbers-never-go-back",
          `modify index ${event.modifyIndex} of ${event.key} after ${known}`,
        );
      }
      this.#modifyIndexes.set(event.key, event.modifyIndex);
      this.values.set(event.key, event.value);
    }
  }
}

export function allKeys(state: StateReader): KvRecord[] {
  return state.kvPage({ prefix: "", after: "", limit: 1_000 });
}

function watchesOf(members: Members): Watches {
  return {
    async state() {
      const logId = members.leader().appliedLogId();
      const events = allKeys(members.leader()).map((record): WatchEvent => ({ type: "put", ...record, logId }));
      return { events, logId, next: null, cluster: CLUSTER };
    },
    async changes(_query, from) {
      const changes = members.any().changesSince(from, 5);
      if (changes.compacted) return { compacted: true, logId: changes.oldestLogId, cluster: CLUSTER };
      const events = changes.events
        .filter((event) => event.type === "kv")
        .map(({ key, record, logId }): WatchEvent => {
          return record === null ? { type: "delete", key, logId } : { type: "put", ...record, logId };
        });
      return { compacted: false, events, logId: changes.throughLogId, cluster: CLUSTER };
    },
  };
}
