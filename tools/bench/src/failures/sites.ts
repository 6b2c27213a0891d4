// Two sites: `a` has two servers, `b` has one, and each has two machines with the service `web`. Measures what callers in `b` get.

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ROOT } from "@dister/build";
import { type Child, until } from "@dister/testing/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { type Lan, type LanMachine, WEB_SERVICE } from "../../../chaos/src/lan.ts";
import { CALLER_SOURCES, Caller, type CallerSource, type Sample } from "./caller.ts";
import { type Plan, POLL_MS, printRow, startConsul } from "./machines.ts";

const QUIET_MS = 5_000;
/** Longer than the time after which a node corrects its answers, and than two rounds of its connections. */
const OUTAGE_MS = 30_000;
const MOVE_MS = 10_000;
const COLUMNS = ["dister DNS", "dister balance", "dister library", "Consul DNS"];

interface Site {
  readonly servers: readonly LanMachine[];
  readonly clients: readonly LanMachine[];
  readonly addresses: readonly string[];
}

interface Scene {
  readonly lan: Lan;
  readonly a: Site;
  readonly b: Site;
  /** The callers in `a` and `b` whose nodes prefer their zones, and one in `b` whose node does not. */
  readonly callers: { readonly a: Caller; readonly b: Caller; readonly plain: Caller };
  readonly programs: Map<LanMachine, Child>;
}

const ROWS: Record<string, (scene: Scene) => Promise<void>> = {
  "all is well": countCrossings,
  "failed zone": failZone,
  "drained zone": drainZone,
  "lost servers": loseServers,
  "lost site": loseSite,
};

export async function measureSites(lan: Lan, { rows }: Pick<Plan, "rows">): Promise<void> {
  const scene = await startSites(lan);
  printRow("Two sites", COLUMNS);
  for (const [name, measure] of Object.entries(ROWS)) {
    if (!rows.test(name)) continue;
    await untilWell(scene);
    console.log(name);
    const callers = Object.values(scene.callers);
    for (const caller of callers) caller.lostCount = 0;
    await measure(scene);
    await Promise.all(callers.map((caller) => caller.sample()));
    printRow("  lost requests of 3 callers", ["", "", String(callers.reduce((sum, one) => sum + one.lostCount, 0))]);
  }
}

async function startSites(lan: Lan): Promise<Scene> {
  const siteOf = (servers: LanMachine[], clients: LanMachine[]): Site => ({
    servers,
    clients,
    addresses: clients.map(({ address }) => address),
  });
  const a = siteOf(lan.servers.slice(0, 2), lan.clients.slice(0, 2));
  const b = siteOf(lan.servers.slice(2), lan.clients.slice(2));
  const programs = new Map<LanMachine, Child>();
  await startPrograms(programs, lan.clients);
  for (const machine of lan.clients) machine.write("services/web.json", WEB_SERVICE);
  const start = (zone: string, { servers, clients }: Site): Promise<Child>[] =>
    [...servers, ...clients].flatMap((machine) => [
      machine.startNode({ Meta: { zone }, PreferZone: machine === clients[0] }),
      startConsul(machine),
    ]);
  await Promise.all([...start("a", a), ...start("b", b)]);
  const callers = {
    a: await Caller.start(a.clients[0]!),
    b: await Caller.start(b.clients[0]!),
    plain: await Caller.start(b.clients[1]!),
  };
  return { lan, a, b, callers, programs };
}

async function untilWell({ lan, callers }: Scene): Promise<void> {
  const isComplete = async (): Promise<boolean> => {
    const { dns, consul } = await callers.plain.sample();
    return dns.length === lan.clients.length && consul.length === lan.clients.length;
  };
  await until(isComplete, "all instances");
  await delay(CONFIG_DEFAULTS.Checks.dampingMs);
  await Promise.all(Object.values(callers).map((caller) => caller.sample()));
}

async function countCrossings({ a, b, callers }: Scene): Promise<void> {
  const [inA, inB] = await Promise.all([callers.a.observe(QUIET_MS), callers.b.observe(QUIET_MS)]);
  const crossing = (samples: Sample[], source: CallerSource, other: Site): boolean[] =>
    samples.flatMap((one) => one[source].map((address) => other.addresses.includes(address)));
  printCells("  addresses of the other site", (source) =>
    shareOf([...crossing(inA, source, b), ...crossing(inB, source, a)]),
  );
}

async function failZone({ a, b, callers, programs }: Scene): Promise<void> {
  await stopPrograms(programs, b.clients);
  printSeconds("  callers have moved, s", await callers.b.secondsUntil(a.addresses, MOVE_MS));
  await startPrograms(programs, b.clients);
  printSeconds("  callers have returned, s", await callers.b.secondsUntil(b.addresses, OUTAGE_MS));
}

/** The programs are killed as soon as the command has ended. */
async function drainZone({ a, b, programs }: Scene): Promise<void> {
  await runCommand(a.servers[0]!, ["node", "drain", "--zone", "b"]);
  await stopPrograms(programs, b.clients);
  await delay(QUIET_MS);
  await startPrograms(programs, b.clients);
  await runCommand(a.servers[0]!, ["node", "resume", "--zone", "b"]);
}

async function loseServers({ lan, callers }: Scene): Promise<void> {
  const heal = lan.cutServersFromClients();
  const samples = await callers.plain.observe(OUTAGE_MS);
  heal();
  const reached = new Set(samples.slice(-samples.length / 4).flatMap(({ library }) => library));
  const fewest = (source: CallerSource): number =>
    source === "library" ? reached.size : Math.min(...samples.map((one) => one[source].length));
  printCells("  live instances that have left", (source) => String(lan.clients.length - fewest(source)));
}

async function loseSite({ lan, a, b, callers, programs }: Scene): Promise<void> {
  const heal = lan.cut([...a.servers, ...a.clients], [...b.servers, ...b.clients]);
  printSeconds("  its addresses have left, s", await callers.plain.secondsUntil(b.addresses, OUTAGE_MS));
  const [victim, survivor] = b.clients as [LanMachine, LanMachine];
  await stopPrograms(programs, [victim]);
  const [ofNeighbor, ofOwn] = await Promise.all(
    [callers.plain, callers.b].map((caller) => caller.secondsUntil([survivor.address], 2 * MOVE_MS)),
  );
  printSeconds("  a later death, s", ofNeighbor!);
  printSeconds("  on the caller's machine, s", ofOwn!);
  await startPrograms(programs, [victim]);
  await delay(MOVE_MS);
  heal();
  printRow("  all nodes agree again, s", ["", (await secondsUntilAgreement(lan)).toFixed(1)]);
}

/** Asks from outside of the machines, so no node prefers its zone. */
async function secondsUntilAgreement({ servers, clients }: Lan): Promise<number> {
  const startMs = performance.now();
  const isRight = async ({ api }: LanMachine): Promise<boolean> => {
    const reply = await fetch(`${api}/api/v1/services/web/balance/many?count=100`);
    const { items = [] } = (await reply.json()) as { items?: unknown[] };
    return items.length === clients.length && !reply.headers.has("x-dister-stale");
  };
  while (performance.now() - startMs < 2 * OUTAGE_MS) {
    const areRight = await Promise.all([...servers, ...clients].map(isRight));
    if (areRight.every(Boolean)) return (performance.now() - startMs) / 1_000;
    await delay(POLL_MS);
  }
  return Infinity;
}

async function startPrograms(programs: Scene["programs"], machines: readonly LanMachine[]): Promise<void> {
  await Promise.all(machines.map(async (machine) => programs.set(machine, await machine.startProgram())));
}

async function stopPrograms(programs: Scene["programs"], machines: readonly LanMachine[]): Promise<void> {
  await Promise.all(machines.map((machine) => programs.get(machine)!.signal("SIGKILL")));
}

async function runCommand(machine: LanMachine, args: readonly string[]): Promise<void> {
  const { code, stderr } = await machine.run([process.execPath, join(ROOT, "apps/cli/dist/dister.cjs"), ...args]).ended;
  if (code !== 0) throw new Error(`dister ${args.join(" ")} has failed: ${stderr}`);
}

function shareOf(all: readonly boolean[]): string {
  return `${all.filter(Boolean).length} of ${all.length}`;
}

function printSeconds(name: string, seconds: Record<CallerSource, number>): void {
  printCells(name, (source) => (seconds[source] === Infinity ? "not seen" : seconds[source].toFixed(1)));
}

function printCells(name: string, cellOf: (source: CallerSource) => string): void {
  printRow(name, CALLER_SOURCES.map(cellOf));
}
