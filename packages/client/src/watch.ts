import { follow, queueRoom, sleep, type Watches } from "@dister/model";
import {
  type DisterError,
  isDisterError,
  LIMITS,
  type LogId,
  type WatchChanges,
  type WatchQuery,
  type WatchState,
  type WatchTarget,
  watchParameters,
} from "@dister/types";
import type { Caller, CallOptions } from "./caller.ts";
import { eventFromApi, type WatchEvent } from "./instances.ts";
import { checkedName, invalid, type Settings } from "./settings.ts";

/** What a watch follows: exactly one field. */
export type Watched =
  | { readonly key: string }
  /** All keys with this prefix; empty: all keys. */
  | { readonly prefix: string }
  | { readonly service: string }
  | { readonly services: true }
  | { readonly lock: string }
  | { readonly members: true };

export interface WatchOptions {
  /** Ends the watch without an error. */
  readonly signal?: AbortSignal;
  /** Only changes after this log id; default: first the current state as `put` events. */
  readonly from?: LogId;
  /** Whether events of keys, services, and instances have the value before the change as `previous`. */
  readonly previous?: boolean;
  /** For `service` and `services`: an `instance` event for each changed instance, in place of whole services. */
  readonly instances?: boolean;
  /** Receives errors that would end the watch, such as an expired token. Unless it throws, the watch tries again. */
  readonly onRefused?: (error: DisterError) => void;
}

/** Delay after a failure of all nodes, in milliseconds. */
const RETRY_MS = 1_000;

/**
 * Follows a target until its signal aborts or the loop ends. Survives outages of any length: it continues at another node, and
 * receives every change once and in order, or `compacted` followed by the current state.
 * @throws DisterError for errors that cannot end by themselves.
 */
export async function* watch(
  { caller, settings }: { readonly caller: Caller; readonly settings: Settings },
  watched: Watched,
  { signal, from, previous = false, instances = false, onRefused }: WatchOptions = {},
): AsyncGenerator<WatchEvent, void> {
  const query = { target: watchTarget(watched), previous, instances };
  try {
    const open = (ended: AbortSignal): Watches => new PolledWatches(caller, settings, ended, onRefused);
    const room = queueRoom(LIMITS.watchQueueBytesMax);
    for await (const { events } of follow(open, query, { from, signal, room })) {
      signal?.throwIfAborted();
      yield* events.map(eventFromApi);
    }
  } catch (error) {
    if (signal?.aborted !== true) throw error;
  }
}

class PolledWatches implements Watches {
  readonly #caller: Caller;
  readonly #settings: Settings;
  readonly #signal: AbortSignal;
  readonly #onRefused: WatchOptions["onRefused"];

  constructor(caller: Caller, settings: Settings, signal: AbortSignal, onRefused: WatchOptions["onRefused"]) {
    this.#onRefused = onRefused;
    this.#caller = caller;
    this.#settings = settings;
    this.#signal = signal;
  }

  changes(watched: WatchQuery, from: LogId, waitMs: number): Promise<WatchChanges> {
    const query = { ...watchParameters(watched), from, wait: waitMs };
    return this.#repeat((options) => this.#caller.call("watch.changes", { query, holdMs: waitMs }, options));
  }

  state(watched: WatchQuery, after?: string): Promise<WatchState> {
    const query = { ...watchParameters(watched), after, wait: 0 };
    return this.#repeat((options) => this.#caller.call("watch.state", { query }, options));
  }

  async #repeat<T>(call: (options: CallOptions) => Promise<T>): Promise<T> {
    const options = { signal: this.#signal };
    const { token } = this.#settings;
    for (;;) {
      const sent = token();
      try {
        return await call(options);
      } catch (error) {
        this.#signal.throwIfAborted();
        // The token can be replaced and revoked while a request waits.
        if (token() !== sent) continue;
        this.#assertRepeatable(error);
        await sleep(this.#settings.clock, RETRY_MS, this.#signal);
      }
    }
  }

  #assertRepeatable(error: unknown): void {
    if (!isDisterError(error)) throw error;
    if (error.retryable) return;
    if (this.#onRefused === undefined) throw error;
    this.#onRefused(error);
  }
}

function watchTarget(watched: Watched): WatchTarget {
  const [[type, value] = [], ...others] = Object.entries(watched);
  if (others.length > 0) throw invalid("watched", `${others.length + 1} fields`, "one field");
  if (type === "members" || type === "services") return { type };
  if (type === "prefix" && value === "") return { type, name: "" };
  if (type === "key" || type === "prefix" || type === "service" || type === "lock") {
    const name = checkedName(value as string, type);
    if (name.length <= LIMITS.keyBytesMax) return { type, name };
  }
  throw invalid("watched", type ?? "nothing", "key, prefix, service, services, lock, or members");
}
