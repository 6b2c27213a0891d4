import { changesAfter, type Watches } from "@dister/model/watches";
import type { Clock, LogId } from "@dister/types";
import { type WatchChanges, type WatchQuery, type WatchState, watchParameters } from "@dister/types/internal";
import type { ClientReads } from "./client-reads.ts";
import { type Forwarder, replyData } from "./forwarder.ts";
import { SharedReads, SharedRequest } from "./shared-requests.ts";

/** A long poll for changes that is open at a server. */
interface Poll {
  readonly from: LogId;
  readonly endMs: number;
  readonly request: SharedRequest<WatchChanges>;
}

interface ForwardedWatchesParts {
  readonly forwarder: Pick<Forwarder, "read">;
  readonly reads: Pick<ClientReads, "answered">;
  readonly clock: Pick<Clock, "nowMs">;
}

interface Watcher {
  readonly secret: string | undefined;
  /** Cancels the requests that are open at a server on behalf of this caller. */
  readonly signal: AbortSignal;
}

/**
 * Forwards the watches of a client node's callers to any available server. Watches of the same data, with the same token and
 * subscriber name, share their requests to the server, which therefore sees them as one subscriber.
 */
export class ForwardedWatches {
  readonly #parts: ForwardedWatchesParts;
  /** The newest open long poll for each target and token. */
  readonly #polls = new Map<string, Poll>();
  readonly #states = new SharedReads<WatchState>();

  constructor(parts: ForwardedWatchesParts) {
    this.#parts = parts;
  }

  of(watcher: Watcher): Watches {
    const { secret, signal } = watcher;
    return {
      changes: (query, from, waitMs) => this.#changes(watcher, query, from, waitMs),
      state: (query, after) => {
        const parameters = { ...sharedParameters(query), ...(after !== undefined && { after }) };
        const send = () => this.#parts.forwarder.read("watch.state", parameters, { secret }).then(replyData);
        return this.#states.read(JSON.stringify([secret, parameters]), signal, send);
      },
    };
  }

  async #changes({ secret, signal }: Watcher, query: WatchQuery, from: LogId, waitMs: number): Promise<WatchChanges> {
    const { forwarder, reads, clock } = this.#parts;
    const parameters = sharedParameters(query);
    const name = JSON.stringify([secret, parameters]);
    const endMs = clock.nowMs() + waitMs;
    const open = this.#polls.get(name);
    if (open !== undefined && waitMs > 0 && open.from <= from && open.endMs <= endMs) {
      const changes = await open.request.join(signal);
      // Use the shared reply only if it covers this caller's position. Otherwise, send a new request below.
      if (open.from === from || (!changes.compacted && changes.logId >= from)) return changesAfter(changes, from);
    }
    const ms = Math.min(waitMs, Math.max(0, Math.ceil(endMs - clock.nowMs())));
    const position = { ...parameters, from: String(from), waitMs: String(ms) };
    const request: Poll["request"] = new SharedRequest<WatchChanges>(
      async (ended) => {
        const changes = replyData(
          await forwarder.read("watch.changes", position, { secret, wait: { ms, signal: ended } }),
        );
        const last = changes.compacted ? undefined : changes.events.at(-1);
        if (last !== undefined) reads.answered(last.logId, ["service" in parameters ? "services" : "keys"]);
        return changes;
      },
      () => this.#polls.get(name)?.request === request && this.#polls.delete(name),
    );
    if (waitMs > 0) this.#polls.set(name, { from, endMs, request });
    return request.join(signal);
  }
}

function sharedParameters(query: WatchQuery): Record<string, string> {
  return watchParameters({ ...query, subscriber: undefined });
}
