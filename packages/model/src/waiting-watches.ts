import { type ChangeEvent, type Clock, DisterError, type LogId, type WatchTarget } from "@dister/types";

/** What a watch or a blocking query waits for. */
export type WaitTarget = WatchTarget | { readonly type: "leases" };

type Wake = (unchangedThrough: LogId) => void;

/** Watches that wait for the next change of their target. A change only costs time for the watches that follow it. */
export class WaitingWatches {
  readonly #clock: Pick<Clock, "setTimer">;
  readonly #applied: () => LogId;
  /** By type and name of the target. */
  readonly #byTarget: Readonly<Record<WaitTarget["type"], Map<string, Set<Wake>>>> = {
    ...{ key: new Map(), prefix: new Map(), service: new Map(), services: new Map(), lock: new Map() },
    members: new Map(),
    leases: new Map(),
  };
  /** Number of watched prefixes of each length. */
  readonly #prefixLengths = new Map<number, number>();
  readonly #cancels = new Set<() => void>();
  #isStopped = false;

  constructor(clock: Pick<Clock, "setTimer">, applied: () => LogId) {
    this.#applied = applied;
    this.#clock = clock;
  }

  /**
   * Resolves at the next change of one of distinct targets, or after `waitMs`, with a log id up to which none has changed.
   * @throws DisterError `DISTER_ERR_STOPPED` after {@link stop} or the signal.
   */
  next(targets: readonly WaitTarget[], waitMs: number, signal?: AbortSignal): Promise<LogId> {
    return new Promise((resolve, reject) => {
      if (this.#isStopped || signal?.aborted) return reject(stopped());
      const end = (): void => {
        timer.cancel();
        signal?.removeEventListener("abort", cancel);
        for (const target of targets) this.#remove(target.type, nameOf(target), wake);
        this.#cancels.delete(cancel);
      };
      const wake = (logId: LogId): void => {
        end();
        resolve(logId);
      };
      const cancel = (): void => {
        end();
        reject(stopped());
      };
      const timer = this.#clock.setTimer(waitMs, () => wake(this.#applied()));
      this.#cancels.add(cancel);
      signal?.addEventListener("abort", cancel);
      for (const target of targets) this.#add(target.type, nameOf(target), wake);
    });
  }

  changed(event: ChangeEvent): void {
    if (this.#cancels.size === 0) return;
    const { logId } = event;
    if (event.type === "lease") return this.#wake("leases", "", logId);
    if (event.type === "members") return this.#wake("members", "", logId);
    if (event.type !== "kv") {
      this.#wake(event.type, event.name, logId);
      if (event.type === "service") this.#wake("services", "", logId);
      return;
    }
    const { key } = event;
    this.#wake("key", key, logId);
    for (const length of this.#prefixLengths.keys()) {
      if (length <= key.length) this.#wake("prefix", key.slice(0, length), logId);
    }
  }

  /** Wakes all watches, because the state was replaced. */
  wakeAll(logId: LogId): void {
    for (const watches of Object.values(this.#byTarget))
      for (const name of [...watches.keys()]) wakeEach(watches.get(name), logId);
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of [...this.#cancels]) cancel();
  }

  #wake(type: WaitTarget["type"], name: string, logId: LogId): void {
    wakeEach(this.#byTarget[type].get(name), logId);
  }

  #add(type: WaitTarget["type"], name: string, wake: Wake): void {
    const watches = this.#byTarget[type].get(name);
    if (watches !== undefined) {
      watches.add(wake);
      return;
    }
    this.#byTarget[type].set(name, new Set([wake]));
    if (type === "prefix") this.#prefixLengths.set(name.length, (this.#prefixLengths.get(name.length) ?? 0) + 1);
  }

  #remove(type: WaitTarget["type"], name: string, wake: Wake): void {
    const watches = this.#byTarget[type].get(name)!;
    watches.delete(wake);
    if (watches.size > 0) return;
    this.#byTarget[type].delete(name);
    if (type !== "prefix") return;
    const left = this.#prefixLengths.get(name.length)! - 1;
    if (left === 0) this.#prefixLengths.delete(name.length);
    else this.#prefixLengths.set(name.length, left);
  }
}

function nameOf(target: WaitTarget): string {
  return "name" in target ? target.name : "";
}

function wakeEach(watches: ReadonlySet<Wake> | undefined, logId: LogId): void {
  if (watches !== undefined) for (const wake of [...watches]) wake(logId - 1);
}

function stopped(): DisterError {
  return new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
}
