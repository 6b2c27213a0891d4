import type { Refusal, VersionState } from "./version-state.ts";

/** A failure of a trial's process. It is *pending* until it is known whether the old version has the same trouble. */
export interface TrialFailure {
  readonly version: VersionState;
  readonly cause: Refusal;
  readonly atMs: number;
  /** How long the old version's processes need to show a failure. */
  readonly waitMs: number;
}

/** An old version that has had this many incidents in this time is unstable, so an incident of the new version is no news. */
const UNSTABLE = { count: 3, ms: 600_000 };
/** After a correlated failure, the trial's processes may fail to start for this long, because the outage may last. */
const OUTAGE_MS = 60_000;

/**
 * A failure of a trial is *correlated* if the old version fails too. Such a failure does not count against the trial, so an outage
 * of a database rolls back no release.
 */
export class CorrelatedFailures {
  /** The times of the old version's latest incidents. */
  #incidentsMs: number[] = [];
  #pending: TrialFailure[] = [];
  #lastCorrelated: TrialFailure | undefined;

  /** The times at which {@link takeUncorrelated} has something to decide. */
  get dueTimesMs(): number[] {
    return this.#pending.map(({ atMs, waitMs }) => atMs + waitMs);
  }

  noteOldIncident(nowMs: number): void {
    this.#incidentsMs = [...this.#incidentsMs, nowMs].slice(-UNSTABLE.count);
  }

  /**
   * Puts off the decision about a failure. Returns false if the failure cannot be correlated, so that it counts at once.
   * @param hasPassed - whether its process has ever passed its check.
   * @param isOldRunning - whether a process of the old version runs.
   */
  defer(failure: TrialFailure, { hasPassed, isOldRunning }: { hasPassed: boolean; isOldRunning: boolean }): boolean {
    const { version, atMs } = failure;
    const last = this.#lastCorrelated;
    // A failed start is treated like the failure that has made the start necessary.
    if (!hasPassed) return this.hasPending(version) || (last?.version === version && atMs < last.atMs + OUTAGE_MS);
    const mayBeCorrelated = isOldRunning || this.#isOldUnstable(atMs) || this.#coincides(failure);
    if (mayBeCorrelated) this.#pending.push(failure);
    return mayBeCorrelated;
  }

  hasPending(version: VersionState): boolean {
    return this.#pending.some((failure) => failure.version === version);
  }

  /** Decides about the failures whose wait is over, and returns those that count against their trial. */
  takeUncorrelated(nowMs: number, isOldFailing: boolean): TrialFailure[] {
    const due = this.#pending.filter(({ atMs, waitMs }) => nowMs >= atMs + waitMs);
    this.#pending = this.#pending.filter((failure) => !due.includes(failure));
    const correlated = due.filter((failure) => isOldFailing || this.#isOldUnstable(nowMs) || this.#coincides(failure));
    this.#lastCorrelated = correlated.at(-1) ?? this.#lastCorrelated;
    return due.filter((failure) => !correlated.includes(failure));
  }

  #isOldUnstable(nowMs: number): boolean {
    return this.#incidentsMs.length === UNSTABLE.count && nowMs - this.#incidentsMs[0]! < UNSTABLE.ms;
  }

  /** Whether the old version has had an incident at about the same time. */
  #coincides({ atMs, waitMs }: TrialFailure): boolean {
    return this.#incidentsMs.some((incidentMs) => incidentMs >= atMs - waitMs);
  }
}
