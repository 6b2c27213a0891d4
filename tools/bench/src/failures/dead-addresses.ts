// Measures for how long callers get the address of a program that can no longer answer.

import { setTimeout as delay } from "node:timers/promises";
import type { LanMachine } from "../../../chaos/src/lan.ts";
import { median } from "../load.ts";
import { boot, type Plan, POLL_MS, printRow, SOURCES, untilStable, type Victim } from "./machines.ts";

/** How long the program goes on serving after SIGTERM. */
const STOP_MS = 1_000;
/** An answer counts as right once it has stayed right for this long. */
const STABLE_MS = 1_000;
const GIVE_UP_MS = 60_000;

/** Each fault returns the time from which the program could not answer. */
const FAULTS: Record<string, (victim: Victim) => Promise<number>> = {
  "crashed program": ({ program }) => program.signal("SIGKILL").then(() => performance.now()),
  // As under systemd, all processes get the signal together, and the network goes down after the last one has ended.
  async shutdown({ machine, program }) {
    const endedMs = program.ended.then(() => performance.now());
    await machine.signalAll("SIGTERM");
    machine.setCable("down");
    return endedMs;
  },
  async "pulled cable"({ machine }) {
    machine.setCable("down");
    return performance.now();
  },
};

export async function measureDeadAddresses(survivor: LanMachine, others: LanMachine[], plan: Plan): Promise<void> {
  const faults = Object.entries(FAULTS).filter(([name]) => plan.rows.test(name));
  if (faults.length === 0) return;
  const sources = Object.values(SOURCES);
  console.log("Seconds for which a dead address is returned, after a fault on two of three machines: median (range)");
  printRow("", Object.keys(SOURCES));
  for (const [name, fault] of faults) {
    const runs: number[][] = [];
    while (runs.length < plan.runs) {
      const victims = await Promise.all(others.map((machine) => boot(machine, { stopMs: STOP_MS })));
      await untilStable(victims);
      const rightMs = Promise.all(sources.map((source) => timeWhenRight(source, survivor.address)));
      const deadMs = Math.min(...(await Promise.all(victims.map(fault))));
      runs.push((await rightMs).map((atMs) => Math.max(0, atMs - deadMs) / 1_000));
    }
    printRow(
      name,
      sources.map((_, at) => summaryOf(runs.map((run) => run[at]!))),
    );
  }
}

/** Returns the time from which a source returns exactly the survivor. */
async function timeWhenRight(source: () => Promise<string[]>, survivor: string): Promise<number> {
  const startMs = performance.now();
  let rightMs: number | undefined;
  while (performance.now() - startMs < GIVE_UP_MS) {
    const isRight = (await source().catch(() => [])).join() === survivor;
    rightMs = isRight ? (rightMs ?? performance.now()) : undefined;
    if (rightMs !== undefined && performance.now() - rightMs >= STABLE_MS) return rightMs;
    await delay(POLL_MS);
  }
  return Number.POSITIVE_INFINITY;
}

function summaryOf(seconds: number[]): string {
  return `${median(seconds).toFixed(1)} (${Math.min(...seconds).toFixed(1)}-${Math.max(...seconds).toFixed(1)})`;
}
