import { monitorEventLoopDelay } from "node:perf_hooks";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import { Chance } from "./chance.ts";
import { nodeDifferences, waitForQuiet } from "./check/equal-nodes.ts";
import type { FreshnessCounts } from "./check/freshness.ts";
import { type Stall, stallViolations } from "./check/progress.ts";
import type { Cluster } from "./cluster.ts";
import { FaultMonitor } from "./fault-monitor.ts";
import { NEMESES } from "./nemesis/nemeses.ts";
import type { NemesisContext } from "./nemesis/nemesis.ts";
import type { Phase } from "./schedule.ts";
import { waitFor } from "./wait-for.ts";
import { Load } from "./workload/load.ts";
import { type Counts, Tally } from "./workload/tally.ts";
import type { Workload } from "./workload/workload.ts";
import { type PhaseWorkloads, type Rates, workloadsOf } from "./workload/workloads.ts";

/** Time under load after the recovery: healed nodes must also serve requests. */
const CALM_MS = 1_500;
/** Time under load before the first fault. */
const LEAD_MS = 500;
/** Additional time for a nemesis that has not acted yet. Those with half-working nodes take turns, for seconds each. */
const FIRST_ACT_MS = 90_000;
const NOTHING_TO_DO_MS = 100;

/** A broken promise, and the check that has found it. */
export interface Violation {
  readonly check: string;
  readonly message: string;
}

/** Results of a phase. */
export interface PhaseResult {
  readonly phase: Phase;
  /** Number of acts by nemesis and kind. */
  readonly acts: ReadonlyMap<string, ReadonlyMap<string, number>>;
  readonly counts: ReadonlyMap<string, Counts>;
  readonly reasons: ReadonlyMap<string, number>;
  /** Longest time without an acknowledged write. */
  readonly outageMs: number;
  /** Time from the end of all faults until every node is ready. */
  readonly recoveryMs: number;
  /** Longest delay of this process. It carries the links and measures times, so all other times may be off by as much. */
  readonly ownDelayMs: number;
  readonly stalls: readonly Stall[];
  readonly freshness: FreshnessCounts;
  readonly violations: readonly Violation[];
  readonly workloads: readonly Workload[];
}

/** Injects faults under load, heals the cluster, reads everything, and checks it. The signal ends the phase early. */
export async function runPhase(
  cluster: Cluster,
  phase: Phase,
  signal: AbortSignal,
  rates: Rates,
): Promise<PhaseResult> {
  const delays = monitorEventLoopDelay({ resolution: 10 });
  delays.enable();
  const chance = new Chance(phase.seed);
  const tally = new Tally();
  const monitor = new FaultMonitor(cluster);
  const { progress } = monitor;
  const prefix = `phase${phase.number}/`;
  const set = workloadsOf({ cluster, chance: chance.fork("workloads"), tally, progress, rates, prefix });
  const violations: Violation[] = [];
  const load = new Load(set.all, tally);
  await sleep(systemClock, LEAD_MS, signal);
  const faults = new FaultInjection(phase, {
    cluster,
    chance,
    progress,
    report: (message) => violations.push({ check: "nemesis", message }),
  });
  await sleep(systemClock, phase.faultsMs, signal);
  faults.isOvertime = true;
  await waitFor(() => faults.hasActed, FIRST_ACT_MS, signal);
  await waitFor(() => !progress.isUndecided, Number.POSITIVE_INFINITY, signal);
  await faults.end();

  cluster.heal();
  const healedMs = performance.now();
  const recovered = await cluster.waitForRecovery();
  const recoveryMs = performance.now() - healedMs;
  if (recovered) await sleep(systemClock, CALM_MS);
  else {
    const message = `not all nodes are ready and intact ${Math.round(recoveryMs)} ms after the end of all faults`;
    violations.push({ check: "recovery", message });
  }
  const stalls = progress.end();
  violations.push(...stallViolations(stalls).map((message) => ({ check: "progress", message })));
  set.append.stop();
  await load.stop();
  monitor.stop();
  const outageMs = tally.longestOutageMs();
  delays.disable();
  const ownDelayMs = delays.max / 1e6;
  // Without a recovery there are no final reads, but the earlier results are checked.
  const hasUnknown = [...tally.counts.values()].some(({ unknown }) => unknown > 0);
  if (recovered && hasUnknown) await waitForQuiet(cluster);
  if (recovered) violations.push(...(await finalReads(cluster, set)));
  for (const workload of set.all) {
    violations.push(...workload.violations().map((message) => ({ check: workload.name, message })));
  }
  const times = { outageMs, recoveryMs, ownDelayMs };
  return {
    phase,
    acts: faults.acts,
    counts: tally.counts,
    reasons: tally.reasons,
    ...times,
    stalls,
    freshness: set.probe.counts(),
    violations,
    workloads: set.all,
  };
}

/** Reads everything from every node, and compares the nodes. */
async function finalReads(cluster: Cluster, { all }: PhaseWorkloads): Promise<Violation[]> {
  const violations: Violation[] = [];
  for (const workload of all) {
    await workload.settle().catch((error: unknown) => {
      violations.push({ check: workload.name, message: `the final reads failed: ${String(error)}` });
    });
  }
  const differences = await nodeDifferences(cluster).catch((error: unknown) => [String(error)]);
  violations.push(...differences.map((message) => ({ check: "equal nodes", message })));
  return violations;
}

/** Runs the nemeses of a phase repeatedly, less often if there are several, so that some requests still succeed. */
class FaultInjection {
  readonly acts = new Map<string, Map<string, number>>();
  /** Only nemeses that have not acted continue: the others can keep all nodes busy. */
  isOvertime = false;
  readonly #ending = new AbortController();
  readonly #loops: readonly Promise<void>[];
  readonly #parts: Omit<NemesisContext, "signal">;

  constructor({ nemeses }: Phase, parts: Omit<NemesisContext, "signal">) {
    this.#parts = parts;
    for (const name of nemeses) this.acts.set(name, new Map());
    this.#loops = nemeses.map((name) => this.#loop(name));
  }

  get hasActed(): boolean {
    return [...this.acts.values()].every((acts) => acts.size > 0);
  }

  async end(): Promise<void> {
    this.#ending.abort();
    await Promise.all(this.#loops);
  }

  async #loop(name: string): Promise<void> {
    const { signal } = this.#ending;
    const chance = this.#parts.chance.fork(name);
    const acts = this.acts.get(name)!;
    while (!signal.aborted && !(this.isOvertime && acts.size > 0)) {
      const what = await NEMESES.get(name)!.act({ ...this.#parts, chance, signal });
      if (what !== undefined) acts.set(what, (acts.get(what) ?? 0) + 1);
      await sleep(
        systemClock,
        what === undefined ? NOTHING_TO_DO_MS : this.acts.size * chance.magnitude(100, 2_000),
        signal,
      );
    }
  }
}
