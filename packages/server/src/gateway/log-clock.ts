import type { CoreStatus } from "@dister/raft/internal";
import type { Clock, NodeId, StateReader } from "@dister/types";

/** Bounds for how long the leader waits after the last command before it writes the time to the log again, in milliseconds. */
const LOG_AFTER_MS_MIN = 250;
const LOG_AFTER_MS_MAX = 10_000;

export interface LogClockParts {
  readonly self: NodeId;
  readonly raft: Pick<CoreStatus, "leader"> & { status(): Pick<CoreStatus, "term" | "appliedIndex" | "lastIndex"> };
  readonly state: Pick<StateReader, "logTimeMs" | "onCommands" | "onReset">;
  readonly clock: Pick<Clock, "nowMs">;
}

/**
 * Log time, in milliseconds since the cluster was bootstrapped: the time of the newest command that this node has applied, continued
 * by its monotonic clock while there is a leader. It never depends on wall clocks, which can be wrong by years.
 *
 * Between any two commands, log time advances by at most the real time, so a deadline in log time never passes early. A
 * follower's estimate can run ahead of the leader's, for example after the leader has restarted. If that follower became the
 * leader, log time would jump forward. To prevent this, a follower resets its estimate to the time of each command it applies.
 */
export class LogClock {
  readonly #parts: LogClockParts;
  /** The cluster's time, in milliseconds since it was created, at the moment when the local monotonic clock read `#atMs`. */
  #timeMs = 0;
  #atMs: number;
  #isRunning = false;
  /** The last term in which this node was the leader, and the time on the monotonic clock at which that leadership began. */
  #led = { term: 0, sinceMs: 0 };

  constructor(parts: LogClockParts) {
    this.#parts = parts;
    this.#atMs = parts.clock.nowMs();
    parts.state.onCommands(() => this.#applied());
    parts.state.onReset(() => this.#applied());
    this.update();
  }

  nowMs(): number {
    this.update();
    // Log time starts at 1, because 0 means "never".
    return Math.max(1, Math.floor(this.#timeMs));
  }

  /**
   * Returns the milliseconds until the leader should write an empty command just to record the cluster's time in the log. This is
   * needed only while a deadline is pending, because after a restart, time continues from the last command. The interval is short
   * soon after an election, so that time still advances if leaders restart frequently.
   */
  untilLoggingMs(): number {
    const unloggedMs = this.nowMs() - this.#parts.state.logTimeMs();
    const ledMs = this.#atMs - unloggedMs - this.#led.sinceMs;
    return Math.min(Math.max(ledMs / 2, LOG_AFTER_MS_MIN), LOG_AFTER_MS_MAX) - unloggedMs;
  }

  /** Call this after a change of Raft's status. */
  update(): void {
    const { self, raft, state } = this.#parts;
    this.#advance();
    if (raft.leader !== self) return;
    const { term, appliedIndex, lastIndex } = raft.status();
    if (term === this.#led.term) return;
    this.#led = { term, sinceMs: this.#atMs };
    // The last entry is the new leader's own. If others are unapplied, they may come from a leader whose clock was behind, so
    // fall back to the time of the state.
    if (appliedIndex < lastIndex - 1) this.#timeMs = state.logTimeMs();
  }

  #advance(): void {
    const { raft, state, clock } = this.#parts;
    const nowMs = clock.nowMs();
    if (this.#isRunning) this.#timeMs += nowMs - this.#atMs;
    this.#timeMs = Math.max(this.#timeMs, state.logTimeMs());
    this.#atMs = nowMs;
    this.#isRunning = raft.leader !== null;
  }

  #applied(): void {
    const { self, raft, state } = this.#parts;
    this.#advance();
    const isOwnTime = raft.leader === self && raft.status().term === this.#led.term;
    if (!isOwnTime) this.#timeMs = state.logTimeMs();
  }
}
