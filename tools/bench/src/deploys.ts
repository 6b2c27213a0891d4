// Measures what a deploy, a bake, and a rollback cost with many instances of one application. The three servers, the clients,
// the instances, and their tables of routes are real. The processes and their requests are stand-ins, all in this process.

import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Client, connect } from "@dister/client";
import { deploy } from "@dister/deploy";
import { readApplication, rollback } from "@dister/deploy/internal/browser";
import { until } from "@dister/testing/internal";
import { systemClock, systemRng } from "@dister/types/system";
import { Machine } from "../../../packages/deploy/test/site.ts";
import { tableRow } from "./load.ts";
import { System } from "./systems.ts";

const { values } = parseArgs({
  options: {
    instances: { type: "string", default: "10,100,300" },
    /** How long the idle fleet and the bake are measured. */
    seconds: { type: "string", default: "30" },
    "soak-seconds": { type: "string", default: "30" },
  },
});
const SERVICE = "shop";
const ROUTES = Array.from({ length: 20 }, (_, at) => `GET /page-${String.fromCharCode(97 + at)}`);
/** Each instance gets one request in this time. */
const REQUEST_MS = 500;
const STARTS_AT_ONCE = 20;
const COLUMNS = ["seconds", "writes/s", "KB/s", "CPU %", "writes/s", "KB/s", "CPU ms/s"];

/** Totals since the start. */
interface Use {
  readonly ms: number;
  readonly writes: number;
  /** Between the servers and all clients, in both directions. */
  readonly bytes: number;
  readonly serversCpuMs: number;
}

class Fleet {
  readonly #system: System;
  readonly #clients: Client[] = [];
  readonly #machines: Machine[] = [];
  readonly #traffic = setInterval(() => this.#sendRequests(), REQUEST_MS);
  #writes = 0;

  constructor(system: System) {
    this.#system = system;
  }

  /** Returns a client with a connection of its own, whose transactions are counted. */
  connect(): Client {
    const { ports } = this.#system;
    const client = connect({ urls: `http://127.0.0.1:${ports[this.#clients.length % ports.length]}` });
    const txn = client.txn.bind(client);
    const counted: Client["txn"] = (...given) => {
      this.#writes++;
      return txn(...given);
    };
    this.#clients.push(client);
    return Object.assign(client, { txn: counted });
  }

  async grow(count: number, operator: Client): Promise<void> {
    const site = { clock: systemClock, rng: systemRng, cluster: this };
    while (this.#machines.length < count) {
      const at = this.#machines.length;
      this.#machines.push(new Machine(site, { id: `vm${at}`, host: "127.0.0.1", port: 1 + at }));
      if (at % STARTS_AT_ONCE === 0) await delay(1_000);
    }
    await until(async () => {
      const { instances } = await readApplication(operator, SERVICE);
      return instances.filter(({ state }) => state === "passing").length === count;
    });
  }

  async measure(name: string, work: () => Promise<unknown>): Promise<void> {
    const before = this.#use();
    await work();
    const after = this.#use();
    const seconds = (after.ms - before.ms) / 1_000;
    const writes = (after.writes - before.writes) / seconds;
    const kilobytes = (after.bytes - before.bytes) / seconds / 1_000;
    const cpuMs = (after.serversCpuMs - before.serversCpuMs) / seconds;
    const count = this.#machines.length;
    const ofAll = [seconds, writes, kilobytes, cpuMs / 10].map((value) => value.toFixed(1));
    const ofOne = [writes, kilobytes, cpuMs].map((value) => (value / count).toFixed(2));
    console.log(tableRow(`${count}, ${name}`, [...ofAll, ...ofOne]));
  }

  async close(): Promise<void> {
    clearInterval(this.#traffic);
    await Promise.all(this.#machines.map(({ instance }) => instance.stop()));
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  #sendRequests(): void {
    for (const machine of this.#machines) {
      // The first routes are the popular ones.
      const route = ROUTES[Math.floor(ROUTES.length * Math.random() ** 2)]!;
      machine.request({ route, isPageLoad: true, address: Math.floor(2 ** 30 * Math.random()) });
    }
  }

  #use(): Use {
    // This process reads and writes almost nothing but its connections to the servers.
    const counts = readFileSync("/proc/self/io", "utf8").match(/(?<=^[rw]char: )\d+/gm)!;
    const bytes = Number(counts[0]) + Number(counts[1]);
    return { ms: performance.now(), writes: this.#writes, bytes, serversCpuMs: this.#system.cpuUs() / 1_000 };
  }
}

async function measureFleet(count: number): Promise<void> {
  const system = await System.dister("dister");
  const fleet = new Fleet(system);
  const wait = () => delay(1_000 * Number(values.seconds));
  try {
    const operator = fleet.connect();
    const processes = { web: { command: "server", count: 2 } };
    const settings = { cwd: "/srv/$RELEASE", soak: 1_000 * Number(values["soak-seconds"]), processes };
    await deploy(operator, { service: SERVICE, release: "v1", settings });
    await fleet.grow(count, operator);
    // The last reports of the start must not count as the cost of an idle fleet.
    await wait();
    await fleet.measure("idle", wait);
    await fleet.measure("deploy", () => deploy(operator, { service: SERVICE, release: "v2" }));
    await fleet.measure("bake", wait);
    if ((await readApplication(operator, SERVICE)).bake === undefined) throw new Error("There was no bake.");
    await fleet.measure("rollback", async () => {
      const { following } = await rollback(operator, SERVICE);
      if (following?.followed.length !== count)
        throw new Error(`Not all instances went back: ${JSON.stringify(following?.behind)}`);
    });
  } finally {
    await fleet.close();
    await system.stop();
  }
}

console.log("The first four columns are for all instances, and the last three for one instance.");
console.log(tableRow("instances", COLUMNS));
for (const count of values.instances.split(",")) await measureFleet(Number(count));
