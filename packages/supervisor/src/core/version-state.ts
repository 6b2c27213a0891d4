import type { ProcessSpec } from "./program.ts";

/**
 * Whether a machine can use a version.
 * - `unfetched`: its code is not on this machine yet. No process starts before that.
 * - `runnable`: its processes can start.
 * - `backoff`: its fetch or its processes have failed. After a delay, it returns to the phase in which it has failed.
 * - `abandoned`: it is never tried again, because it is a trial that has failed, or its spec has a problem.
 */
export type VersionPhase = "unfetched" | "runnable" | "backoff" | "abandoned";

/** Why a version is given up. */
export interface Refusal {
  readonly reason: string;
  /** The last lines printed by the process or the fetch command that failed. */
  readonly output?: readonly string[] | undefined;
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

/** A spec, with what this machine has learned about it. Only its methods and the passing of time change its {@link VersionPhase}. */
export class VersionState {
  spec: ProcessSpec;
  /**
   * The working directory. It is resolved once, for the first process, so that all processes run the same code even if a link
   * moves.
   */
  directory: string | undefined;
  #isTrial: boolean;
  #hasPassed: boolean;
  /** The phase in which the version is whenever it is not given up. */
  #progress: "unfetched" | "runnable" = "unfetched";
  #refusal: Refusal | undefined;
  #retryAtMs = 0;
  #failureCount = 0;
  #refusalCount = 0;

  /** @param origin - a `saved` version has passed its check in an earlier run. */
  constructor(spec: ProcessSpec, origin: "trial" | "stored" | "saved") {
    this.spec = spec;
    this.directory = spec.directory;
    this.#isTrial = origin === "trial";
    this.#hasPassed = origin === "saved";
    if (spec.problem !== undefined) this.#abandon({ reason: spec.problem });
  }

  phaseAt(nowMs: number): VersionPhase {
    if (nowMs >= this.#retryAtMs) return this.#progress;
    return Number.isFinite(this.#retryAtMs) ? "backoff" : "abandoned";
  }

  /** True from its arrival as a trial until it is stored. A trial that was withdrawn stays one. */
  get isTrial(): boolean {
    return this.#isTrial;
  }

  /** Whether its program must not run twice. */
  get isExclusive(): boolean {
    return this.spec.program.maxSurge === 0;
  }

  get generation(): number {
    return this.spec.generation ?? 0;
  }

  /** Whether its code is on this machine, even if the version is given up. */
  get isFetched(): boolean {
    return this.#progress === "runnable";
  }

  /** Whether one of its processes has ever passed its check while the version was the target. */
  get hasPassed(): boolean {
    return this.#hasPassed;
  }

  /** Why the version was last given up. It stays during a further attempt, until a process passes its check. */
  get refusal(): Refusal | undefined {
    return this.#refusal;
  }

  /** The end of its backoff. */
  get retryAtMs(): number {
    return this.#retryAtMs;
  }

  /** @param spec - has the same id, but can have another label, or be a rollback. */
  markStored(spec: ProcessSpec): void {
    this.spec = spec;
    this.#isTrial = false;
  }

  markFetched(): void {
    this.#progress = "runnable";
  }

  markPassed(): void {
    this.#hasPassed = true;
    this.#refusal = undefined;
  }

  /** Ends a backoff at once. */
  markProven(): void {
    this.#refusal = undefined;
    this.#retryAtMs = 0;
  }

  /** Counts the failure of a process, unless the version is already given up. Returns true if it must be given up now. */
  countFailure(nowMs: number): boolean {
    if (nowMs < this.#retryAtMs) return false;
    this.#failureCount++;
    return this.#isTrial || !this.#hasPassed || this.#failureCount >= FAILURES_MAX;
  }

  /** Records the reason of a failure, and leaves the phase as it is. */
  noteRefusal(refusal: Refusal): void {
    this.#refusal = refusal;
  }

  /** Gives up the version: a trial for good, and any other version until a growing delay has passed. */
  refuse(refusal: Refusal, nowMs: number): void {
    if (this.#isTrial) return this.#abandon(refusal);
    const stopsHealthyProcess = this.isFetched && this.isExclusive;
    const maxMs = stopsHealthyProcess ? RETRY.exclusiveMaxMs : RETRY.maxMs;
    this.#refusal = refusal;
    this.#retryAtMs = nowMs + Math.min(RETRY.firstMs * 2 ** this.#refusalCount++, maxMs);
  }

  #abandon(refusal: Refusal): void {
    this.#refusal = refusal;
    this.#retryAtMs = Number.POSITIVE_INFINITY;
  }
}
