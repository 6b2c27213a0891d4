import { resolve } from "node:path";
import { parseArgs } from "node:util";
import type * as ClientModule from "@dister/client";
import { CELLS, KEYS, type Subject } from "./cells.ts";
import { checkOut } from "./checkout.ts";
import { consulLibrary, disterLibrary, etcdLibrary, type Library } from "./libraries.ts";
import { alternate, fill, type Measured, measure, median, medianRatio, tableRow } from "./load.ts";
import { requirePrograms } from "./programs.ts";
import { System } from "./systems.ts";

/** Measures what an application gets: each system through the client that its users install. */
const DEFAULT_CELLS = "put:1,put:64,get:64,cas:16,lock:1,lock:8,watch:300,watch-apart:300";
const USAGE = `pnpm bench clients [--systems dister,dister-http,etcd,consul] [--rounds 5] [--seconds 2]
                   [--cells ${DEFAULT_CELLS}] [--against COMMIT]`;

const { values } = parseArgs({
  options: {
    systems: { type: "string", default: "dister,etcd,consul" },
    cells: { type: "string", default: DEFAULT_CELLS },
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "2" },
    // The nodes and the client of this commit join as the system `other`.
    against: { type: "string" },
    help: { type: "boolean", default: false },
  },
});
const seconds = Number(values.seconds);

const SYSTEMS: Record<string, { start(): Promise<System>; library(port: number): Library }> = {
  dister: { start: () => System.dister("dister"), library: (port) => disterLibrary(port, "websocket") },
  "dister-http": { start: () => System.dister("dister-http"), library: (port) => disterLibrary(port, "http") },
  etcd: { start: () => System.etcd(), library: etcdLibrary },
  consul: { start: () => System.consul(async (port) => consulLibrary(port)), library: consulLibrary },
};

const names = values.systems.split(",");
if (!values.help) requirePrograms(...names.filter((name) => ["etcd", "consul"].includes(name)));
using checkout = values.against === undefined || values.help ? undefined : checkOut(values.against);
if (checkout !== undefined) {
  const { root } = checkout;
  const { connect } = (await import(resolve(root, "packages/client/src/index.ts"))) as typeof ClientModule;
  SYSTEMS["other"] = {
    start: () => System.dister("other", { root }),
    library: (port) => disterLibrary(port, "websocket", connect),
  };
  names.push("other");
}
/** The system whose rates divide all rates. */
const BASE = values.against === undefined ? "etcd" : "other";

interface Contender extends Subject {
  readonly system: System;
}

interface Result extends Measured {
  /** Log entries per operation; only for dister. */
  readonly entries: number | undefined;
}

function lookUp<T>(table: Readonly<Record<string, T>>, name: string): T {
  if (!Object.hasOwn(table, name)) throw new Error(`expected one of ${Object.keys(table).join(", ")}, got '${name}'`);
  return table[name]!;
}

function contenderOf(system: System): Contender {
  const connect = (node: number): Library => lookUp(SYSTEMS, system.name).library(system.ports[node]!);
  return { system, connect, clients: system.ports.map((_, node) => connect(node)) };
}

async function lastIndex(system: System): Promise<number | undefined> {
  if (!system.name.startsWith("dister")) return undefined;
  await system.call("/api/v1/values/ready");
  return (JSON.parse(await system.call("/api/v1/cluster/status")) as { raft: { commitIndex: number } }).raft
    .commitIndex;
}

async function run(contender: Contender, cell: string, runSeconds: number): Promise<Result> {
  const { system } = contender;
  const [kind = "", size = "1"] = cell.split(":");
  const work = await lookUp(CELLS, kind)(contender, Number(size));
  await measure(system, work, runSeconds / 5);
  const before = await lastIndex(system);
  const measured = await measure(system, work, runSeconds);
  const after = await lastIndex(system);
  await work.end?.();
  return { ...measured, entries: after === undefined ? undefined : (after - before!) / measured.count };
}

/** Prints the medians of a cell. */
async function compare(contenders: readonly Contender[], cell: string): Promise<void> {
  // Node.js compiles the code of a cell during its first seconds.
  for (const contender of contenders) await run(contender, cell, seconds);
  const results = await alternate(contenders, Number(values.rounds), (contender) => run(contender, cell, seconds));
  const ofBase = results[names.indexOf(BASE)];
  for (const [at, rounds] of results.entries()) {
    const of = (key: keyof Result, digits = 0): string =>
      rounds[0]![key] === undefined ? "" : median(rounds.map((one) => one[key]!)).toFixed(digits);
    const cells = [of("perSecond"), of("p50", 2), of("p99", 1), of("cpuUs"), of("clientCpuUs"), of("entries", 2)];
    console.log(tableRow(`${cell}, ${contenders[at]!.system.name}`, [...cells, medianRatio(rounds, ofBase)]));
  }
}

async function main(): Promise<void> {
  if (values.help) return console.log(USAGE);
  const systems: System[] = [];
  let contenders: Contender[] = [];
  // An error in the background of a library ends this process without the `finally`.
  process.on("exit", () => {
    for (const system of systems) void system.stop();
  });
  try {
    for (const name of names) systems.push(await lookUp(SYSTEMS, name).start());
    for (const system of systems) await fill(system, KEYS);
    contenders = systems.map(contenderOf);
    // Code that runs once per round of replication needs thousands of them until it is compiled.
    for (const cell of ["put:64", "put:1"]) for (const one of contenders) await run(one, cell, 2 * seconds);
    console.log(tableRow("", ["ops/s", "p50 ms", "p99 ms", "server us", "client us", "entries", `to ${BASE}`]));
    for (const cell of values.cells.split(",")) await compare(contenders, cell);
  } finally {
    await Promise.allSettled(contenders.flatMap(({ clients }) => clients.map((client) => client.close())));
    for (const system of systems) await system.stop();
  }
}

await main();
