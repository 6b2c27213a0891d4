import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { WatchEvent } from "@dister/types/internal";
import { FleetProgram, type InstanceName } from "./fleet-program.ts";
import { System } from "./systems.ts";

/** Measures three servers with a fleet of programs that register instances under leases, and follow each other's services. */
const { values } = parseArgs({
  options: {
    connections: { type: "string", default: "2000" },
    services: { type: "string", default: "500" },
    "ttl-seconds": { type: "string", default: "30" },
    /** Instances that end one after the other, and again when the leader is killed. */
    samples: { type: "string", default: "200" },
  },
});
const connections = Number(values.connections);
const services = Number(values.services);
const samples = Number(values.samples);
const ttlMs = Number(values["ttl-seconds"]) * 1_000;
/** Instances of a program, and services that it follows. */
const PER_PROGRAM = 5;
const STARTS_AT_ONCE = 50;
const SAMPLE_PAUSE_MS = 20;
const DELIVERY_MS_MAX = 120_000;

const subscriberCounts = new Map<string, number>();
/** Instances that were ended on purpose, until all their subscribers have the event. */
const ending = new Map<string, { missing: number; readonly resolve: (atMs: number) => void }>();
/** Instances whose lease is no longer renewed. Each can have further events, such as the end of its last resort. */
const abandoned = new Set<string>();
const gone = new Set<string>();
let compactedCount = 0;

function onEvent(event: WatchEvent): void {
  if (event.type === "compacted") compactedCount++;
  if (event.type !== "instance" || event.instance !== null) return;
  const end = ending.get(event.id);
  if (end === undefined) gone.add(event.id);
  else if (--end.missing === 0) {
    ending.delete(event.id);
    end.resolve(performance.now());
  }
}

/** Resolves with the time at which the last subscriber has received the end of an instance. */
function delivered({ name, id }: InstanceName): Promise<number> {
  return new Promise((resolve, reject) => {
    ending.set(id, { missing: subscriberCounts.get(name)!, resolve });
    setTimeout(() => reject(new Error(`subscribers have missed the end of ${id}`)), ttlMs + DELIVERY_MS_MAX).unref();
  });
}

function newProgram(number: number): FleetProgram {
  const positions = Array.from({ length: PER_PROGRAM }, (_, at) => number * PER_PROGRAM + at);
  const followed = positions.map((position) => `s${(position + (services >> 1)) % services}`);
  for (const name of followed) subscriberCounts.set(name, (subscriberCounts.get(name) ?? 0) + 1);
  const instances = positions.map((position) => ({ name: `s${position % services}`, id: `i${position}` }));
  // The programs of a node move to both others.
  const step = 1 + (Math.floor(number / 3) % 2);
  const ports = system.ports.map((_, at) => system.ports[(number + at * step) % 3]!);
  return new FleetProgram({ ports, ttlMs, instances, followed, onEvent });
}

async function leadership(node: number): Promise<{ term: number; leader: number }> {
  const reply = await fetch(`http://127.0.0.1:${system.ports[node]}/api/v1/cluster/status`);
  const { raft, leadership } = (await reply.json()) as { raft: { term: number }; leadership: { name: string } | null };
  return { term: raft.term, leader: Number(leadership?.name.replace("node", "")) };
}

/** Prints the times that a measurement returns, and its CPU time: other processes of the machine change that much less. */
async function printTimes(what: string, measure: () => Promise<number[]>, nodes = [0, 1, 2]): Promise<void> {
  const serversMs = (): number => nodes.reduce((sum, node) => sum + system.cpuUs(node), 0) / 1_000;
  const beforeMs = serversMs();
  const ownBefore = process.cpuUsage();
  const sorted = (await measure()).sort((a, b) => a - b);
  const own = process.cpuUsage(ownBefore);
  const at = (share: number): string => sorted[Math.ceil(share * sorted.length) - 1]!.toFixed(0);
  const cpu = `servers ${serversMs() - beforeMs} ms, load ${((own.user + own.system) / 1_000).toFixed(0)} ms`;
  console.log(`${what}: p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, at most ${at(1)} ms; CPU time of ${cpu}`);
}

async function measureRest(): Promise<void> {
  // The first renewal of each lease, and the compiler.
  await delay(ttlMs / 2);
  const seconds = (2 * ttlMs) / 3_000;
  const beforeUs = system.ports.map((_, node) => system.cpuUs(node));
  await delay(seconds * 1_000);
  const percents = beforeUs.map((us, node) => (system.cpuUs(node) - us) / seconds / 10_000);
  const { leader } = await leadership(0);
  for (const [node, percent] of percents.entries()) {
    const role = node === leader ? "leader" : "follower";
    console.log(`at rest, ${role}: ${percent.toFixed(1)} % of a core, ${system.rssMib(node).toFixed(0)} MiB`);
  }
}

/** Removes an instance of a program, and returns the time at which its last subscriber has that. */
async function removeOne(program: FleetProgram): Promise<number> {
  const instance = program.instances[0]!;
  const [atMs] = await Promise.all([delivered(instance), program.remove(instance)]);
  return atMs;
}

async function endOneByOne(programs: readonly FleetProgram[]): Promise<number[]> {
  const timesMs: number[] = [];
  for (const program of programs) {
    const startMs = performance.now();
    timesMs.push((await removeOne(program)) - startMs);
    await program.register(program.instances.slice(0, 1));
    await delay(SAMPLE_PAUSE_MS);
  }
  return timesMs;
}

/** The deadlines are counted from the start of the last renewals, which is a little too early. */
async function measureExpiry(programs: readonly FleetProgram[]): Promise<void> {
  const deadlineMs = performance.now() + ttlMs;
  const instances = programs.flatMap((program) => program.instances);
  for (const { id } of instances) abandoned.add(id);
  const ends = instances.map(delivered);
  await Promise.all(programs.map((program) => program.abandonLease()));
  await delay(deadlineMs - performance.now());
  await printTimes(`${ends.length} instances expire`, async () =>
    (await Promise.all(ends)).map((atMs) => atMs - deadlineMs),
  );
}

async function measureKill(programs: readonly FleetProgram[], leader: number): Promise<void> {
  const kill = async (): Promise<number[]> => {
    const startMs = performance.now();
    await system.end(leader, "SIGKILL");
    return (await Promise.all(programs.map(removeOne))).map((atMs) => atMs - startMs);
  };
  await printTimes(`${programs.length} instances end as the leader is killed`, kill, [
    (leader + 1) % 3,
    (leader + 2) % 3,
  ]);
  // Every lease that the new leader has not renewed ends in this time.
  await delay(ttlMs * 1.2);
}

const system = await System.dister("dister");
const fleet: FleetProgram[] = [];
try {
  const first = await leadership(0);
  while (fleet.length < connections) {
    const numbers = Array.from(
      { length: Math.min(STARTS_AT_ONCE, connections - fleet.length) },
      (_, at) => fleet.length + at,
    );
    fleet.push(...numbers.map(newProgram));
    await Promise.all(numbers.map((number) => fleet[number]!.start(Math.random())));
  }
  console.log(`${connections * PER_PROGRAM} instances in ${services} services, ${connections} connections`);
  await measureRest();
  await printTimes("one instance ends", () => endOneByOne(fleet.slice(0, samples)));
  await measureExpiry(fleet.slice(-Math.ceil(connections / 10)));
  const before = await leadership(0);
  await measureKill(fleet.slice(0, samples), before.leader);
  const after = await leadership((before.leader + 1) % 3);
  console.log(`elections: ${before.term - first.term} before the kill, ${after.term - before.term} after it`);
  console.log(`live instances lost: ${gone.difference(abandoned).size}; watches that started again: ${compactedCount}`);
} finally {
  for (const program of fleet) program.close();
  await system.stop();
}
