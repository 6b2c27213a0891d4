import { BLAME, type Incident } from "./blame.ts";
import { type Child, type ChildParts, detectionMsOf } from "./child.ts";
import { CorrelatedFailures } from "./correlated-failures.ts";
import type { Goal } from "./state.ts";
import type { Refusal, VersionState } from "./version-state.ts";
import type { Versions } from "./versions.ts";

/** Milliseconds of serving after which a stored version becomes the one to fall back on. */
const PROOF_MS = 60_000;

/** Counts what processes do for or against their versions, and tells {@link Versions} the result. */
export class TrackRecord {
  readonly #parts: Pick<ChildParts, "clock" | "log">;
  readonly #versions: Versions;
  readonly #correlated = new CorrelatedFailures();

  constructor(parts: Pick<ChildParts, "clock" | "log">, versions: Versions) {
    this.#parts = parts;
    this.#versions = versions;
  }

  /** The times at which {@link settlePending} has something to decide. */
  get dueTimesMs(): number[] {
    return this.#correlated.dueTimesMs;
  }

  hasPendingFailure(version: VersionState): boolean {
    return this.#correlated.hasPending(version);
  }

  /** Records that a slot has been serving the target for some time. */
  noteServing(target: VersionState, servedMs: number): void {
    this.#versions.pass(target);
    if (servedMs >= PROOF_MS) this.#versions.prove(target);
  }

  /** Proves a target that needs no process for that. */
  noteGoal({ target, count }: Goal): void {
    if (target === undefined || count > 0) return;
    // A version without a command has nothing to prove. One that is only scaled to 0 may be broken, but a rollback must hold.
    if (target.spec.program.command.length > 0 && !target.spec.isRollback) return;
    this.#versions.pass(target);
    this.#versions.prove(target);
  }

  /** Applies the rule of blame to an incident. */
  noteIncident(
    child: Child,
    { kind, reason }: Incident,
    { processes, desired }: { processes: readonly Child[]; desired: Goal },
  ): void {
    const { blames } = BLAME[kind];
    if (blames === "nobody") return;
    const { version, hasPassed } = child;
    const atMs = this.#parts.clock.nowMs();
    const cause = { reason: `a process ${reason}`, output: child.process?.lastLines?.() };
    if (version.isTrial) {
      const failure = { version, cause, atMs, waitMs: detectionMsOf(desired.target) };
      const isDeferred = this.#correlated.defer(failure, { hasPassed, isOldRunning: processes.some(isOld) });
      if (!isDeferred) this.#blame(version, cause, atMs);
    } else {
      this.#correlated.noteOldIncident(atMs);
      this.#versions.noteStoredIncident(version, cause);
      if (blames === "any version") this.#blame(version, cause, atMs);
    }
  }

  /** Counts the pending failures of a trial against it, once it is clear that the old version does not share them. */
  settlePending(processes: readonly Child[], nowMs: number): void {
    const isOldFailing = processes.filter(isOld).some(({ state, isBusy }) => state === "failing" || isBusy);
    for (const { version, cause } of this.#correlated.takeUncorrelated(nowMs, isOldFailing)) {
      this.#blame(version, cause, nowMs);
    }
  }

  #blame(version: VersionState, cause: Refusal, nowMs: number): void {
    const isGivenUp = this.#versions.fail(version, cause, nowMs) && this.#versions.target(nowMs) !== version;
    if (isGivenUp) this.#parts.log(`giving up on ${version.spec.label}${version.isTrial ? "" : " for now"}`);
  }
}

/** Whether a process is in use, and does not run a trial. */
function isOld({ version, isRetired }: Child): boolean {
  return !version.isTrial && !isRetired;
}
