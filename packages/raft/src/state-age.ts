import type { Clock, Timer } from "@dister/types";
import type { Freshness } from "@dister/types/internal";
import type { RaftCore } from "./core/core.ts";
import type { RaftOptions } from "./core/options.ts";

/** The interval between two confirmations of the state, and the age at which the state is stale, both in election timeouts. */
const REFRESH_TIMEOUTS = 0.5;
const STALE_TIMEOUTS = 2;
/** Maximum number of confirmations in progress. It is above 1, so that a lost message does not hold up the next confirmation. */
const REFRESHES_MAX = 4;

interface StateAgeParts {
  readonly clock: Clock;
  readonly options: RaftOptions;
  /** Performs a linearizable read, which confirms that the state is current. */
  readonly barrier: () => Promise<unknown>;
}

/**
 * Tracks the age of this node's applied state. An age of N ms means that the state includes every write that was acknowledged, on
 * any node, more than N ms ago.
 *
 * The age is measured from the start of the last linearizable read that completed on this node. A node without readers makes such
 * reads itself. Only this node's clock is used, so the age includes pauses of this process, delayed messages, entries that are
 * not applied yet, and the time for which a deposed leader has not detected its successor.
 */
export class StateAge {
  /** Age above which the state is stale, in milliseconds: two election timeouts. */
  readonly staleMs: number;
  readonly #parts: StateAgeParts;
  /** When the last completed linearizable read began, on the monotonic clock and on the wall clock. */
  #confirmed = { nowMs: Number.NEGATIVE_INFINITY, wallMs: Number.NEGATIVE_INFINITY };
  #refreshCount = 0;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(parts: StateAgeParts) {
    this.#parts = parts;
    this.staleMs = STALE_TIMEOUTS * parts.options.electionTimeoutMs;
  }

  freshness({ leader, lacksCommitted }: Pick<RaftCore, "leader" | "lacksCommitted">): Freshness {
    const ageMs = this.#ageMs;
    const isOld = ageMs > this.staleMs;
    return { ageMs, isStale: isOld || leader === null, isBehind: isOld && lacksCommitted };
  }

  get #ageMs(): number {
    const { clock } = this.#parts;
    // Use the wall clock too, because the monotonic clock stands still while a machine is suspended. A wrong wall clock can only
    // increase the age.
    return Math.max(clock.nowMs() - this.#confirmed.nowMs, clock.wallMs() - this.#confirmed.wallMs);
  }

  /** Call this at the start of a linearizable read. Call the function that it returns once the read index is applied. */
  beginConfirmation(): () => void {
    const { clock } = this.#parts;
    const start = { nowMs: clock.nowMs(), wallMs: clock.wallMs() };
    return () => {
      if (start.nowMs >= this.#confirmed.nowMs) this.#confirmed = start;
    };
  }

  /**
   * Confirms that this node's applied state is current by making a linearizable read, unless a recent read has done so, and
   * repeats that at intervals. Call it whenever there is a new leader.
   */
  refresh(): void {
    if (this.#isStopped) return;
    const { clock, options } = this.#parts;
    const intervalMs = REFRESH_TIMEOUTS * options.electionTimeoutMs;
    const leftMs = intervalMs - this.#ageMs;
    // Timers can be a little early.
    const isDue = leftMs < options.heartbeatMs / 10;
    this.#timer?.cancel();
    this.#timer = clock.setTimer(isDue ? intervalMs : leftMs, () => this.refresh());
    if (isDue && this.#refreshCount < REFRESHES_MAX) void this.#confirm();
  }

  async #confirm(): Promise<void> {
    this.#refreshCount++;
    // A failed read needs no handling: the age simply keeps growing.
    await this.#parts.barrier().catch(() => undefined);
    this.#refreshCount--;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
