import type { Clock } from "@dister/types/internal";
import { SILENT_MS } from "../health/ports/agent-silence.ts";

/** The longest time by which the end of a TTL is postponed, in milliseconds. */
export const OVERDUE_MS_MAX = 60_000;

/** An agent as the leader knows it. */
export interface HeardAgent {
  readonly id: string;
  /** Its last heartbeat, or the start of the leader's term. */
  readonly heardMs: number;
  readonly leaseMs: number;
}

/** The first heartbeat of an agent after a silence that began at `heardMs`. */
interface Return {
  readonly heardMs: number;
  readonly returnedMs: number;
}

/**
 * Decides, for one term of a leader, how long the TTLs of a machine wait for a fleet that is still reconnecting.
 *
 * After an outage or the loss of a server, thousands of machines need a TLS handshake each, and the last of them can be later than
 * their leases allow. Silence then says nothing about a machine. So a silent agent is awaited while other agents return that fell
 * silent together with it, or earlier. Each of those counts only once, because its next silence begins later, and only an accepted
 * heartbeat counts. Neither a machine that comes and goes nor a flood of connections can therefore keep a dead machine alive.
 */
export class ReturningAgents {
  readonly #clock: Pick<Clock, "nowMs">;
  /** Both times rise from each return to the next, because a return replaces those whose silence began later. */
  readonly #returns: Return[];
  /** The time of each agent's last return, oldest first. */
  readonly #returnedMs = new Map<string, number>();

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
    // A new leader cannot know whether agents were returning to the last one, so it assumes that one has just returned.
    this.#returns = [{ heardMs: Number.NEGATIVE_INFINITY, returnedMs: clock.nowMs() }];
  }

  /** Takes a heartbeat. @param agent - as it was known before that heartbeat. */
  heard({ id, heardMs }: HeardAgent): void {
    const returnedMs = this.#clock.nowMs();
    if (returnedMs - heardMs < SILENT_MS) return;
    while (this.#returns.length > 0 && this.#returns.at(-1)!.heardMs >= heardMs) this.#returns.pop();
    this.#returns.push({ heardMs, returnedMs });
    this.#returnedMs.delete(id);
    this.#returnedMs.set(id, returnedMs);
    this.#forget(returnedMs - OVERDUE_MS_MAX);
  }

  /** Returns the time before which a TTL of this length must not end, if it is that of the agent or of a program on its machine. */
  awaitedUntilMs({ id, heardMs, leaseMs }: HeardAgent, ttlMs: number): number {
    // A program cannot reach the servers before its agent does, so its TTL counts from the agent's return.
    const ownMs = (this.#returnedMs.get(id) ?? Number.NEGATIVE_INFINITY) + ttlMs;
    if (this.#clock.nowMs() - heardMs < SILENT_MS) return ownMs;
    const last = this.#returns.findLast((other) => other.heardMs <= heardMs + SILENT_MS);
    return last === undefined ? ownMs : Math.max(ownMs, last.returnedMs + leaseMs / 2);
  }

  #forget(beforeMs: number): void {
    while (this.#returns[0]!.returnedMs < beforeMs) this.#returns.shift();
    for (const [id, returnedMs] of this.#returnedMs) {
      if (returnedMs >= beforeMs) break;
      this.#returnedMs.delete(id);
    }
  }
}
