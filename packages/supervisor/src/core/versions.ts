// Decides which version the processes are to run. A version is an environment and a folder.

import type { CanaryRules, ConfigReport, TrialStep, Variables } from "@dister/model";

/** A set of environment variables with which the supervisor is asked to run its processes. */
export interface Proposal {
  /** Identifies this request to run an environment. With a new id, the environment is tried afresh even if it has failed before. */
  readonly id: string;
  /** The name for display, such as `v7`. */
  readonly label: string;
  /** The environment variables, sorted by name. */
  readonly variables: Variables;
  /** Why no process can be started with this environment, for example because one of its lines is malformed. */
  readonly problem?: string | undefined;
  /**
   * The ids of the restarts that users have requested, newest first. A running process must be replaced unless its own list
   * includes the newest id. A newly started process counts as restarted for all ids in the list. Default: none.
   */
  readonly restarts?: readonly string[] | undefined;
  /**
   * The cluster keys that this environment was read from, with their versions. The supervisor does not use them, and only passes
   * them on in its status.
   */
  readonly origins?: readonly Pick<ConfigReport, "key" | "version" | "trial">[] | undefined;
}

/**
 * What the processes are asked to run: `trial`, the new environment that a rollout is trying, if there is one. Otherwise they run
 * `stored`, the environment that is stored in the cluster.
 */
export interface Wanted {
  readonly stored: Proposal;
  readonly trial?: Proposal | undefined;
  /**
   * How far the rollout asks this machine to go with the new version in `trial`. Default: `switch`, so that all processes run it.
   */
  readonly step?: TrialStep | undefined;
  /** Absent if the trial has no canary. */
  readonly canary?: CanaryRules | undefined;
}

/** The version to fall back on, in a form that can be saved as JSON. */
export interface SavedVersion extends Proposal {
  readonly folder: string;
}

/** An environment that the processes were asked to run, with what this machine has learned about it, such as whether it works. */
export interface Version {
  readonly proposal: Proposal;
  readonly isTrial: boolean;
  /**
   * The working directory. It is resolved once, for the first process, so that all processes run the same code even if a link
   * moves.
   */
  folder: string | undefined;
  /** True once the version's code is on this machine. No process starts before that. */
  isFetched: boolean;
  hasPassed: boolean;
  failureCount: number;
  /** Why the supervisor has given up this version. It is cleared when a process of the version passes its check again. */
  refusal: string | undefined;
  /** If this version was given up: the last lines printed by the process or the fetch command that failed. */
  output?: readonly string[] | undefined;
  refusalCount: number;
  /** The version is not used before this time. */
  retryAtMs: number;
}

/** Why a version is given up. */
type Cause = { readonly reason: string } & Pick<Version, "output">;

/** The new version that a rollout is trying, and how far the rollout currently asks this machine to go with it. */
export interface RunningTrial extends Pick<Wanted, "canary"> {
  readonly version: Version;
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
 * 1. the version that a rollout is trying, once the rollout reaches the step `switch`. Its first failure ends it for good;
 * 2. the version that is stored in the cluster. After a failure, it is tried again with a growing delay;
 * 3. the last stored version that passed its check but is not the fallback yet, so that a broken later version does not undo it;
 * 4. the fallback, which is never given up.
 *
 * A version becomes the fallback when it is proven: a rollout has stored it, or it has served for a while. While there is no
 * fallback, the first stored version that passes its check becomes the fallback at once. A version that is still being tried by a
 * rollout never does.
 */
export class Versions {
  readonly #retryMaxMs: number;
  #trial: Version | undefined;
  #step: TrialStep = "switch";
  #canary: CanaryRules | undefined;
  #stored: Version | undefined;
  #unproven: Version | undefined;
  #fallback: Version | undefined;

  constructor({ saved, isExclusive }: { readonly saved?: SavedVersion | undefined; readonly isExclusive: boolean }) {
    this.#retryMaxMs = isExclusive ? RETRY.exclusiveMaxMs : RETRY.maxMs;
    // Replace the saved id, because the cluster may have been restored since, and may now use the same id for something else.
    const proposal = saved && { ...saved, id: "saved" };
    this.#fallback = proposal && {
      ...newVersion(proposal, false),
      folder: proposal.folder,
      isFetched: true,
      hasPassed: true,
    };
  }

  get fallback(): Version | undefined {
    return this.#fallback;
  }

  get trial(): RunningTrial | undefined {
    return this.#trial && { version: this.#trial, step: this.#step, canary: this.#canary };
  }

  /**
   * The wanted versions that were given up after a failure. They can be the version that a rollout is trying, and the version
   * that is stored in the cluster.
   */
  get refused(): Version[] {
    return [this.#trial, this.#stored].filter((version) => version?.refusal !== undefined) as Version[];
  }

  /**
   * The time at which the version stored in the cluster is tried again after a failure. The result of {@link target} may change
   * then, without any other event. The time may be in the past.
   */
  get retryAtMs(): number {
    return this.#stored?.retryAtMs ?? 0;
  }

  update({ stored, trial, step = "switch", canary }: Wanted): void {
    this.#step = step;
    this.#canary = canary;
    const lastTrial = this.#trial;
    if (stored.id !== this.#stored?.proposal.id) {
      const version = this.#versionOf(stored, false);
      this.#stored = version;
      const isCommitted = lastTrial?.hasPassed && lastTrial.refusal === undefined && covers(lastTrial, version);
      if (isCommitted || (this.#fallback && covers(this.#fallback, version))) this.prove(version);
    }
    if (trial?.id !== lastTrial?.proposal.id) this.#trial = trial && this.#versionOf(trial, true);
  }

  /**
   * Returns the version that all processes should run. If no other version is available, it returns the stored version even if
   * that is refused.
   */
  target(nowMs: number): Version | undefined {
    const stored = this.#stored;
    const candidates = [this.#step === "switch" ? this.#trial : undefined, stored, this.#unproven];
    const best = candidates.find((version) => version?.isFetched && version.retryAtMs <= nowMs);
    return best ?? this.#fallback ?? (stored?.isFetched ? stored : undefined);
  }

  /**
   * Returns the wanted versions whose code is not on this machine yet, except those that are waiting for a retry after a failure.
   */
  unfetched(nowMs: number): Version[] {
    const isDue = (version?: Version): version is Version => version?.isFetched === false && version.retryAtMs <= nowMs;
    return [this.#trial, this.#stored].filter(isDue);
  }

  /** Records that a process of this version passes its check. */
  pass(version: Version): void {
    version.hasPassed = true;
    version.refusal = undefined;
    if (version !== this.#stored || version === this.#fallback) return;
    if (this.#fallback === undefined) this.prove(version);
    else this.#unproven = version;
  }

  /**
   * Records that a version works, which makes it the version to return to when a later version fails. Does nothing if the version
   * is outdated, or if a rollout is still trying it.
   */
  prove(version: Version): void {
    if (version !== this.#stored && version !== this.#unproven) return;
    this.#fallback = Object.assign(version, { hasPassed: true, refusal: undefined, retryAtMs: 0 });
    this.#unproven = undefined;
  }

  /** Records that a process of this version has failed. Returns true if the version is given up because of this failure. */
  fail(version: Version, failure: Cause, nowMs: number): boolean {
    const isCandidate = [this.#trial, this.#stored, this.#unproven].includes(version) && version !== this.#fallback;
    if (!isCandidate || version.retryAtMs > nowMs) return false;
    version.failureCount++;
    if (!version.isTrial && version.hasPassed && version.failureCount < FAILURES_MAX) return false;
    this.refuse(version, failure, nowMs);
    return true;
  }

  /**
   * Gives up a version after a failure. A version that a rollout is trying is given up for good. A version that is stored in the
   * cluster is tried again after a growing delay.
   */
  refuse(version: Version, { reason, output }: Cause, nowMs: number): void {
    const delayMs = Math.min(RETRY.firstMs * 2 ** version.refusalCount++, this.#retryMaxMs);
    version.refusal = reason;
    version.output = output;
    version.retryAtMs = version.isTrial ? Number.POSITIVE_INFINITY : nowMs + delayMs;
    if (version === this.#unproven) this.#unproven = undefined;
  }

  /**
   * Creates a `Version` for a requested environment. If a version with the same variables has already passed its check, the new
   * version reuses its working directory. No process therefore restarts when a rollout ends by storing the environment that it
   * has tried.
   */
  #versionOf(proposal: Proposal, isTrial: boolean): Version {
    const known = [this.#trial, this.#stored, this.#unproven, this.#fallback].find(
      (one) => one?.hasPassed && hasVariablesOf(one, proposal) && one.proposal.restarts?.[0] === proposal.restarts?.[0],
    );
    return { ...newVersion(proposal, isTrial), folder: known?.folder };
  }
}

/**
 * Whether a process that was started with the version `running` also satisfies the version `wanted`, so that it need not be
 * replaced.
 */
export function covers(running: Version, wanted: Version): boolean {
  if (running === wanted) return true;
  const [restart] = wanted.proposal.restarts ?? [];
  const hasRestarted = restart === undefined || running.proposal.restarts?.includes(restart) === true;
  const isRunnable = wanted.proposal.problem === undefined;
  return isRunnable && hasRestarted && running.folder === wanted.folder && hasVariablesOf(running, wanted.proposal);
}

function hasVariablesOf({ proposal }: Version, { variables }: Proposal): boolean {
  const [own, other] = [Object.entries(proposal.variables), Object.keys(variables)];
  return own.length === other.length && own.every(([name, value]) => variables[name] === value);
}

function newVersion(proposal: Proposal, isTrial: boolean): Version {
  const { problem: refusal } = proposal;
  const retryAtMs = refusal === undefined ? 0 : Number.POSITIVE_INFINITY;
  return {
    proposal,
    isTrial,
    folder: undefined,
    isFetched: false,
    hasPassed: false,
    failureCount: 0,
    refusal,
    refusalCount: 0,
    retryAtMs,
  };
}
