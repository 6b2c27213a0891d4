// What a fleet costs its servers on an ordinary day: at rest, for a change, and for the questions of an operator.

import { setTimeout as delay } from "node:timers/promises";
import { cpuUsOf, memoryMibOf } from "../systems.ts";
import type { Cluster } from "./cluster.ts";
import type { Fleet } from "./fleet.ts";
import { COMMON_SERVICE, nameOf } from "./plan.ts";

const DRAIN_WAIT_MS = 30_000;
const DRAINS = 3;
const MEMORY_SAMPLES = 20;

export interface Rest {
  /** The leader comes first. The CPU time is in percent of a core, and the memory is the mean of the measurement. */
  readonly servers: readonly { readonly percent: number; readonly mib: number }[];
  readonly totalPercent: number;
  readonly hostsPercent: number;
  readonly idle: { readonly percent: number; readonly mib: number } | undefined;
}

export interface Spread {
  readonly medianMs: number;
  readonly worstMs: number;
}

export interface ChangeCost extends Spread {
  readonly cpuMs: number;
}

export async function measureRest({ servers, fleet }: Cluster, seconds: number): Promise<Rest> {
  const { server: leader } = await servers.leader();
  const processes = [servers.processes[leader]!, ...servers.processes.toSpliced(leader, 1)];
  const { idlePid } = fleet;
  const read = () => [fleet.cpuMs, idlePid ? cpuUsOf(idlePid) / 1_000 : 0, ...processes.map(({ cpuMs }) => cpuMs)];
  const before = read();
  const startMs = performance.now();
  const mibs = processes.map(() => 0);
  for (let sample = 0; sample < MEMORY_SAMPLES; sample++) {
    await delay((seconds * 1_000) / MEMORY_SAMPLES);
    for (const [at, { rssMib }] of processes.entries()) mibs[at]! += rssMib / MEMORY_SAMPLES;
  }
  const elapsedMs = performance.now() - startMs;
  const [hostsPercent, idlePercent, ...percents] = read().map((ms, at) => (100 * (ms - before[at]!)) / elapsedMs);
  return {
    servers: mibs.map((mib, at) => ({ percent: percents[at]!, mib })),
    totalPercent: percents.reduce((sum, percent) => sum + percent),
    hostsPercent: hostsPercent!,
    idle: idlePid === undefined ? undefined : { percent: idlePercent!, mib: memoryMibOf(idlePid, "VmRSS") },
  };
}

/**
 * Spreads changes of a service over some seconds. Returns the time from the start of a write until the last machine has it, and
 * the CPU time of the servers for each change, beyond what they use at rest. That includes what later questions cost.
 */
export async function measureChanges(
  { servers, fleet }: Cluster,
  { service, count, seconds, rest }: { service: string; count: number; seconds: number; rest: Rest },
): Promise<ChangeCost> {
  const usedMs = (): number => servers.processes.reduce((sum, { cpuMs }) => sum + cpuMs, 0);
  const beforeMs = usedMs();
  const startMs = Date.now();
  const times: number[] = [];
  while (times.length < count) {
    times.push(await timeChange(fleet, service));
    await delay(Math.max(0, startMs + (times.length * seconds * 1_000) / count - Date.now()));
  }
  const restMs = ((Date.now() - startMs) * rest.totalPercent) / 100;
  return { ...spreadOf(times), cpuMs: (usedMs() - beforeMs - restMs) / count };
}

/** The time until all machines have acknowledged the drain of an instance of the common service, and how many never did. */
export async function measureDrains({ servers }: Cluster): Promise<Spread & { pendingCount: number }> {
  const route = `PUT /api/v1/services/${COMMON_SERVICE}/instances/${nameOf(0)}/mode?waitMs=${DRAIN_WAIT_MS}&minWaitMs=0`;
  type Drained = { propagation: { pending: readonly string[]; omitted?: number } };
  const times: number[] = [];
  let pendingCount = 0;
  while (times.length < DRAINS) {
    const { ms, result } = await timed(() => servers.call<Drained>(route, { mode: "draining" }));
    times.push(ms);
    pendingCount = Math.max(pendingCount, result.propagation.pending.length + (result.propagation.omitted ?? 0));
    await servers.send(route, { mode: "active" });
  }
  return { ...spreadOf(times), pendingCount };
}

/** Describes the time and the size of what operators and their tools read. */
export async function measureViews({ servers }: Cluster): Promise<string[]> {
  const views = {
    "cluster/status": () => servers.send("GET /api/v1/cluster/status"),
    "dister status": () => servers.statusText(),
    "/metrics": () => servers.send("GET /metrics"),
  };
  const lines: string[] = [];
  for (const [name, read] of Object.entries(views)) {
    const { ms, result } = await timed(read);
    const size = `${(Buffer.byteLength(result) / 1_024).toFixed(1)} KiB, ${result.trimEnd().split("\n").length} lines`;
    lines.push(`${name}: ${ms.toFixed(0)} ms, ${size}`);
  }
  return lines;
}

/**
 * The stand-ins with DNS report when the change arrives. Only then are all machines asked, and those that lack the change are asked
 * until they have it.
 */
async function timeChange(fleet: Fleet, service: string): Promise<number> {
  const change = fleet.nextChange(service);
  await fleet.onHosts((host) => host.call("expect", change));
  const startMs = Date.now();
  await fleet.write(change);
  const writtenMs = Date.now();
  const arrivals = await fleet.onHosts((host) => host.call("arrivals", change));
  const late = await fleet.onHosts((host) => host.call("answered", change));
  return Math.max(writtenMs, ...arrivals, ...late) - startMs;
}

async function timed<T>(run: () => Promise<T>): Promise<{ ms: number; result: T }> {
  const startMs = performance.now();
  const result = await run();
  return { ms: performance.now() - startMs, result };
}

function spreadOf(times: readonly number[]): Spread {
  const sorted = times.toSorted((a, b) => a - b);
  return { medianMs: sorted[sorted.length >> 1]!, worstMs: sorted.at(-1)! };
}
