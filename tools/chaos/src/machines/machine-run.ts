import { setTimeout as sleep } from "node:timers/promises";
import { Chance } from "../chance.ts";
import { waitFor } from "../wait-for.ts";
import { type Act, clone, cut, drainAndReboot, hang, newAddress, restart } from "./acts.ts";
import type { Machine } from "./machine.ts";
import { SERVICES } from "./services.ts";
import { Site } from "./site.ts";

interface MachineRun {
  /** `scenario`: each act once, with fixed times. `random`: acts by the seed, for `totalMs`. */
  readonly plan: "scenario" | "random";
  readonly directory: string;
  readonly seed: number;
  readonly totalMs: number;
  readonly signal: AbortSignal;
  readonly onLine: (line: string) => void;
}

/** How long callers are still observed after the catalog is true again. */
const AFTERMATH_MS = 8_000;
const WAY_COUNT = 3;

/** Lets things happen to agents while callers use their instances. Returns the violations. */
export async function runMachines({ plan, directory, seed, totalMs, signal, onLine }: MachineRun): Promise<string[]> {
  const chance = new Chance(seed);
  const site = await Site.open(directory);
  const violations: string[] = [];
  try {
    await site.start();
    await untilAllHaveCalled(site);
    for (const act of plan === "scenario" ? scenario(site) : randomActs(site, chance, totalMs)) {
      if (signal.aborted) break;
      violations.push(...(await perform(act, site, onLine)).map((problem) => `${act.name}: ${problem}`));
    }
    return violations;
  } finally {
    await site.close();
  }
}

function scenario({ agents }: Site): Act[] {
  const [first, second] = agents as [Machine, Machine];
  return [
    ...[cut(agents, "ports", 25_000), cut(agents, "all packets", 25_000)],
    ...[restart(first, "SIGTERM", 0), restart(first, "SIGKILL", 25_000), hang(first, 25_000)],
    ...[drainAndReboot(second), clone(first), newAddress(first, 100)],
  ];
}

function* randomActs({ agents }: Site, chance: Chance, totalMs: number): Generator<Act> {
  const endMs = performance.now() + totalMs;
  for (let count = 0; performance.now() < endMs; count++) {
    const agent = chance.one(agents);
    const ms = chance.integer(1_000, 35_000);
    yield chance.one([
      cut(chance.some(agents, chance.integer(1, 3)), chance.one(["ports", "all packets"] as const), ms),
      restart(agent, chance.one(["SIGTERM", "SIGKILL"] as const), ms),
      hang(agent, ms),
      drainAndReboot(agents[1]!),
      newAddress(agent, 100 + (count % 150)),
      clone(chance.one(agents.slice(0, 2))),
    ]);
  }
}

async function perform(act: Act, site: Site, onLine: MachineRun["onLine"]): Promise<string[]> {
  const problems: string[] = [];
  const note = ({ message }: Error): void => void problems.push(message);
  const startMs = Date.now();
  await act.run(site).catch(note);
  const endMs = Date.now();
  await site.settle().catch(note);
  const settleMs = Date.now() - endMs;
  await sleep(AFTERMATH_MS);
  await untilAllHaveCalled(site).catch(note);
  const requests = site.callers.flatMap((caller) =>
    caller.requests().flatMap((request) => (request.endMs >= startMs ? { ...request, caller } : [])),
  );
  const errors = requests.filter(({ error }) => error !== undefined);
  const failed = errors.filter((one) => one.startMs > endMs || !act.excuses?.(one, one.caller));
  for (const [who, group] of Map.groupBy(failed, ({ way, caller }) => `${way} at ${caller.name}`)) {
    const services = [...new Set(group.map(({ service }) => service))].join(", ");
    const times = `${group[0]!.endMs - startMs} to ${group.at(-1)!.endMs - startMs} ms after ${startMs}`;
    problems.push(`${group.length} requests by ${who} to ${services} failed, ${times}: ${group[0]!.error}`);
  }
  const counts = `${failed.length} of ${requests.length} requests failed, ${errors.length - failed.length} are excused`;
  onLine(`${act.name}: ${counts}; took ${endMs - startMs} ms, and ${settleMs} ms more until all instances passed`);
  return problems;
}

/** Waits for a new request of each caller to each service in each way, so that a caller that is stuck cannot pass. */
async function untilAllHaveCalled({ callers }: Site): Promise<void> {
  const sinceMs = Date.now();
  const hasCalled = (caller: Machine): boolean => {
    const recent = caller.requests().filter(({ startMs }) => startMs >= sinceMs);
    return new Set(recent.map(({ way, service }) => way + service)).size === WAY_COUNT * SERVICES.length;
  };
  const haveAll = () => sleep(1_000).then(() => callers.every(hasCalled));
  if (!(await waitFor(haveAll, 60_000))) throw new Error("a caller has stopped");
}
