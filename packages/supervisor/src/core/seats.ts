// The places of the processes of one supervisor, and what follows from them for the proxy and for reports.

import { type ProcessReport, RELEASE_VARIABLE } from "@dister/model";
import type { Child } from "./child.ts";
import type { Route, TrialRoute } from "./traffic.ts";
import type { RunningTrial, Version } from "./versions.ts";

/** The place of one process and of those that follow it. */
export interface Seat extends Pick<ProcessReport, "number"> {
  /** Starting, serving, or failing; undefined while the seat waits for its next process. */
  current?: Child | undefined;
  /** A process of another version that is starting beside `current`. */
  successor?: Child | undefined;
  /** A process of the trial that runs beside `current` until the switch. Only the last seat has one. */
  canary?: Child | undefined;
  /** The old process that the trial has replaced first. It gets no ordinary requests, and takes its seat back at an undo. */
  standby?: Child | undefined;
  /** Processes that have failed in a row. */
  failureCount: number;
  /** No process is started before this time. */
  notBeforeMs: number;
  restarts: number;
  lastEnd?: ProcessReport["lastEnd"];
}

/** Failures in a row that make a crash loop. */
export const CRASH_LOOP_FAILURES = 3;
/** The part of the requests that a canary gets, unless that is more than each old process gets. */
const CANARY_SHARE = 0.25;

export function isCrashLooping({ failureCount }: Seat): boolean {
  return failureCount >= CRASH_LOOP_FAILURES;
}

/**
 * Returns the best place for requests: processes that pass; else those that answer their check with an error; else a process
 * that is about to start; else those that do not answer, which may only be busy.
 * @param target - what empty seats are started with.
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

/** @param children - all processes, the oldest first. */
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
