import { changesAfter, type Watches } from "@dister/model";
import { type Clock, DisterError, type LogId, type WatchChanges, watchParameters } from "@dister/types";
import { type Forwarder, replyData } from "./forwarder.ts";

/** A request for changes that waits at a server. */
interface Poll {
  readonly from: LogId;
  readonly endMs: number;
  readonly abandoned: AbortController;
  readonly watches: Set<PromiseWithResolvers<WatchChanges>>;
}

interface ForwardedWatchesParts {
  readonly forwarder: Pick<Forwarder, "read">;
  readonly clock: Pick<Clock, "nowMs">;
}

/** Watches of a client node, continued at any server. Those with the same target and token share a request and its reply. */
export class ForwardedWatches {
  readonly #parts: ForwardedWatchesParts;
  /** The newest request of each target and token. */
  readonly #polls = new Map<string, Poll>();

  constructor(parts: ForwardedWatchesParts) {
    this.#parts = parts;
  }

  /** The watches of a caller, whose waits end with the signal. */
  of(secret: string | undefined, signal: AbortSignal): Watches {
    const { forwarder, clock } = this.#parts;
    return {
      changes: async (query, from, waitMs) => {
        const parameters = watchParameters(query);
        const name = JSON.stringify([secret, parameters]);
        const endMs = clock.nowMs() + waitMs;
        const open = this.#polls.get(name);
        if (open !== undefined && waitMs > 0 && open.from <= from && open.endMs <= endMs) {
          const changes = await this.#join(name, open, signal);
          // Otherwise the reply is only about earlier positions.
          if (open.from === from || (!changes.compacted && changes.logid >= from)) return changesAfter(changes, from);
        }
        const abandoned = new AbortController();
        const wait = { ms: Math.min(waitMs, Math.max(0, Math.ceil(endMs - clock.nowMs()))), signal: abandoned.signal };
        const position = { from: String(from), wait: String(wait.ms) };
        const reply = forwarder.read("watch.changes", { ...parameters, ...position }, { secret, wait }).then(replyData);
        const poll: Poll = { from, endMs, abandoned, watches: new Set() };
        if (waitMs > 0) this.#polls.set(name, poll);
        const settle = (): void => {
          this.#forget(name, poll);
          for (const { resolve } of poll.watches) resolve(reply);
        };
        reply.then(settle, settle);
        return this.#join(name, poll, signal);
      },
      async state(query, after) {
        const parameters = { ...watchParameters(query), ...(after !== undefined && { after }) };
        return replyData(await forwarder.read("watch.state", parameters, { secret }));
      },
    };
  }

  /** Waits for the reply to a request, which ends when its last watch has left. */
  #join(name: string, poll: Poll, signal: AbortSignal): Promise<WatchChanges> {
    const watch = Promise.withResolvers<WatchChanges>();
    const leave = (): void => {
      watch.reject(new DisterError("DISTER_ERR_CANCELED"));
      poll.watches.delete(watch);
      if (poll.watches.size > 0) return;
      this.#forget(name, poll);
      poll.abandoned.abort();
    };
    poll.watches.add(watch);
    if (signal.aborted) leave();
    signal.addEventListener("abort", leave);
    return watch.promise.finally(() => signal.removeEventListener("abort", leave));
  }

  #forget(name: string, poll: Poll): void {
    if (this.#polls.get(name) === poll) this.#polls.delete(name);
  }
}
