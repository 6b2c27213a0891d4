// Decides which version the processes are to run.

import type { ProcessSpec } from "./program.ts";
import type { Judging } from "./traffic.ts";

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
  /** A version that is only being tried. It is given up for good at its first failure. */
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

/** A spec, with what this machine has learned about it. */
export interface VersionState {
  spec: ProcessSpec;
  isTrial: boolean;
  /**
   * The working directory. It is resolved once, for the first process, so that all processes run the same code even if a link
   * moves.
   */
  directory: string | undefined;
  /** True once the code is on this machine. No process starts before that. */
  isFetched: boolean;
  hasPassed: boolean;
  failureCount: number;
  /** Why the supervisor has given up this version. It is cleared when a process of the version passes its check again. */
  refusal: Refusal | undefined;
  refusalCount: number;
  /** The version is not used before this time. */
  retryAtMs: number;
}

/** Why a version is given up. */
export interface Refusal {
  readonly reason: string;
  /** The last lines printed by the process or the fetch command that failed. */
  readonly output?: readonly string[] | undefined;
}

export interface RunningTrial {
  readonly version: VersionState;
  readonly step: TrialStep;
}

/**
 * The number of failures after which a stored version is given up even though it once passed. One or two failures can have any
 * cause, such as `kill`.
 */
const FAILURES_MAX = 3;
/**
 * The delay until a stored version is tried again. It doubles with each refusal. For an exclusive program it grows much further,
 * because each attempt stops the healthy process.
 */
const RETRY = { firstMs: 15_000, maxMs: 600_000, exclusiveMaxMs: 86_400_000 };

/**
 * Chooses the version that the processes should run. It takes the first of these four whose code is on this machine, and that has
 * not been given up after a failure:
 * 1. the trial, from the step `switch` on. Its first failure ends it for good;
 * 2. the stored version. After a failure, it is tried again with a growing delay;
 * 3. the last stored version that passed its check but is not the fallback yet, so that a broken later version does not undo it;
 * 4. the fallback, which is never given up.
 *
 * A stored version becomes the fallback when it is proven: it has passed as a trial, or it has served for a while. A rollback, and
 * the very first version, are proven as soon as they pass.
 */
export class Versions {
  #trial: VersionState | undefined;
  #step: TrialStep = "switch";
  #former: VersionState | undefined;
  #isFormerStarted = false;
  #stored: VersionState | undefined;
  #unproven: VersionState | undefined;
  #fallback: VersionState | undefined;

  /** @param saved - the fallback of an earlier run. */
  constructor(saved: ProcessSpec | undefined) {
    this.#fallback = saved && { ...newVersionState(saved, false), hasPassed: true };
  }

  get fallback(): VersionState | undefined {
    return this.#fallback;
  }

  get stored(): VersionState | undefined {
    return this.#stored;
  }

  get trial(): RunningTrial | undefined {
    return this.#trial && { version: this.#trial, step: this.#step };
  }

  get former(): VersionState | undefined {
    return this.#former;
  }

  /** The former version, if a process of it is to be started. It gets one attempt for each comparison. */
  get formerToStart(): VersionState | undefined {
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

  update({ stored, trial, step = "switch", former }: DesiredState): void {
    this.#step = step;
    const all = [this.#trial, this.#stored, this.#unproven, this.#fallback, this.#former];
    const known = all.find((one) => hasId(one, stored));
    const isRetried = former?.isStarted === true && !this.#isFormerStarted;
    const earlier = former && all.find((one) => hasId(one, former.spec) && !(isRetried && one!.refusal));
    this.#former = former && (earlier ?? newVersionState(former.spec, false));
    this.#isFormerStarted = former?.isStarted === true;
    const isUsable = known?.refusal === undefined || (known === this.#stored && !known.isTrial);
    if (known !== undefined && isUsable && known.spec.problem === stored.problem) {
      const isProven = known.hasPassed && (known.isTrial || (stored.isRollback && known.refusal === undefined));
      // After a local rollback, the cluster can turn out to have the same version, and not as a rollback.
      const isRollback = stored.isRollback === true || (known === this.#stored && known.spec.isRollback);
      this.#stored = Object.assign(known, { spec: { ...stored, isRollback }, isTrial: false });
      if (isProven) this.prove(known);
    } else this.#stored = newVersionState(stored, false);
    const isSame = trial !== undefined && hasId(this.#trial, trial) && this.#trial!.spec.problem === trial.problem;
    if (!isSame) this.#trial = trial && newVersionState(trial, true);
  }

  /**
   * Returns the version that all processes should run. If no other version is available, it returns the stored version even if
   * that is refused.
   */
  target(nowMs: number): VersionState | undefined {
    const candidates = [this.#step === "switch" ? this.#trial : undefined, this.#stored, this.#unproven];
    const best = candidates.find((version) => version?.isFetched && version.retryAtMs <= nowMs);
    const lastResorts = this.#hasWorkingFallback ? [this.#fallback, this.#stored] : [this.#stored, this.#fallback];
    return best ?? lastResorts.find((version) => version?.isFetched);
  }

  /** Returns the versions whose code is needed and not on this machine yet, except those that wait for a retry. */
  unfetched(nowMs: number): VersionState[] {
    const needed = new Set([this.#trial, this.#stored, this.#fallback, this.formerToStart]);
    return [...needed].filter((one): one is VersionState => one?.isFetched === false && one.retryAtMs <= nowMs);
  }

  /** Records that a process of this version passes its check. */
  pass(version: VersionState): void {
    version.hasPassed = true;
    version.refusal = undefined;
    if (version !== this.#stored) return;
    if (!this.#hasWorkingFallback || version.spec.isRollback) this.prove(version);
    else if (version !== this.#fallback) this.#unproven = version;
  }

  /** Makes a stored version that works the fallback. Does nothing for a trial, or for a version that is no longer wanted. */
  prove(version: VersionState): void {
    if (version !== this.#stored && version !== this.#unproven) return;
    this.#fallback = Object.assign(version, { refusal: undefined, retryAtMs: 0 });
    this.#unproven = undefined;
  }

  /** Records that a process of this version has failed. Returns true if the version is given up because of this failure. */
  fail(version: VersionState, refusal: Refusal, nowMs: number): boolean {
    if (version === this.#former && version !== this.#fallback) version.refusal = refusal;
    const isCandidate = [this.#trial, this.#stored, this.#unproven].includes(version) && version !== this.#fallback;
    if (!isCandidate || version.retryAtMs > nowMs) return false;
    version.failureCount++;
    if (!version.isTrial && version.hasPassed && version.failureCount < FAILURES_MAX) return false;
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
    const stopsHealthyProcess = version.isFetched && version.spec.program.strategy === "recreate";
    const maxMs = stopsHealthyProcess ? RETRY.exclusiveMaxMs : RETRY.maxMs;
    const delayMs = Math.min(RETRY.firstMs * 2 ** version.refusalCount++, maxMs);
    version.refusal = refusal;
    version.retryAtMs = version.isTrial ? Number.POSITIVE_INFINITY : nowMs + delayMs;
    if (version === this.#unproven) this.#unproven = undefined;
  }
}

function hasId(candidate: VersionState | undefined, { id }: ProcessSpec): boolean {
  return candidate?.spec.id === id;
}

function newVersionState(spec: ProcessSpec, isTrial: boolean): VersionState {
  const { problem, directory } = spec;
  return {
    spec,
    isTrial,
    directory,
    isFetched: false,
    hasPassed: false,
    failureCount: 0,
    refusal: problem === undefined ? undefined : { reason: problem },
    refusalCount: 0,
    retryAtMs: problem === undefined ? 0 : Number.POSITIVE_INFINITY,
  };
}
