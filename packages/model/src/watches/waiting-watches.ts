import { type ChangeEvent, type Clock, DisterError, type LogId, type Timer } from "@dister/types";
import type { WatchTarget } from "@dister/types/internal";
import { prefixIncludes } from "../keys/reserved-prefix.ts";

/** What a watch or a blocking query waits for. A `topic` is woken only by {@link WaitingWatches.wakeTopic}, and not by events. */
export type WaitTarget =
  WatchTarget | { readonly type: "machines" } | { readonly type: "topic"; readonly name: string };

type Wake = (unchangedThrough: LogId) => void;

interface Due {
  readonly timer: Timer;
  readonly watches: Set<Wake>;
}

/**
 * A wait of at least this length is rounded down to a full second, so that many waits share a timer. It ends up to a tenth early.
 */
const LONG_MS = 10_000;

/**
 * Holds the watches that wait for the next change of a key, service, or other target. They are indexed by target, so a change
 * takes no time for the watches that it does not concern.
 */
export class WaitingWatches {
  readonly #clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly #applied: () => LogId;
  /** By type and name of the target. */
  readonly #byTarget: Readonly<Record<WaitTarget["type"], Map<string, Set<Wake>>>> = {
    key: new Map(),
    prefix: new Map(),
    service: new Map(),
    services: new Map(),
    named: new Map(),
    lock: new Map(),
    locks: new Map(),
    members: new Map(),
    machines: new Map(),
    topic: new Map(),
  };
  /** For each prefix length, the number of watched key prefixes and lock prefixes with that length. */
  readonly #prefixLengths = new Map<number, number>();
  /**
   * The waiting watches, grouped by the millisecond at which they time out. All watches of a group wake in the same turn of the
   * event loop, so that their replies can share a WebSocket frame.
   */
  readonly #byEnd = new Map<number, Due>();
  readonly #cancels = new Set<() => void>();
  #isStopped = false;

  constructor(clock: Pick<Clock, "nowMs" | "setTimer">, applied: () => LogId) {
    this.#applied = applied;
    this.#clock = clock;
  }

  /**
   * Resolves when one of the targets changes, or after about `waitMs`. The result is a log id up to which none of them has
   * changed. The targets must be distinct.
   * @throws DisterError `DISTER_ERR_STOPPED` after {@link stop} or the signal.
   */
  next(targets: readonly WaitTarget[], waitMs: number, signal?: AbortSignal): Promise<LogId> {
    return new Promise((resolve, reject) => {
      if (this.#isStopped || signal?.aborted) return reject(stopped());
      const end = (): void => {
        cancelTimer();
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
      const cancelTimer = this.#wakeAfter(waitMs, wake);
      this.#cancels.add(cancel);
      signal?.addEventListener("abort", cancel);
      for (const target of targets) this.#add(target.type, nameOf(target), wake);
    });
  }

  changed(event: ChangeEvent): void {
    if (this.#cancels.size === 0 || event.type === "gap" || event.type === "lease") return;
    const { logId } = event;
    if (event.type === "members") return this.#wake("members", "", logId);
    const named = this.#byTarget.named.size === 0 ? undefined : lowerNameOf(event);
    if (named !== undefined) this.#wake("named", named, logId);
    if (event.type === "machine") return this.#wake("machines", "", logId);
    if (event.type === "kv") {
      this.#wake("key", event.key, logId);
      return this.#wakePrefixes("prefix", event.key, logId);
    }
    this.#wake(event.type, event.name, logId);
    if (event.type === "service") this.#wake("services", "", logId);
    else this.#wakePrefixes("locks", event.name, logId);
  }

  wakeTopic(name: string, logId: LogId): void {
    this.#wake("topic", name, logId);
  }

  /** Returns the topics for which something waits. */
  topics(): string[] {
    return [...this.#byTarget.topic.keys()];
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

  #wakeAfter(waitMs: number, wake: Wake): () => void {
    const nowMs = this.#clock.nowMs();
    const endMs = waitMs < LONG_MS ? Math.ceil(nowMs + waitMs) : Math.floor((nowMs + waitMs) / 1_000) * 1_000;
    const due: Due = this.#byEnd.get(endMs) ?? {
      timer: this.#clock.setTimer(endMs - nowMs, () => wakeEach(due.watches, this.#applied() + 1)),
      watches: new Set<Wake>(),
    };
    this.#byEnd.set(endMs, due);
    due.watches.add(wake);
    return () => {
      due.watches.delete(wake);
      if (due.watches.size > 0) return;
      due.timer.cancel();
      this.#byEnd.delete(endMs);
    };
  }

  #wake(type: WaitTarget["type"], name: string, logId: LogId): void {
    wakeEach(this.#byTarget[type].get(name), logId);
  }

  #wakePrefixes(type: "prefix" | "locks", name: string, logId: LogId): void {
    for (const length of this.#prefixLengths.keys()) {
      if (length > name.length) continue;
      const prefix = name.slice(0, length);
      if (type === "locks" || prefixIncludes(prefix, name)) this.#wake(type, prefix, logId);
    }
  }

  #add(type: WaitTarget["type"], name: string, wake: Wake): void {
    const watches = this.#byTarget[type].get(name);
    if (watches !== undefined) {
      watches.add(wake);
      return;
    }
    this.#byTarget[type].set(name, new Set([wake]));
    if (isPrefix(type)) this.#prefixLengths.set(name.length, (this.#prefixLengths.get(name.length) ?? 0) + 1);
  }

  #remove(type: WaitTarget["type"], name: string, wake: Wake): void {
    const watches = this.#byTarget[type].get(name)!;
    watches.delete(wake);
    if (watches.size > 0) return;
    this.#byTarget[type].delete(name);
    if (!isPrefix(type)) return;
    const left = this.#prefixLengths.get(name.length)! - 1;
    if (left === 0) this.#prefixLengths.delete(name.length);
    else this.#prefixLengths.set(name.length, left);
  }
}

/** Returns the name, in lower case, of the service or the machine that a change concerns; undefined for any other change. */
export function lowerNameOf(event: ChangeEvent): string | undefined {
  if (event.type === "machine") return (event.machine ?? event.previous)!.name.toLowerCase();
  return event.type === "service" ? event.name.toLowerCase() : undefined;
}

function isPrefix(type: WaitTarget["type"]): boolean {
  return type === "prefix" || type === "locks";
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
