// Defines seats, the slots in which a supervisor runs its processes, and derives the proxy's route and the reports from them.

import { type ProcessReport, RELEASE_VARIABLE } from "@dister/model";
import type { Child } from "./child.ts";
import type { Route, TrialRoute } from "./traffic.ts";
import type { RunningTrial, Version } from "./versions.ts";

/** One of the `count` slots of a supervisor. It holds one process at a time, plus the processes involved in replacing it. */
export interface Seat extends Pick<ProcessReport, "number"> {
  /** The process that occupies the seat: starting, serving, or failing. Undefined while the seat waits for its next process. */
  current?: Child | undefined;
  /** A process of another version that is starting, and is to replace the process in `current`. */
  successor?: Child | undefined;
  /**
   * During a rollout: a process of the new version that runs beside `current`, until the instance switches all its processes to
   * that version. Only the supervisor's last seat has a canary.
   */
  canary?: Child | undefined;
  /**
   * During a rollout: the first old process that the new version has replaced. It keeps running without ordinary requests, and
   * becomes `current` again if the rollout is undone.
   */
  standby?: Child | undefined;
  /** The number of processes that have failed in a row in this seat. */
  failureCount: number;
  /** No process is started before this time. */
  notBeforeMs: number;
  restarts: number;
  lastEnd?: ProcessReport["lastEnd"];
}

/** Failures in a row that make a crash loop. */
export const CRASH_LOOP_FAILURES = 3;
/** The fraction of the requests that a canary gets. It is lower if the canary would otherwise get more than each old process. */
const CANARY_SHARE = 0.25;

export function isCrashLooping({ failureCount }: Seat): boolean {
  return failureCount >= CRASH_LOOP_FAILURES;
}

/**
 * Returns where the proxy should send requests. It takes the first of these that exists:
 * 1. the processes that pass their check;
 * 2. the processes that answer their check with an error;
 * 3. a process that is about to start, for which the requests are held;
 * 4. the processes that do not answer, which may only be busy.
 * @param target - the version that is started in empty seats.
 */
export function routeOf(seats: readonly Seat[], target: Version | undefined, trial: RunningTrial | undefined): Route {
  const seated = seats.map(({ current }) => current);
  const isUndone = ({ version }: Child): boolean => version.isTrial && version !== target;
  const forwardTo = (isChosen: (child: Child) => boolean): Route | undefined => {
    const wanted = portsOf(seated, (child) => isChosen(child) && !isUndone(child));
    const undone = portsOf(seated, (child) => isChosen(child) && isUndone(child));
    const [ports, overflow] = wanted.length > 0 ? [wanted, undone] : [undone, []];
    if (ports.length === 0) return undefined;
    return { kind: "forward", ports, overflow, trial: trial && trialRoute(seats, trial, ports.length) };
  };
  const isExpected = (seat: Seat): boolean =>
    (seat.current?.state ?? "starting") === "starting" && !isCrashLooping(seat);
  return (
    forwardTo(({ state }) => state === "serving") ??
    forwardTo(({ state, result }) => state === "failing" && result?.outcome === "failed") ??
    (target !== undefined && seats.some(isExpected) ? { kind: "hold" } : undefined) ??
    forwardTo(({ state }) => state === "failing") ?? { kind: "refuse" }
  );
}

function trialRoute(seats: readonly Seat[], trial: RunningTrial, servingCount: number): TrialRoute | undefined {
  if (trial.canary === undefined || trial.version.refusal !== undefined) return undefined;
  const children = seats.flatMap(({ current, canary, standby }) => [current, canary, standby]);
  const newPorts = portsOf(children, ({ state, version }) => state === "serving" && version === trial.version);
  const oldPorts = portsOf(children, ({ state, version }) => state === "serving" && version !== trial.version);
  const share = trial.step === "compare" && newPorts.length > 0 ? Math.min(CANARY_SHARE, 1 / (servingCount + 1)) : 0;
  return { ...trial.canary, id: trial.version.proposal.id, newPorts, oldPorts, share };
}

function portsOf(children: readonly (Child | undefined)[], isChosen: (child: Child) => boolean): number[] {
  return children.flatMap((child) => (child && isChosen(child) && child.process?.port) || []);
}

/**
 * Returns a report for each process. A seat (one of the supervisor's `count` places for a process) also gets a report while it
 * waits for its next process.
 * @param children - all processes, the oldest first.
 */
export function processReports(seats: readonly Seat[], children: readonly Child[]): ProcessReport[] {
  return seats.flatMap(({ number, current, canary, standby, restarts, lastEnd }) => {
    const own = children.filter((child) => child.number === number);
    const reports = own.map(
      ({ state, process, version, startedAtWallMs, result }, at): ProcessReport => ({
        number,
        state,
        role: own[at] === canary ? "canary" : own[at] === standby ? "standby" : undefined,
        pid: process?.pid,
        version: version.proposal.label,
        release: version.proposal.variables[RELEASE_VARIABLE],
        folder: version.folder,
        startedAt: new Date(startedAtWallMs).toISOString(),
        output: state === "failing" ? result?.output : undefined,
        restarts,
        lastEnd,
      }),
    );
    return current === undefined ? [...reports, { number, state: "waiting", restarts, lastEnd }] : reports;
  });
}
