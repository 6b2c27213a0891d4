import type { Refusal, VersionState } from "./versions.ts";

/** An incident of a trial that waits to see whether the old version has the same trouble. */
export interface Charge {
  readonly version: VersionState;
  readonly cause: Refusal;
  readonly atMs: number;
  /** How long the old version's processes need to show a failure. */
  readonly waitMs: number;
}

/** An old version that has had this many incidents in this time has a habit, which is no news in the new version. */
const HABIT = { count: 3, ms: 600_000 };
/** After an excused incident, the trial's processes may fail to start for this long, because the outage may last. */
const OUTAGE_MS = 60_000;

/** Applies the rule that only what the old version does not do counts against a trial. So an outage of a database undoes no release. */
export class Excuses {
  /** The times of the old version's latest incidents. */
  #incidentsMs: number[] = [];
  #charges: Charge[] = [];
  #lastExcused: Charge | undefined;

  /** The times at which {@link takeDue} has something to decide. */
  get dueTimesMs(): number[] {
    return this.#charges.map(({ atMs, waitMs }) => atMs + waitMs);
  }

  noteOldIncident(nowMs: number): void {
    this.#incidentsMs = [...this.#incidentsMs, nowMs].slice(-HABIT.count);
  }

  #hasHabit(nowMs: number): boolean {
    return this.#incidentsMs.length === HABIT.count && nowMs - this.#incidentsMs[0]! < HABIT.ms;
  }

  /**
   * Takes an incident of a trial. Returns false if nothing can excuse it, so that it counts at once.
   * @param hasPassed - whether its process has ever passed its check.
   * @param hasWitness - whether a process of the old version runs.
   */
  accept(charge: Charge, { hasPassed, hasWitness }: { hasPassed: boolean; hasWitness: boolean }): boolean {
    const { version, atMs } = charge;
    const excused = this.#lastExcused;
    // A failed start shares the fate of the incident that has made the start necessary.
    if (!hasPassed) return this.isCharged(version) || (excused?.version === version && atMs < excused.atMs + OUTAGE_MS);
    const canExcuse = hasWitness || this.#hasHabit(atMs) || this.#isShared(charge);
    if (canExcuse) this.#charges.push(charge);
    return canExcuse;
  }

  isCharged(version: VersionState): boolean {
    return this.#charges.some((charge) => charge.version === version);
  }

  /** Returns the charges whose wait is over, and that nothing excuses. */
  takeDue(nowMs: number, isOldFailing: boolean): Charge[] {
    const due = this.#charges.filter(({ atMs, waitMs }) => nowMs >= atMs + waitMs);
    this.#charges = this.#charges.filter((charge) => !due.includes(charge));
    const excused = isOldFailing || this.#hasHabit(nowMs) ? due : due.filter((charge) => this.#isShared(charge));
    this.#lastExcused = excused.at(-1) ?? this.#lastExcused;
    return due.filter((charge) => !excused.includes(charge));
  }

  /** Whether the old version has had an incident at about the same time. */
  #isShared({ atMs, waitMs }: Charge): boolean {
    return this.#incidentsMs.some((incidentMs) => incidentMs >= atMs - waitMs);
  }
}
