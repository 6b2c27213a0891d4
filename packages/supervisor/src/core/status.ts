// Derives from the processes what a supervisor tells its owner.

import { RELEASE_VARIABLE } from "@dister/model/environment";
import { type Child, detectionMsOf } from "./child.ts";
import type { Layout } from "./layout.ts";
import type { ProcessReport, StartHint } from "./process-report.ts";
import type { ProcessSpec } from "./program.ts";
import type { Slot } from "./slots.ts";
import { CRASH_LOOP_FAILURES } from "./state.ts";
import type { Refusal, VersionState } from "./version-state.ts";
import type { RunningTrial, TrialStep } from "./versions.ts";

/** The state of all processes at one moment. */
export interface SupervisorStatus {
  readonly processes: readonly ProcessReport[];
  /**
   * True if a process passes its check. For a program that must not run twice, it also stays true during the gap in which a
   * healthy process is replaced. So it does while a process starts again after a planned exit.
   */
  readonly isHealthy: boolean;
  /** Every process that has passed its check is busy, and answers nothing at present. */
  readonly isBusy: boolean;
  /** A process keeps failing soon after each start. */
  readonly isCrashLooping: boolean;
  /** The version that all processes run, or are being replaced with. Undefined while there is nothing to run. */
  readonly target: ProcessSpec | undefined;
  /** The generation of the oldest process, even if that is stopping. */
  readonly generation: number | undefined;
  /** The number of processes that `target` is to have, or the stored version after a pause. */
  readonly count: number;
  /** The number of processes that pass their check with `target`, at most `count`. */
  readonly readyCount: number;
  /** A process of another version than `target`, or beyond `count`, is still in use. A canary and a standby do not count. */
  readonly isChanging: boolean;
  /** The code of a version is being fetched. */
  readonly isFetching: boolean;
  /** Why the stored version was given up for now. It stays during a further attempt, until a process passes. */
  readonly refusal: Refusal | undefined;
  readonly trial: TrialStatus | undefined;
  /** Present while a process that has never passed listens at another address than its own. */
  readonly hint?: StartHint | undefined;
  /** The longest time in milliseconds between a failure of a check and its effect on this status. */
  readonly detectionMs: number;
}

/** The progress of a trial, and what has been observed about it. */
export interface TrialStatus {
  readonly id: string;
  /** The port that reaches only the new version, if the rollout asks for one. */
  readonly previewPort?: number | undefined;
  /** The last step that is complete. Undefined while the code is being fetched. */
  readonly step: TrialStep | undefined;
  /** Why the trial was given up. */
  readonly refusal: string | undefined;
  /** The last lines of the new version, with the values of its variables masked. Present only after a refusal. */
  readonly output: readonly string[] | undefined;
}

/** What the progress of a trial depends on, apart from its processes. */
interface TrialFacts extends RunningTrial {
  readonly needsPreview: boolean;
  readonly previewPort: number | undefined;
  /** One of its processes has failed, and it is still open whether the old version fails too. */
  readonly hasPendingFailure: boolean;
}

/** Returns the part of the status that follows from the processes alone. */
export function statusOf(layout: Layout<Child, Slot>): Omit<SupervisorStatus, "isFetching" | "refusal" | "trial"> {
  const { target, count } = layout.desired;
  const serving = layout.slots.filter((slot) => servedVersion(layout, slot) !== undefined);
  return {
    processes: processReports(layout),
    isHealthy: serving.length > 0 || layout.turn === "taken",
    isBusy: serving.length > 0 && serving.every((slot) => layout.at(slot, "current")?.isBusy),
    isCrashLooping: layout.slots.some(({ crashCount }) => crashCount >= CRASH_LOOP_FAILURES),
    target: target?.spec,
    generation: layout.processes[0]?.version.generation,
    count,
    readyCount: readyCountOf(layout),
    isChanging: layout.isChanging,
    hint: layout.processes.find(({ isRetired, result }) => !isRetired && result?.hint)?.result?.hint,
    detectionMs: detectionMsOf(target),
  };
}

export function trialStatusOf(layout: Layout<Child, Slot>, trial: TrialFacts): TrialStatus {
  const { refusal } = trial;
  const { spec, isFetched } = trial.version;
  const earlierStep = isFetched ? "fetch" : undefined;
  return {
    id: spec.id,
    previewPort: trial.previewPort,
    step: isStepComplete(layout, trial) ? trial.step : earlierStep,
    refusal: refusal?.reason,
    output: refusal?.output,
  };
}

function isStepComplete(layout: Layout<Child, Slot>, trial: TrialFacts): boolean {
  const { target, count } = layout.desired;
  if (trial.hasPendingFailure) return false;
  // Until the preview port has opened, a verification would reach the old version.
  if (trial.needsPreview && count > 0 && trial.previewPort === undefined) return false;
  // A process that is busy, or starts again after a planned exit, is not to blame. But it may also be frozen, so the trial stands
  // still until the process answers.
  const isSilent = ({ isBusy, state, result }: Child): boolean =>
    isBusy || (state === "starting" && result !== undefined);
  if (layout.processes.some((child) => child.version === trial.version && isSilent(child))) return false;
  const hasSwitched = target === trial.version && !layout.isChanging && readyCountOf(layout) === count;
  return hasSwitched || layout.withRole("canary").some(({ state }) => state === "serving");
}

function readyCountOf(layout: Layout<Child, Slot>): number {
  return layout.keptSlots.filter((slot) => servedVersion(layout, slot) === layout.desired.target).length;
}

/** Returns the version with which a slot serves. The pause after a planned exit counts as serving. */
function servedVersion(layout: Layout<Child, Slot>, slot: Slot): VersionState | undefined {
  const current = layout.at(slot, "current");
  if (current?.state === "serving") return current.version;
  return current?.state === "failing" ? undefined : slot.renewal?.version;
}

/** Returns a report for each process, and for each slot that waits for its next process, in the order of their numbers. */
function processReports(layout: Layout<Child, Slot>): ProcessReport[] {
  const running = layout.processes.map((child) => reportOf(child, layout.slots[child.slot - 1]));
  const waiting = layout.slots
    .filter((slot) => layout.at(slot, "current") === undefined)
    .map(({ number, restarts, lastEnd }): ProcessReport => ({ number, state: "waiting", restarts, lastEnd }));
  return [...running, ...waiting].sort((a, b) => a.number - b.number);
}

/** @param slot - undefined if the process has outlasted its slot. */
function reportOf(child: Child, slot: Slot | undefined): ProcessReport {
  const { number, role, state, process, version, startedAtWallMs, result } = child;
  return {
    number,
    state: state === "serving" && child.isBusy ? "busy" : state,
    role: role === "canary" || role === "standby" ? role : undefined,
    pid: process?.pid,
    version: version.spec.label,
    release: version.spec.variables[RELEASE_VARIABLE],
    directory: version.directory,
    startedAt: new Date(startedAtWallMs).toISOString(),
    memoryBytes: child.memoryBytes,
    output: state === "starting" || state === "failing" ? result?.output : undefined,
    restarts: slot?.restarts ?? 0,
    lastEnd: slot?.lastEnd,
  };
}
