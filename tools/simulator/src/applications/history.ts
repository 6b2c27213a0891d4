import type { Store } from "@dister/store";
import type { ChangeEvent, LogId } from "@dister/types";
import { allKeys } from "../restores/watcher.ts";

export type KeyChange = Extract<ChangeEvent, { type: "kv" }>;

/** What has happened in one cluster, from its bootstrap or restore to the next restore. */
export class History {
  readonly startLogId: LogId;
  readonly keyChanges: KeyChange[] = [];
  /** The store that has applied the most. */
  state: Store;
  readonly #startKeys: ReadonlyMap<string, string>;
  readonly #onChange: (event: ChangeEvent) => void;
  #lastLogId: LogId;

  /** @param onChange - receives each change once, when the first node has applied it. */
  constructor(state: Store, onChange: (event: ChangeEvent) => void) {
    this.state = state;
    this.startLogId = state.appliedLogId();
    this.#lastLogId = this.startLogId;
    this.#startKeys = new Map(allKeys(state).map(({ key, value }) => [key, value]));
    this.#onChange = onChange;
  }

  observe(store: Store): void {
    store.onChange((event) => {
      if (event.logId < this.#lastLogId || (event.logId === this.#lastLogId && store !== this.state)) return;
      this.#lastLogId = event.logId;
      this.state = store;
      if (event.type === "kv") this.keyChanges.push(event);
      this.#onChange(event);
    });
  }

  keysAt(logId: LogId): Map<string, string> {
    const keys = new Map(this.#startKeys);
    for (const { key, record } of this.keyChanges.filter((change) => change.logId <= logId)) {
      if (record === null) keys.delete(key);
      else keys.set(key, record.value);
    }
    return keys;
  }
}
