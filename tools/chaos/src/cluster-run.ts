import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Chance } from "./chance.ts";
import { type LogFindings, logViolations, readNodeLogs } from "./check/node-logs.ts";
import { medianViolations } from "./check/progress.ts";
import { Cluster } from "./cluster.ts";
import { NEMESES } from "./nemesis/nemeses.ts";
import type { NetworkKind } from "./network/peer-network.ts";
import { type PhaseResult, runPhase, type Violation } from "./phase-run.ts";
import { type Phase, scheduleOf } from "./schedule.ts";
import type { DiskKind } from "./small-disk.ts";
import type { Rates } from "./workload/workloads.ts";

/** The results of one cluster. */
export interface ClusterResult {
  readonly size: number;
  readonly phases: readonly FinishedPhase[];
  /** Nemeses that are impossible on this machine, with the reason. */
  readonly unavailable: ReadonlyMap<string, string>;
  /** Violations of the complete run. */
  readonly violations: readonly Violation[];
  readonly logErrors: ReadonlyMap<string, number>;
}

/** A phase with results from the logs. */
export interface FinishedPhase extends PhaseResult {
  readonly leaderChanges: number;
}

export interface ClusterRunOptions {
  readonly directory: string;
  readonly size: number;
  readonly diskKind: DiskKind;
  readonly networkKind: NetworkKind;
  readonly seed: number;
  readonly rates?: Rates;
  readonly totalMs: number;
  readonly nemeses: readonly string[];
  /** Copies the data of the nodes even if there is no violation. */
  readonly keep: boolean;
  readonly signal: AbortSignal;
  readonly onPhase: (phase: FinishedPhase, of: number) => void;
}

/** Runs all phases on a new cluster, up to the first violation. */
export async function runCluster(options: ClusterRunOptions): Promise<ClusterResult> {
  const { directory, seed } = options;
  const cluster = await Cluster.start({ ...options, chance: new Chance(seed) });
  try {
    const unavailable = new Map<string, string>();
    for (const name of options.nemeses) {
      const reason = NEMESES.get(name)!.unavailable(cluster);
      if (reason !== undefined) unavailable.set(name, reason);
    }
    const nemeses = options.nemeses.filter((name) => !unavailable.has(name));
    const schedule = scheduleOf({ seed, totalMs: options.totalMs, nemeses });
    const phases = await runPhases(cluster, schedule, options);
    const violations = [...(await lateViolations(phases)), ...exitsAndLogs(cluster, readNodeLogs(cluster.nodes))];
    const stalls = phases.flatMap((phase) => phase.stalls);
    violations.push(...medianViolations(stalls).map((message) => ({ check: "progress", message })));
    const isBad = violations.length > 0 || phases.some((phase) => phase.violations.length > 0);
    if (isBad || options.keep) await keepEvidence(cluster, phases, directory);
    return { size: options.size, phases, unavailable, violations, logErrors: readNodeLogs(cluster.nodes).errors };
  } finally {
    await cluster.close();
  }
}

async function runPhases(
  cluster: Cluster,
  schedule: readonly Phase[],
  { signal, onPhase, rates = {} }: ClusterRunOptions,
): Promise<FinishedPhase[]> {
  const phases: FinishedPhase[] = [];
  let leaders = readNodeLogs(cluster.nodes).leaders.size;
  for (const phase of schedule) {
    if (signal.aborted) break;
    const result = await runPhase(cluster, phase, signal, rates);
    const findings = readNodeLogs(cluster.nodes);
    const finished = { ...result, leaderChanges: findings.leaders.size - leaders };
    leaders = findings.leaders.size;
    phases.push(finished);
    onPhase(finished, schedule.length);
    // Results after a violation prove nothing and would hide the evidence.
    if (result.violations.length > 0 || exitsAndLogs(cluster, findings).length > 0) break;
  }
  return phases;
}

/** Verifies after the last phase that no acknowledged write of an earlier phase is lost. */
async function lateViolations(phases: readonly PhaseResult[]): Promise<Violation[]> {
  const violations: Violation[] = [];
  if (phases.some((phase) => phase.violations.length > 0)) return violations;
  for (const { phase, workloads } of phases) {
    for (const workload of workloads.filter(({ name }) => name === "set" || name === "append")) {
      await workload.settle().catch((error: unknown) => {
        violations.push({ check: workload.name, message: `reads after the last phase failed: ${String(error)}` });
      });
      const found = workload.violations();
      violations.push(
        ...found.map((message) => ({ check: workload.name, message: `in phase ${phase.number}: ${message}` })),
      );
    }
  }
  return violations;
}

function exitsAndLogs(cluster: Cluster, findings: LogFindings): Violation[] {
  return [
    ...cluster.unexpectedExits.map((exit) => ({ check: "unexpected exit", message: JSON.stringify(exit) })),
    ...logViolations(findings).map((message) => ({ check: "node logs", message })),
  ];
}

/** Copies the data of the nodes, whose disks end with the run, and the histories of the last phase. */
async function keepEvidence(cluster: Cluster, phases: readonly PhaseResult[], directory: string): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.end("SIGKILL")));
  for (const node of cluster.nodes) cpSync(node.dataDirectory, join(directory, "data", node.name), { recursive: true });
  for (const { phase, workloads } of phases.slice(-1)) {
    for (const { name, evidence } of workloads) {
      if (evidence === undefined) continue;
      const path = join(directory, `phase${phase.number}.${name}.history.json`);
      writeFileSync(path, evidence.map((item) => JSON.stringify(item)).join("\n"));
    }
  }
}
