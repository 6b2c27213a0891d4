import type { Clock } from "@dister/types/internal";
import { SILENT_MS } from "../health/ports/agent-silence.ts";

/** The longest time by which the end of a TTL is postponed, in milliseconds. */
const OVERDUE_MS_MAX = 60_000;

/** The first heartbeat of an agent after a silence. */
interface Return {
  /** The last heartbeat before the silence, or the start of the leader's term. */
  readonly heardMs: number;
  readonly returnedMs: number;
}

/**
 * Decides on the leader whether a TTL that has run out must wait for a fleet that is still reconnecting.
 *
 * After an outage or the loss of a server, thousands of machines need a TLS handshake each, and the last of them can be later than
 * their leases allow. Silence then says nothing about a machine. So a TTL does not end while agents return that have been silent for
 * about as long. An agent counts only once, because its next silence begins later, and only the accepted heartbeat of an agent
 * counts. Neither a machine that comes and goes nor a flood of connections can therefore keep a dead machine alive.
 */
export class ReturningAgents {
  readonly #clock: Pick<Clock, "nowMs">;
  /** Both times rise from each return to the next. A return is dropped when a later one has an earlier `heardMs`. */
  #returns: Return[] = [];

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** Takes the heartbeat of an agent. @param heardMs - when its lease was last renewed. */
  heard(heardMs: number): void {
    const returnedMs = this.#clock.nowMs();
    if (returnedMs - heardMs < SILENT_MS) return;
    const stillCounts = (one: Return): boolean => one.heardMs < heardMs && returnedMs - one.returnedMs < OVERDUE_MS_MAX;
    this.#returns = [...this.#returns.filter(stillCounts), { heardMs, returnedMs }];
  }

  /**
   * Returns the milliseconds after which to ask again, or 0 if the TTL must end now.
   * @param overdueMs - the time since the TTL ran out.
   */
  graceMs(ttlMs: number, overdueMs: number): number {
    const nowMs = this.#clock.nowMs();
    const renewedMs = nowMs - overdueMs - ttlMs;
    // A program renews three times per TTL, so its machine may have been heard for a third of the TTL after the last renewal.
    const last = this.#returns.findLast(({ heardMs }) => heardMs <= renewedMs + ttlMs / 3);
    if (last === undefined) return 0;
    return Math.max(0, Math.min(last.returnedMs + ttlMs / 2 - nowMs, OVERDUE_MS_MAX - overdueMs));
  }

  clear(): void {
    this.#returns = [];
  }
}
