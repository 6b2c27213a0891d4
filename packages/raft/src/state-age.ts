import type { Clock, Freshness, Timer } from "@dister/types";
import type { RaftCore } from "./core/core.ts";
import type { RaftOptions } from "./core/options.ts";

/** In election timeouts: the interval between two confirmations, and the age at which a state is stale. */
const REFRESH_TIMEOUTS = 0.5;
const STALE_TIMEOUTS = 2;
/** Confirmations in progress. More than one, so that a lost message delays the next one by no more than the interval. */
const REFRESHES_MAX = 4;

interface StateAgeParts {
  readonly clock: Clock;
  readonly options: RaftOptions;
  /** A linearizable read, which confirms the state. */
  readonly barrier: () => Promise<unknown>;
}

/**
 * The age of the applied state: it includes every write that was acknowledged, on any node, more than this time ago.
 *
 * The age runs from the start of the last linearizable read that completed on this node, and a node without readers makes
 * such reads itself. Both ends are on one clock, so the age includes pauses of this process, delayed messages, entries
 * that are not applied yet, and the time for which a deposed leader has not detected its successor.
 */
export class StateAge {
  /** Age above which the state is stale, in milliseconds: two election timeouts. */
  readonly staleMs: number;
  readonly #parts: StateAgeParts;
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
    // The monotonic clock stands still while a machine is suspended. A wrong wall clock can only add to the age.
    return Math.max(clock.nowMs() - this.#confirmed.nowMs, clock.wallMs() - this.#confirmed.wallMs);
  }

  /** Call it at the start of a linearizable read, and its result when the index of the read is applied. */
  beginConfirmation(): () => void {
    const { clock } = this.#parts;
    const start = { nowMs: clock.nowMs(), wallMs: clock.wallMs() };
    return () => {
      if (start.nowMs >= this.#confirmed.nowMs) this.#confirmed = start;
    };
  }

  /** Confirms the state if that is due, and again at intervals. Call it whenever there is a new leader. */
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
    // After a failure, the age grows.
    await this.#parts.barrier().catch(() => undefined);
    this.#refreshCount--;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
