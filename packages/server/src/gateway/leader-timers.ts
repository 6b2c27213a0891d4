// Helpers for the TTLs of leases and checks, which are renewed only in the memory of the leader. A new leader cannot know the
// last renewal, so it gives each timer its full TTL, and writes that deadline to the log. Later leaders keep the deadline, until
// a renewal removes it from the state again.

import { type Clock, type Command, DisterError } from "@dister/types";
import type { TimersStartCommand } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Gateway } from "./gateway.ts";
import type { LogClock } from "./log-clock.ts";
import { RETRY_MS } from "./retry.ts";

/** The part of the gateway that the background work of a leader needs. */
export type LeaderGateway = Pick<Gateway, "writeAsLeader" | "caughtUp"> & {
  readonly logClock: Pick<LogClock, "nowMs" | "untilLoggingMs">;
};

/** One term of this node as leader. */
export interface LeaderTerm {
  readonly gateway: LeaderGateway;
  readonly clock: Clock;
  readonly isOver: () => boolean;
}

/**
 * Prepares the TTLs of either leases or checks on a new leader: waits until the leader's state is current, and writes a deadline
 * to the log for each TTL that has none. Returns early if the term ends.
 * @param isMissing - returns true if some lease or check has no deadline in the state.
 */
export async function startTimers(
  { gateway, clock, isOver }: LeaderTerm,
  kind: TimersStartCommand["kind"],
  isMissing: () => boolean,
): Promise<void> {
  // Once a write was tried, repeat it until it succeeds. A failed write can still be applied later, but never after a newer
  // write.
  let needsWrite = false;
  while (!isOver()) {
    try {
      await gateway.caughtUp(Number.POSITIVE_INFINITY);
      needsWrite ||= isMissing();
      if (needsWrite && !isOver()) await gateway.writeAsLeader({ type: "timersStart", kind });
      return;
    } catch {
      await sleep(clock, RETRY_MS);
    }
  }
}

/** Returns the milliseconds until a deadline in the state has certainly passed. It adds 1, because log times are rounded down. */
export function timeLeftMs(endsAtMs: number, logTimeMs: number): number {
  return endsAtMs + 1 - logTimeMs;
}

/** Writes items to the log in order, and only during one term as leader. Items that arrive during a write share the next entry. */
export class BatchedWrites<Item> {
  readonly #term: LeaderTerm;
  readonly #itemsMax: number;
  readonly #commandOf: (items: readonly Item[]) => Command;
  /** The items that will go into the next log entry. More items can be added until that entry is written. */
  #open: Item[] | undefined;
  #last: Promise<void> = Promise.resolve();

  constructor(term: LeaderTerm, itemsMax: number, commandOf: (items: readonly Item[]) => Command) {
    this.#term = term;
    this.#itemsMax = itemsMax;
    this.#commandOf = commandOf;
  }

  /**
   * Resolves when the item is applied on this node.
   * @throws DisterError as {@link Gateway.writeAsLeader}; `DISTER_ERR_NO_LEADER` after the term.
   */
  write(item: Item): Promise<void> {
    if (this.#open === undefined || this.#open.length === this.#itemsMax) {
      const items: Item[] = [];
      const send = (): Promise<void> => this.#send(items);
      this.#open = items;
      this.#last = this.#last.then(send, send);
    }
    this.#open.push(item);
    return this.#last;
  }

  async #send(items: readonly Item[]): Promise<void> {
    if (this.#open === items) this.#open = undefined;
    if (this.#term.isOver()) throw new DisterError("DISTER_ERR_NO_LEADER");
    await this.#term.gateway.writeAsLeader(this.#commandOf(items));
  }
}
