import type { Clock } from "@dister/types";
import { AGENT_SILENT_MS } from "../peers/agent-messages.ts";
import { AFTER_RETURN_MS_MAX } from "../peers/overdue-leases.ts";
import type { Presence } from "./presence.ts";

/** When no agent has returned for this many milliseconds, the fleet is complete. */
const RETURN_GAP_MS = 7_500;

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
 *
 * A new leader cannot know which agents have returned to the last one, so its election counts as a return of each.
 */
export class ReturningAgents {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #electedMs: number;
  /** Both times rise from each return to the next, because a return replaces those whose silence did not begin earlier. */
  readonly #returns: Return[] = [];
  readonly #presence: Pick<Presence, "heardMs" | "returnedMs">;

  constructor(clock: Pick<Clock, "nowMs">, presence: Pick<Presence, "heardMs" | "returnedMs">) {
    this.#presence = presence;
    this.#clock = clock;
    this.#electedMs = clock.nowMs();
  }

  /** Takes the return of an agent. @param lastHeardMs - the last sign of life before that return. */
  returned(lastHeardMs: number): void {
    const silentSinceMs = this.#silentSinceMs(lastHeardMs);
    if (silentSinceMs === undefined) return;
    // Whole seconds keep the list short, however many agents return.
    const heardMs = silentSinceMs - (silentSinceMs % 1_000);
    const returnedMs = this.#clock.nowMs();
    while (this.#returns.length > 0 && this.#returns.at(-1)!.heardMs >= heardMs) this.#returns.pop();
    this.#returns.push({ heardMs, returnedMs });
    while (this.#returns[0]!.returnedMs < returnedMs - AFTER_RETURN_MS_MAX) this.#returns.shift();
  }

  /**
   * Returns the time before which a TTL must not end, if it is that of the agent or of a program on its machine.
   * @param dueMs - when the TTL has run out.
   */
  awaitedUntilMs(agent: string, ttlMs: number, dueMs: number): number {
    // Silences that began later must not prolong the wait without end, or a machine that comes and goes would keep its dead programs.
    const returnedMs = this.#lastReturnMs(Math.max(dueMs, this.#electedMs)) ?? dueMs;
    // An election gives only the time for the first return, or a row of elections would keep them too.
    const limitMs = Math.max(Math.max(dueMs, returnedMs) + AFTER_RETURN_MS_MAX, this.#electedMs + RETURN_GAP_MS);
    return Math.min(this.#expectedUntilMs(agent, ttlMs), limitMs);
  }

  #expectedUntilMs(agent: string, ttlMs: number): number {
    // A program cannot reach the servers before its agent does, so its TTL counts from the agent's return.
    const ownMs = Math.max(this.#presence.returnedMs(agent) ?? this.#electedMs, this.#electedMs) + ttlMs;
    const silentSinceMs = this.#silentSinceMs(this.#presence.heardMs(agent) ?? this.#electedMs);
    if (silentSinceMs === undefined) return ownMs;
    const returnedMs = this.#lastReturnMs(silentSinceMs + AGENT_SILENT_MS) ?? this.#electedMs;
    if (returnedMs < silentSinceMs) return ownMs;
    return Math.max(ownMs, returnedMs + RETURN_GAP_MS);
  }

  /** Returns the time of the last return from a silence that had begun by the given time. */
  #lastReturnMs(silentByMs: number): number | undefined {
    return this.#returns.findLast(({ heardMs }) => heardMs <= silentByMs)?.returnedMs;
  }

  /** Returns undefined if the agent is not silent. */
  #silentSinceMs(heardMs: number): number | undefined {
    const sinceMs = Math.max(heardMs, this.#electedMs);
    return this.#clock.nowMs() - sinceMs < AGENT_SILENT_MS ? undefined : sinceMs;
  }
}
