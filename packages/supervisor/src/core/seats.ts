// Defines seats, the slots in which a supervisor runs its processes, and derives the proxy's route and the reports from them.

import { RELEASE_VARIABLE } from "@dister/model";
import type { Child } from "./child.ts";
import type { ProcessReport } from "./process-report.ts";
import type { Judging, Pair, Routing } from "./traffic.ts";
import type { RunningTrial, VersionState } from "./versions.ts";

/** One of the `count` slots of a supervisor. It holds one process at a time, plus the processes involved in replacing it. */
export interface Seat extends Pick<ProcessReport, "number"> {
  /** The process that occupies the seat: starting, serving, or failing. Undefined while the seat waits for its next process. */
  current?: Child | undefined;
  /** A process of another version that is starting, and is to replace the process in `current`. */
  successor?: Child | undefined;
  /**
   * During a rollout: a process of the new version that runs beside `current`, until the instance switches all its processes to
   * that version.
   */
  canary?: Child | undefined;
  /**
   * A process of the version before `current`. It answers the pages that it has served, takes part in comparisons, and becomes
   * `current` again if the new version is undone. A worker keeps taking jobs.
   */
  standby?: Child | undefined;
  /** The number of processes that have crashed in a row in this seat, each before it had served for a while. */
  failureCount: number;
  /** The number of processes in a row that have never worked. Only these delay the next start. */
  failedStartCount: number;
  /** Set after a planned exit, until a process fails or another version comes. The seat has served without a fault since then. */
  renewal?: Pick<Child, "version" | "servingSinceMs"> | undefined;
  /** No process is started before this time. */
  notBeforeMs: number;
  restarts: number;
  lastEnd?: ProcessReport["lastEnd"];
}

/** Failures in a row that make a crash loop. */
export const CRASH_LOOP_FAILURES = 3;
/** The fraction of the requests that a canary gets. It is lower if the canary would otherwise get more than each old process. */
const CANARY_SHARE = 0.25;

export function newSeat(number: number): Seat {
  return { number, failureCount: 0, failedStartCount: 0, notBeforeMs: 0, restarts: 0 };
}

export function isCrashLooping({ failureCount }: Seat): boolean {
  return failureCount >= CRASH_LOOP_FAILURES;
}

/** Whether a seat waits for a process that will probably work. */
export function isExpecting({ current, failedStartCount }: Seat): boolean {
  return (current?.state ?? "starting") === "starting" && failedStartCount < CRASH_LOOP_FAILURES;
}

/** Returns the version with which a seat serves. The pause after a planned exit counts as serving. */
export function servedVersion({ current, renewal }: Seat): VersionState | undefined {
  if (current?.state === "serving") return current.version;
  return current?.state === "failing" ? undefined : renewal?.version;
}

/**
 * Returns where the proxy should send requests. It takes the first of these that exists:
 * 1. the processes that pass their check, and among them the busy ones only if there is no other;
 * 2. the processes that answer their check with an error;
 * 3. a process that is about to start, for which the requests are held;
 * 4. the processes that have stopped answering their check.
 * @param target - the version that is started in empty seats.
 */
export function routingOf(seats: readonly Seat[], target: VersionState | undefined): Routing {
  // While the first seat starts its process without a spare place, the standbys help out.
  const isShort = (seats[0]?.current?.state ?? "starting") === "starting";
  const seated = seats.flatMap(({ current, standby }) => (isShort && target?.isTrial ? [current, standby] : [current]));
  const isUndone = ({ version }: Child): boolean =>
    version !== target && (version.isTrial || target?.spec.isRollback === true);
  const forwardTo = (isChosen: (child: Child) => boolean): Routing | undefined => {
    const wanted = portsOf(seated, (child) => isChosen(child) && !isUndone(child));
    const undone = portsOf(seated, (child) => isChosen(child) && isUndone(child));
    const group = wanted.length > 0 ? wanted : undone;
    const free = portsOf(seated, ({ isBusy }) => !isBusy).filter((port) => group.includes(port));
    const ports = free.length > 0 ? free : group;
    if (ports.length === 0) return undefined;
    const overflow = group === wanted ? undone : [];
    return { kind: "forward", ports, overflow, isUndone: group === undone };
  };
  return (
    forwardTo(({ state }) => state === "serving") ??
    forwardTo(({ state, result }) => state === "failing" && result?.outcome === "failed") ??
    (target !== undefined && seats.some(isExpecting)
      ? { kind: "hold", limitMs: target.spec.program.startTimeoutMs }
      : undefined) ??
    forwardTo(({ state }) => state === "failing") ?? { kind: "refuse" }
  );
}

/**
 * Returns the processes of the version that is being judged, and of the version before it. Undefined once a trial is given up.
 * @param all - all processes, also those that have left their seats and still answer their last requests.
 */
export function pairOf(
  seats: readonly Seat[],
  all: readonly Child[],
  judging: Judging,
  trial: RunningTrial | undefined,
): Pair | undefined {
  if (trial?.version.refusal !== undefined) return undefined;
  const children = seats.flatMap(({ current, canary, standby }) => [current, canary, standby]);
  const isNew = ({ version }: Child): boolean => version.spec.id === judging.id;
  const newPorts = portsOf(children, (child) => child.state === "serving" && isNew(child));
  const oldPorts = portsOf(children, (child) => child.state === "serving" && !isNew(child));
  const step = trial?.step ?? "switch";
  const share = step === "switch" ? 1 : step === "compare" ? Math.min(CANARY_SHARE, 1 / (oldPorts.length + 1)) : 0;
  return { ...judging, newPorts, oldPorts, judgedPorts: portsOf(all, isNew), share };
}

function portsOf(children: readonly (Child | undefined)[], isChosen: (child: Child) => boolean): number[] {
  return children.flatMap((child) => (child && isChosen(child) && child.process?.port) || []);
}

/**
 * Returns a report for each process, and for each seat that waits for its next process, in the order of their numbers.
 * @param children - all processes, the oldest first. After the count was lowered, some of them have no seat.
 */
export function processReports(seats: readonly Seat[], children: readonly Child[]): ProcessReport[] {
  const running = children.map((child): ProcessReport => {
    const { number, state, process, version, startedAtWallMs, result } = child;
    const seat = seats.find((one) => one.standby === child) ?? seats.find((one) => one.number === number);
    return {
      number,
      state: state === "serving" && child.isBusy ? "busy" : state,
      role: (["canary", "standby"] as const).find((role) => seat?.[role] === child),
      pid: process?.pid,
      version: version.spec.label,
      release: version.spec.variables[RELEASE_VARIABLE],
      directory: version.directory,
      startedAt: new Date(startedAtWallMs).toISOString(),
      memoryBytes: child.memoryBytes,
      output: state === "failing" ? result?.output : undefined,
      restarts: seat?.restarts ?? 0,
      lastEnd: seat?.lastEnd,
    };
  });
  const waiting = seats
    .filter(({ current }) => current === undefined)
    .map(({ number, restarts, lastEnd }): ProcessReport => ({ number, state: "waiting", restarts, lastEnd }));
  return [...running, ...waiting].sort((a, b) => a.number - b.number);
}
