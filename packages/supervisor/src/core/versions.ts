// Decides which version the processes are to run.

import { countOf, type ProcessSpec } from "./program.ts";
import type { Goal } from "./state.ts";
import type { Judging } from "./traffic.ts";
import { type Refusal, VersionState } from "./version-state.ts";

/**
 * How far a supervisor is to go with a trial. Each step includes the steps before it.
 * - `fetch`: it fetches the code of the release.
 * - `start`: it starts one new process, the canary, beside its old processes.
 * - `compare`: the canary gets a share of the requests.
 * - `switch`: all processes run the new version.
 */
export type TrialStep = "fetch" | "start" | "compare" | "switch";

/** What the processes are asked to run. */
export interface DesiredState {
  readonly stored: ProcessSpec;
  /**
   * During a pause, all processes stop, and none starts. With `hold`, requests wait for as long as the stored version may take to
   * start, and are only then refused.
   */
  readonly pause?: "hold" | "refuse" | undefined;
  /** A version that is only being tried. It is given up for good at its first failure, unless it is also the stored version. */
  readonly trial?: ProcessSpec | undefined;
  /** How far to go with `trial`. Default: `switch`. */
  readonly step?: TrialStep | undefined;
  /** Present while the proxy is to count for the trial, or else for the stored version. Without it, a trial has no canary. */
  readonly judging?: Judging | undefined;
  /**
   * The version before the stored one, while it is needed for older pages or for a comparison. Its processes stay after the trial.
   * If none is left, one is started only if `isStarted` is true.
   */
  readonly former?: { readonly spec: ProcessSpec; readonly isStarted: boolean } | undefined;
  /** The number of processes. Default: the count of the program. */
  readonly count?: number | undefined;
  /**
   * The stored version has failed in an earlier run. The fallback then starts first, because the stored version may hang until
   * its time limit while nothing serves. Only the first call of `want` uses this.
   */
  readonly hasFailedBefore?: boolean | undefined;
}

export interface RunningTrial {
  readonly version: VersionState;
  readonly step: TrialStep;
  /** Why the trial has failed. */
  readonly refusal: Refusal | undefined;
}

/**
 * Chooses the version that the processes should run. It takes the first of these four that is `runnable`:
 * 1. the trial, from the step `switch` on. Its first failure ends it for good;
 * 2. the stored version. After a failure, it is tried again with a growing delay;
 * 3. the last stored version that passed its check but is not the fallback yet, so that a broken later version does not undo it;
 * 4. the fallback, which is never given up.
 *
 * The last two are forgotten when a version of another generation is stored.
 *
 * A stored version becomes the fallback when it is proven: it has passed as a trial, or it has served for a while. A rollback, and
 * the very first version, are proven as soon as they pass.
 */
export class Versions {
  #trial: VersionState | undefined;
  /** The first failure of the trial. A trial that is also the stored version keeps running after it. */
  #trialFailure: Refusal | undefined;
  #step: TrialStep = "switch";
  #former: VersionState | undefined;
  #isFormerStarted = false;
  #stored: VersionState | undefined;
  #unproven: VersionState | undefined;
  #fallback: VersionState | undefined;

  /** @param saved - the fallback of an earlier run. */
  constructor(saved: ProcessSpec | undefined) {
    this.#fallback = saved && new VersionState(saved, "saved");
  }

  get fallback(): VersionState | undefined {
    return this.#fallback;
  }

  get stored(): VersionState | undefined {
    return this.#stored;
  }

  get trial(): RunningTrial | undefined {
    return (
      this.#trial && { version: this.#trial, step: this.#step, refusal: this.#trial.refusal ?? this.#trialFailure }
    );
  }

  /** The former version, if a process of it is to be started. It gets one attempt for each comparison. */
  get #formerToStart(): VersionState | undefined {
    return this.#isFormerStarted && this.#former?.refusal === undefined ? this.#former : undefined;
  }

  /** The times at which versions are tried again. The result of {@link target} may change then, without any other event. */
  get retryTimesMs(): number[] {
    return [this.#stored?.retryAtMs ?? 0, this.#fallback?.retryAtMs ?? 0];
  }

  /** False also if the fallback runs no process, because restarting a broken version is then better than giving it up. */
  get #hasWorkingFallback(): boolean {
    return this.#fallback !== undefined && this.#fallback.spec.program.command.length > 0;
  }

  /** Takes a new desired state. A version whose id is already known keeps what this machine has learned about it. */
  update({ stored, trial, step = "switch", former }: DesiredState): void {
    const known = [this.#trial, this.#stored, this.#unproven, this.#fallback, this.#former].filter(
      (one) => one !== undefined,
    );
    this.#step = step;
    this.#updateFormer(former, known);
    this.#updateStored(
      stored,
      known.find(({ spec }) => spec.id === stored.id),
    );
    this.#updateTrial(trial);
    const { generation } = this.#stored!;
    if (this.#unproven && this.#unproven.generation !== generation) this.#unproven = undefined;
    if (this.#fallback && this.#fallback.generation !== generation) this.#fallback = undefined;
  }

  /** Returns what the processes should run now. */
  goal({ count, judging }: Pick<DesiredState, "count" | "judging">, nowMs: number): Goal {
    const target = this.target(nowMs);
    const needsCanary = judging !== undefined && (this.#step === "start" || this.#step === "compare");
    return {
      target,
      count: target === undefined ? 0 : countOf(target.spec.program, count),
      canary: needsCanary && this.#trial?.phaseAt(nowMs) === "runnable" ? this.#trial : undefined,
      former: this.#former,
      comparison: this.#formerToStart?.isFetched ? this.#former : undefined,
    };
  }

  /**
   * Returns the version that all processes should run. If no other version is available, it returns the stored version even if
   * that is refused.
   */
  target(nowMs: number): VersionState | undefined {
    const candidates = [this.#step === "switch" ? this.#trial : undefined, this.#stored, this.#unproven];
    const best = candidates.find((version) => version?.phaseAt(nowMs) === "runnable");
    const lastResorts = this.#hasWorkingFallback ? [this.#fallback, this.#stored] : [this.#stored, this.#fallback];
    return best ?? lastResorts.find((version) => version?.isFetched);
  }

  /** Returns the versions whose code is needed and not on this machine yet, except those that wait for a retry. */
  unfetched(nowMs: number): VersionState[] {
    const needed = new Set([this.#trial, this.#stored, this.#fallback, this.#formerToStart]);
    return [...needed].filter((one): one is VersionState => one?.phaseAt(nowMs) === "unfetched");
  }

  /** Records that a process of this version passes its check. */
  pass(version: VersionState): void {
    version.markPassed();
    if (version !== this.#stored) return;
    if (!this.#hasWorkingFallback || version.spec.isRollback) this.prove(version);
    else if (version !== this.#fallback) this.#unproven = version;
  }

  /** Makes a stored version that works the fallback. Does nothing for a trial, or for a version that is no longer wanted. */
  prove(version: VersionState): void {
    if (version !== this.#stored && version !== this.#unproven) return;
    version.markProven();
    this.#fallback = version;
    this.#unproven = undefined;
  }

  /** Records an incident of a stored version, which counts against the trial of that version if there is one. */
  noteStoredIncident(version: VersionState, cause: Refusal): void {
    if (version === this.#trial) this.#trialFailure ??= cause;
  }

  /** Records that a process of this version has failed. Returns true if the version is given up because of this failure. */
  fail(version: VersionState, refusal: Refusal, nowMs: number): boolean {
    if (version === this.#fallback) return false;
    if (version === this.#former) version.noteRefusal(refusal);
    const canBeTarget = [this.#trial, this.#stored, this.#unproven].includes(version);
    if (!canBeTarget || !version.countFailure(nowMs)) return false;
    this.refuse(version, refusal, nowMs);
    return true;
  }

  /** Gives up the stored version for a while, unless it is a rollback, or there is nothing else to run. */
  postponeStored(nowMs: number): void {
    const stored = this.#stored!;
    const isNeeded = stored === this.#fallback || stored.spec.isRollback || !this.#hasWorkingFallback;
    if (!isNeeded && stored.refusal === undefined)
      this.refuse(stored, { reason: "it failed before the last restart" }, nowMs);
  }

  /** Gives up a version after a failure: a trial for good, and a stored version until a growing delay has passed. */
  refuse(version: VersionState, refusal: Refusal, nowMs: number): void {
    version.refuse(refusal, nowMs);
    if (version === this.#unproven) this.#unproven = undefined;
  }

  #updateFormer(former: DesiredState["former"], known: readonly VersionState[]): void {
    // A new comparison forgets that the version has failed in an earlier one.
    const isNewComparison = former?.isStarted === true && !this.#isFormerStarted;
    const usable = isNewComparison ? known.filter(({ refusal }) => refusal === undefined) : known;
    const earlier = usable.find(({ spec }) => spec.id === former?.spec.id);
    this.#former = former && (earlier ?? new VersionState(former.spec, "stored"));
    this.#isFormerStarted = former?.isStarted === true;
  }

  #updateStored(spec: ProcessSpec, known: VersionState | undefined): void {
    const wasStored = known === this.#stored;
    // A version that has failed in another role gets a fresh start when it is stored.
    const hasFailedElsewhere = known?.refusal !== undefined && !wasStored;
    if (known === undefined || hasFailedElsewhere || known.spec.problem !== spec.problem) {
      this.#stored = new VersionState(spec, "stored");
      return;
    }
    const isProven = known.hasPassed && (known.isTrial || (spec.isRollback && known.refusal === undefined));
    // After a local rollback, the cluster can turn out to have the same version, and not as a rollback.
    const isRollback = spec.isRollback === true || (wasStored && known.spec.isRollback);
    known.markStored({ ...spec, isRollback });
    this.#stored = known;
    if (isProven) this.prove(known);
  }

  #updateTrial(spec: ProcessSpec | undefined): void {
    const last = this.#trial?.spec;
    const isSame = last?.id === spec?.id && last?.problem === spec?.problem;
    if (isSame) return;
    this.#trial = spec?.id === this.#stored!.spec.id ? this.#stored : spec && new VersionState(spec, "trial");
    this.#trialFailure = undefined;
  }
}
