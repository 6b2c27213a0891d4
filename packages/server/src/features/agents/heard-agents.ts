import type { Clock, Logger, Timer } from "@dister/types/internal";
import type { Peers } from "../../peers/peers.ts";

/** The time in which a server collects heartbeats for one call to the leader, in milliseconds. */
const COLLECT_MS = 100;

interface HeardAgentsParts {
  readonly peers: Pick<Peers, "atLeader">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Tells the leader which agents have sent a heartbeat to this member. The leader thus gets at most ten calls a second from each
 * member, however many machines there are.
 *
 * `#timer` is set while heartbeats are collected, and until their call has ended. The agents of a failed call are dropped, because
 * each sends a new heartbeat within a second. Calls then continue, even without agents, until one succeeds.
 */
export class HeardAgents {
  readonly #parts: HeardAgentsParts;
  readonly #agents = new Set<string>();
  #timer: Timer | undefined;
  /** The start of the first call that has not succeeded; undefined if the last call has. */
  #unreportedSinceMs: number | undefined;
  #isStopped = false;

  constructor(parts: HeardAgentsParts) {
    this.#parts = parts;
  }

  /** For how long calls to the leader have been failing, in milliseconds. It is 0 until one has failed. */
  get failingMs(): number {
    return this.#unreportedSinceMs === undefined ? 0 : this.#parts.clock.nowMs() - this.#unreportedSinceMs;
  }

  add(agent: string): void {
    this.#agents.add(agent);
    this.#plan();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #plan(): void {
    if (!this.#isStopped) this.#timer ??= this.#parts.clock.setTimer(COLLECT_MS, () => void this.#report());
  }

  async #report(): Promise<void> {
    const { peers, clock, logger } = this.#parts;
    const agents = [...this.#agents];
    const startMs = clock.nowMs();
    this.#agents.clear();
    try {
      await peers.atLeader("health.heartbeats", agents);
      this.#unreportedSinceMs = undefined;
    } catch (error) {
      this.#unreportedSinceMs ??= startMs;
      logger.debug("cannot pass heartbeats to the leader, retrying", { error });
    }
    this.#timer = undefined;
    if (this.#agents.size > 0 || this.#unreportedSinceMs !== undefined) this.#plan();
  }
}
