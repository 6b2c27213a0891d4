// One writer at the leader and at a follower of three nodes: its rate beside etcd's, or what the nodes do for one write.

import { parseArgs } from "node:util";
import { disterLibrary, etcdLibrary } from "./libraries.ts";
import { alternate, keyAt, type Measured, measure, median, medianRatio, tableRow, VALUE } from "./load.ts";
import { requirePrograms } from "./programs.ts";
import { System } from "./systems.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "15" },
    seconds: { type: "string", default: "0.5" },
    // The writes before the first round. V8 has compiled all code of a write only after about 30,000.
    after: { type: "string", default: "2000" },
    // The script of another disterd, which takes the place of etcd.
    against: { type: "string" },
    // Counts timers, promises, copies, and socket writes, which slows the nodes down.
    counts: { type: "boolean", default: false },
  },
});
const ROLES = ["leader", "follower"] as const;
type Role = (typeof ROLES)[number];
const seconds = Number(values.seconds);
/** The further writes before the rounds at a follower, which has not forwarded any until then. */
const FOLLOWER_WRITES = 2_000;

async function portOf({ name, ports }: System, role: Role): Promise<number> {
  for (const port of ports) {
    const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    if (/^\w+_is_leader(\{.*\})? 1$/m.test(metrics) === (role === "leader")) return port;
  }
  throw new Error(`${name} has no ${role}.`);
}

async function writerAt(system: System, role: Role) {
  const port = await portOf(system, role);
  const client = system.name === "etcd" ? etcdLibrary(port) : disterLibrary(port, "websocket");
  const work = { callers: 1, run: (_caller: number, count: number) => client.put(keyAt(count), VALUE) };
  return { round: (): Promise<Measured> => measure(system, work, seconds), close: () => client.close() };
}

async function printRates(systems: readonly System[], role: Role, writesBefore: number): Promise<void> {
  const writers = await Promise.all(systems.map((system) => writerAt(system, role)));
  for (const writer of writers) {
    for (let count = 0; count < writesBefore;) count += (await writer.round()).count;
  }
  const results = await alternate(writers, Number(values.rounds), (writer) => writer.round());
  console.log(tableRow(`at the ${role}`, ["writes/s", "server us", "ratio"]));
  for (const [at, rounds] of results.entries()) {
    const of = (key: keyof Measured): string => median(rounds.map((one) => one[key])).toFixed(0);
    console.log(tableRow(systems[at]!.name, [of("perSecond"), of("cpuUs"), medianRatio(rounds, results[1])]));
  }
  for (const writer of writers) await writer.close();
}

async function printCounts(systems: readonly System[], role: Role): Promise<void> {
  for (const system of systems) {
    const writer = await writerAt(system, role);
    await writer.round();
    await system.askProbes();
    const { count } = await writer.round();
    const byName = Map.groupBy(await system.askProbes<[string, number]>(), ([name]) => name);
    console.log(`${system.name}: all three nodes, for one write at the ${role}`);
    for (const name of [...byName.keys()].sort()) {
      const total = byName.get(name)!.reduce((sum, [, ofNode]) => sum + ofNode, 0);
      console.log(tableRow(`  ${name}`, [(total / count).toFixed(1)]));
    }
    await writer.close();
  }
}

if (values.against === undefined && !values.counts) requirePrograms("etcd");
const systems: System[] = [];
try {
  const options = values.counts ? ({ probe: "count-probe.ts" } as const) : {};
  systems.push(await System.dister("dister", options));
  if (values.against !== undefined) {
    systems.push(await System.dister("other", { ...options, program: [process.execPath, values.against] }));
  } else if (!values.counts) systems.push(await System.etcd());
  for (const role of ROLES) {
    if (values.counts) await printCounts(systems, role);
    else await printRates(systems, role, role === "leader" ? Number(values.after) : FOLLOWER_WRITES);
  }
} finally {
  for (const system of systems) await system.stop();
}
