import { PROGRESS_MS } from "@dister/model/watches";
import type { ClusterId, LogId } from "@dister/types";
import {
  type WatchBatch,
  type WatchChanges,
  type WatchEvent,
  type WatchQuery,
  watchParameters,
} from "@dister/types/internal";
import type { CallParts } from "./caller.ts";
import type { Task } from "./tasks.ts";

/** Receives the next changes of a subscription; undefined if it has ended. */
type Waiter = (changes: WatchChanges | undefined) => void;

/** The handle through which one watch receives the changes of a shared subscription. */
export interface Subscriber {
  /**
   * Resolves with the next changes that the shared subscription receives, which may begin before the log id `from`. Resolves with
   * undefined if the subscription has ended, or has already handed changes after `from` to other watches. The caller must then
   * request the changes from a node itself.
   */
  next(from: LogId): Promise<WatchChanges | undefined>;
  leave(): void;
}

/** A stream without any message for this long is stuck, even if its node replies to pings. */
const SILENCE_MS = PROGRESS_MS + 5_000;

/** The subscriptions of a client. All watches of the same target share one subscription. */
export class Subscriptions {
  readonly #parts: CallParts;
  readonly #open = new Map<string, Subscription>();

  constructor(parts: CallParts) {
    this.#parts = parts;
  }

  /** Joins the subscription of a target. If there is none yet, starts one with the changes after `from`. */
  join(query: WatchQuery & { readonly cluster: ClusterId }, from: LogId): Subscriber {
    const name = JSON.stringify(watchParameters(query));
    const subscription =
      this.#open.get(name) ?? new Subscription(this.#parts, query, from, () => this.#open.delete(name));
    this.#open.set(name, subscription);
    return subscription.join();
  }
}

/**
 * Receives the changes of one watch target, such as a key, from any node, and passes them to the watches that are waiting for
 * them. It buffers no changes for a watch whose consumer is busy. That watch later requests the missed changes itself, and so
 * does not slow down the other watches.
 */
class Subscription {
  readonly #parts: CallParts;
  readonly #query: WatchQuery & { readonly cluster: ClusterId };
  readonly #onEnd: () => void;
  readonly #task: Task;
  readonly #waiters = new Set<Waiter>();
  #subscriberCount = 0;
  /** The log id up to which this subscription has received all changes. */
  #cursor: LogId;
  /** The log id of the last change that was passed on to the watches. */
  #passedOn: LogId;
  /** The events that have arrived in the current turn of the event loop. They are passed on to the waiting watches as one batch. */
  #received: readonly WatchEvent[] | undefined;
  #isEnded = false;

  constructor(parts: CallParts, query: WatchQuery & { readonly cluster: ClusterId }, from: LogId, onEnd: () => void) {
    this.#parts = parts;
    this.#query = query;
    this.#onEnd = onEnd;
    this.#cursor = from;
    this.#passedOn = from;
    const end = (): void => this.#end();
    this.#task = parts.tasks.run((signal) => this.#follow(signal).then(end, end));
  }

  join(): Subscriber {
    this.#subscriberCount++;
    let waiter: Waiter | undefined;
    return {
      next: (from) =>
        new Promise((resolve) => {
          if (this.#isEnded || from < this.#passedOn) return resolve(undefined);
          waiter = resolve;
          this.#waiters.add(waiter);
        }),
      leave: () => {
        if (waiter !== undefined && this.#waiters.delete(waiter)) waiter(undefined);
        if (--this.#subscriberCount === 0) this.#end();
      },
    };
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { caller, tasks } = this.#parts;
    const query = () => ({ ...watchParameters(this.#query), from: this.#cursor });
    const poll = () =>
      caller.call("watch.changes", { query: query(), waitMs: PROGRESS_MS, isBackground: true }, { signal });
    const onPush = (batch: object): void => this.#push(batch as WatchBatch);
    while (!signal.aborted) {
      await caller.stream("watch.follow", { query, silenceMs: SILENCE_MS, onPush, signal });
      // The stream has ended or is not available, as without a WebSocket, so use a long poll.
      const changes = await tasks.retry(poll, signal);
      if (changes.compacted) return;
      this.#push(changes);
    }
  }

  #push({ events, logId }: WatchBatch): void {
    // A batch without a log id is `compacted`, or the state that follows it. The subscription cannot continue then.
    if (logId === undefined) return this.#end();
    if (this.#received === undefined) void Promise.resolve().then(() => this.#passOn());
    const changes = events[0]?.type === "progress" ? [] : events;
    this.#received = this.#received?.concat(changes) ?? changes;
    this.#cursor = logId;
  }

  #passOn(): void {
    const events = this.#received!;
    this.#received = undefined;
    this.#passedOn = events.at(-1)?.logId ?? this.#passedOn;
    this.#wake({ compacted: false, events, logId: this.#cursor, cluster: this.#query.cluster });
  }

  #end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#onEnd();
    void this.#task.stop();
    this.#wake(undefined);
  }

  #wake(changes: WatchChanges | undefined): void {
    for (const waiter of this.#waiters) waiter(changes);
    this.#waiters.clear();
  }
}
