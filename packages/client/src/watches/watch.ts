import { follow, PROGRESS_MS, queueRoom, type Watches } from "@dister/model/watches";
import { LIMITS, type LogId } from "@dister/types";
import {
  type WatchBatch,
  type WatchChanges,
  type WatchQuery,
  type WatchState,
  type WatchTarget,
  watchParameters,
} from "@dister/types/internal";
import type { Core } from "../connection/core.ts";
import { assertOptions, checkedName, invalid } from "../connection/settings.ts";
import type { Subscriber } from "../connection/subscriptions.ts";
import { isRetryable } from "../connection/tasks.ts";
import { decodeEvent, type WatchEvent, type Watched } from "./watch-events.ts";

/** Options of `watch`. */
export interface WatchOptions {
  /** Ends the watch without an error. */
  readonly signal?: AbortSignal;
  /** Yields only the changes after this log id. By default, the watch first yields the current state as `put` events. */
  readonly from?: LogId;
  /** Whether events of keys, services, and instances have the value before the change as `previous`. */
  readonly previous?: boolean;
  /**
   * Use it with `from`, which may be 0, to show recent activity. It skips changes that the node no longer keeps, and all but the
   * newest few thousand, so it cannot maintain a copy of the state. Events of instances include a `time`, and the `output` of a
   * failing check.
   */
  readonly recent?: boolean;
}

/** Options of a watch that a feature of the client owns. */
export interface BackgroundWatchOptions extends WatchOptions {
  /**
   * Returns true if the watch should report an error and continue, and false if it should throw. Default: always continue,
   * because even a refused token may be replaced.
   */
  readonly isRepeated?: (error: unknown) => boolean;
}

/**
 * Watches keys, services, locks, or the members until the signal aborts, the consumer leaves its loop, or the client closes. It
 * survives outages of any length by continuing at another node. It yields every change once and in order; if changes were lost,
 * it yields a `compacted` event and then the current state.
 * @throws DisterError for errors that a retry cannot fix.
 */
export async function* watch<Target extends Watched>(
  core: Core,
  watched: Target,
  options: WatchOptions = {},
  namespace = "",
): AsyncGenerator<WatchEvent<Target>, void> {
  assertOptions(options, ["signal", "from", "previous", "recent"]);
  const { signal, end } = core.tasks.scope(options.signal);
  try {
    const batches = openWatch(core, watchTarget(watched, namespace), { ...options, signal, isRepeated: isRetryable });
    for (;;) {
      // Only a consumer that waits keeps the process alive.
      const { value } = await batches.next().finally(core.tasks.hold());
      for (const event of value.events) {
        signal.throwIfAborted();
        yield decodeEvent(event, namespace) as WatchEvent<Target>;
      }
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    end();
  }
}

/** Starts a watch, and yields its events in batches as they arrive. The changes of one log entry are never split across batches. */
export function openWatch(
  core: Core,
  target: WatchTarget,
  options: BackgroundWatchOptions,
): AsyncGenerator<WatchBatch, never> {
  const { signal, from, previous = false, recent = false, isRepeated = () => true } = options;
  const query = { target, previous, recent, name: core.settings.name, subscriber: core.settings.id };
  const room = queueRoom(LIMITS.watchQueueBytesMax);
  return follow((ended) => new WatchSource(core, ended, isRepeated), query, { from, signal, room });
}

/**
 * Supplies one watch with data. While the watch is up to date, its changes come from a subscription that all watches of the same
 * key, service, or other target share. The initial state and missed changes are requested separately.
 */
class WatchSource implements Watches {
  readonly #core: Core;
  readonly #signal: AbortSignal;
  readonly #isRepeated: (error: unknown) => boolean;
  #subscriber: Subscriber | undefined;

  constructor(core: Core, signal: AbortSignal, isRepeated: (error: unknown) => boolean) {
    this.#core = core;
    this.#signal = signal;
    this.#isRepeated = isRepeated;
    signal.addEventListener("abort", () => this.#leave());
  }

  async changes(watched: WatchQuery, from: LogId, waitMs: number): Promise<WatchChanges> {
    this.#signal.throwIfAborted();
    const { cluster } = watched;
    // Use the subscription only for the regular long wait; shorter waits occur while the state is read. Until the cluster id is
    // known, a node must first verify the log id.
    if (waitMs === PROGRESS_MS && cluster !== undefined) {
      this.#subscriber ??= this.#core.subscriptions.join({ ...watched, cluster }, from);
      const pushed = await this.#subscriber.next(from);
      if (pushed !== undefined) return pushed;
      this.#leave();
    }
    const input = { query: { ...watchParameters(watched), from }, waitMs, isBackground: true };
    return this.#repeat(() => this.#core.caller.call("watch.changes", input, { signal: this.#signal }));
  }

  state(watched: WatchQuery, after?: string): Promise<WatchState> {
    const input = { query: { ...watchParameters(watched), after }, isBackground: true };
    return this.#repeat(() => this.#core.caller.call("watch.state", input, { signal: this.#signal }));
  }

  #repeat<T>(call: () => Promise<T>): Promise<T> {
    const { settings, tasks } = this.#core;
    const attempt = async (): Promise<T> => {
      for (;;) {
        const sent = settings.token();
        try {
          return await call();
        } catch (error) {
          // Retry at once if the token has changed, because the old token may have been revoked while the request waited.
          if (settings.token() === sent) throw error;
        }
      }
    };
    return tasks.retry(attempt, this.#signal, this.#isRepeated);
  }

  #leave(): void {
    this.#subscriber?.leave();
    this.#subscriber = undefined;
  }
}

export function watchTarget(watched: Watched, namespace: string): WatchTarget {
  if (typeof watched !== "object") throw invalid("watched", typeof watched, "an object such as { key }");
  const [[type, value] = [], ...others] = Object.entries(watched);
  if (others.length > 0) throw invalid("watched", `${others.length + 1} fields`, "one field");
  const isPrefix = type === "prefix" || type === "locks";
  if (namespace !== "" && !isPrefix && type !== "key" && type !== "lock") {
    throw invalid("watched", type ?? "nothing", "key, prefix, lock, or locks in a namespace");
  }
  if (type === "members" || type === "services") return { type };
  if (isPrefix && value === "") return { type, name: namespace };
  if (isPrefix || type === "key" || type === "service" || type === "lock") {
    const name = namespace + checkedName(value as string, type);
    if (name.length <= LIMITS.keyBytesMax) return { type, name };
  }
  throw invalid("watched", type ?? "nothing", "key, prefix, service, services, lock, locks, or members");
}
