// Helpers for the TTLs of leases and checks, which are renewed only in the memory of the leader. A new leader cannot know the
// last renewal, so it gives each timer its full TTL, and writes that deadline to the log. Later leaders keep the deadline, until
// a renewal removes it from the state again.

import { type Command, DisterError } from "@dister/types";
import type { TimersStartCommand } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Gateway } from "../gateway/gateway.ts";
import type { LogClock } from "../gateway/log-clock.ts";
import { RETRY_MS } from "../gateway/retry.ts";
import type { Term } from "./term.ts";

/** The part of the gateway that the background work of a leader needs. */
export type LeaderGateway = Pick<Gateway, "writeAsLeader" | "caughtUp"> & {
  readonly logClock: Pick<LogClock, "nowMs" | "untilLoggingMs">;
};

interface TermWriter {
  readonly term: Term;
  readonly gateway: LeaderGateway;
}

/**
 * Prepares the TTLs of either leases or checks on a new leader: waits until the leader's state is current, and writes a deadline
 * to the log for each TTL that has none. Gives up when the term ends.
 * @param isMissing - returns true if some lease or check has no deadline in the state.
 */
export async function startTimers(
  { term, gateway }: TermWriter,
  kind: TimersStartCommand["kind"],
  isMissing: () => boolean,
): Promise<void> {
  // Once a write was tried, repeat it until it succeeds. A failed write can still be applied later, but never after a newer
  // write.
  let needsWrite = false;
  while (!term.isOver) {
    try {
      await gateway.caughtUp(Number.POSITIVE_INFINITY);
      needsWrite ||= isMissing();
      if (needsWrite && !term.isOver) await gateway.writeAsLeader({ type: "timersStart", kind });
      return;
    } catch {
      await sleep(term.clock, RETRY_MS);
    }
  }
}

/** Returns the milliseconds until a deadline in the state has certainly passed. It adds 1, because log times are rounded down. */
export function timeLeftMs(endsAtMs: number, logTimeMs: number): number {
  return endsAtMs + 1 - logTimeMs;
}

/** Writes items to the log in order, and only during one term as leader. Items that arrive during a write share the next entry. */
export class BatchedWrites<Item> {
  readonly #writer: TermWriter;
  readonly #itemsMax: number;
  readonly #commandOf: (items: readonly Item[]) => Command;
  /** The items that will go into the next log entry. More items can be added until that entry is written. */
  #open: Item[] | undefined;
  #last: Promise<void> = Promise.resolve();

  constructor(writer: TermWriter, itemsMax: number, commandOf: (items: readonly Item[]) => Command) {
    this.#writer = writer;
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
    if (this.#writer.term.isOver) throw new DisterError("DISTER_ERR_NO_LEADER");
    await this.#writer.gateway.writeAsLeader(this.#commandOf(items));
  }
}
