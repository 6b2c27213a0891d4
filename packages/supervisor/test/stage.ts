// A supervisor with scripted processes and the real router, on a clock that the test moves.

import { ManualClock } from "@dister/testing";
import {
  type DesiredState,
  type Judging,
  type ProcessSpec,
  type Program,
  type Routing,
  Supervisor,
  type Traffic,
} from "../src/index.ts";
import { Router } from "../src/internal.ts";
import { invariantChecker, ScriptedLauncher } from "../src/testing.ts";

export const PROGRAM: Program = {
  command: ["server"],
  cwd: "/srv/current",
  count: 2,
  strategy: "canary",
  port: "free",
  extraPorts: [],
  check: { type: "tcp" },
  checkIntervalMs: 1_000,
  checkTimeoutMs: 5_000,
  startTimeoutMs: 60_000,
  hangTimeoutMs: 30_000,
  drainTimeoutMs: 30_000,
  stopSignal: "SIGTERM",
  stopTimeoutMs: 30_000,
  releases: { fetchTimeoutMs: 600_000, keepCount: 5 },
};

/** The rules for the trial of `v2`. */
export const JUDGING: Judging = {
  id: "v2",
  responseTimeoutMs: 10_000,
  failOn: [],
  expect: [],
  hasPreview: false,
  canCompare: true,
  isPromoted: false,
  hasCookies: true,
  isMarking: true,
  unmarkedPages: "old",
  anomalies: [],
};

/** @param shared - applies to the program of every version. */
export function stage(shared: Partial<Program> = {}, saved?: ProcessSpec) {
  const clock = new ManualClock();
  const launcher = new ScriptedLauncher(clock);
  const router = new Router(clock, { holdMs: 60_000, atDrainLimit: "cut", rng: { next: () => 0.5 } });
  const proven: ProcessSpec[] = [];
  const turns: { readonly over: AbortSignal; readonly grant: () => void }[] = [];
  const logged: string[] = [];
  let route: Routing = { kind: "hold" };
  const traffic: Traffic = {
    route(next) {
      route = next;
      router.route(next);
    },
    drain: (port, limitMs) => router.drain(port, limitMs),
    disconnect: (port) => router.disconnect(port),
    answerCount: (port) => router.answerCount(port),
    checked: (isJudged, hasIncident) => router.checked(isJudged, hasIncident),
    observed: () => router.observed(),
  };
  const supervisor = new Supervisor(
    {
      clock,
      launcher,
      log: (line) => logged.push(line),
      onPass: invariantChecker(),
      onProven: (spec) => proven.push(spec),
      takeTurn: (over) => new Promise((grant) => turns.push({ over, grant })),
      ...(shared.port !== "none" && { traffic }),
    },
    saved,
  );
  const version = (release: string, own: Partial<Program> = {}): ProcessSpec => ({
    id: release,
    label: release,
    program: { ...PROGRAM, ...shared, ...own },
    variables: { RELEASE: release },
  });
  const releasesAt = (ports: readonly number[] = []): string =>
    ports.map((port) => launcher.started[port - 1]!.release).join(" ");
  const pass = (seconds: number) => clock.pass(1_000 * seconds, 50);
  return {
    clock,
    logged,
    supervisor,
    launcher,
    router,
    proven,
    turns,
    version,
    pass,
    route: () => route,
    /** Returns the releases that get ordinary requests, or else what happens to requests. */
    served: (): string => (route.kind === "forward" ? releasesAt(route.ports) : route.kind),
    overflow: (): string => (route.kind === "forward" ? releasesAt(route.overflow) : ""),
    pids: () => launcher.running.map(({ pid }) => pid),
    /** Asks for something, and lets some seconds pass. */
    async want(this: void, wanted: DesiredState, seconds = 10): Promise<void> {
      supervisor.want(wanted);
      await pass(seconds);
    },
  };
}

/** Returns a stage on which the processes of `v1` serve. */
export async function serving(shared: Partial<Program> = {}) {
  const scenario = stage(shared);
  const v1 = scenario.version("v1");
  await scenario.want({ stored: v1 }, 2);
  return { ...scenario, v1 };
}
