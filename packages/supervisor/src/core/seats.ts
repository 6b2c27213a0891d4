// The places of the processes of one supervisor, and what follows from them for the proxy and for reports.

import type { ProcessReport } from "@dister/model";
import type { Child } from "./child.ts";
import type { Route } from "./traffic.ts";

/** The place of one process and of those that follow it. */
export interface Seat extends Pick<ProcessReport, "number"> {
  /** Starting, serving, or failing; undefined while the seat waits for its next process. */
  current?: Child | undefined;
  /** A process of another version that is starting beside `current`. */
  successor?: Child | undefined;
  /** Processes that have failed in a row. */
  failureCount: number;
  /** No process is started before this time. */
  notBeforeMs: number;
  restarts: number;
  lastEnd?: ProcessReport["lastEnd"];
}

/** Failures in a row that make a crash loop. */
export const CRASH_LOOP_FAILURES = 3;

export function isCrashLooping({ failureCount }: Seat): boolean {
  return failureCount >= CRASH_LOOP_FAILURES;
}

/**
 * Returns the best place for requests: processes that pass; else those that answer their check with an error; else a process
 * that is about to start; else those that do not answer, which may only be busy.
 * @param isStarting - whether empty seats get new processes.
 */
export function routeOf(seats: readonly Seat[], isStarting: boolean): Route {
  const forwardTo = (isChosen: (child: Child) => boolean): Route | undefined => {
    const ports = seats.flatMap(({ current }) => (current && isChosen(current) && current.process?.port) || []);
    return ports.length > 0 ? { kind: "forward", ports } : undefined;
  };
  const isExpected = (seat: Seat): boolean =>
    (seat.current?.state ?? "starting") === "starting" && !isCrashLooping(seat);
  return (
    forwardTo(({ state }) => state === "serving") ??
    forwardTo(({ state, result }) => state === "failing" && result?.outcome === "failed") ??
    (isStarting && seats.some(isExpected) ? { kind: "hold" } : undefined) ??
    forwardTo(({ state }) => state === "failing") ?? { kind: "refuse" }
  );
}

/** @param children - all processes, the oldest first. */
export function processReports(seats: readonly Seat[], children: readonly Child[]): ProcessReport[] {
  return seats.flatMap(({ number, current, restarts, lastEnd }) => {
    const own = children.filter((child) => child.number === number);
    const reports = own.map(
      ({ state, process, version, startedAtWallMs, result }): ProcessReport => ({
        number,
        state,
        pid: process?.pid,
        version: version.proposal.label,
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
