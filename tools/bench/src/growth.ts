import { createSocket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { reservePorts } from "@dister/testing/internal";
import { System } from "./systems.ts";

/**
 * Measures the CPU time of one node for a change of one instance and the next choice, in a small and a large service. Then
 * measures the longest turn of the event loop in any of three nodes while many instances change at once.
 */
const { values } = parseArgs({
  options: {
    sizes: { type: "string", default: "100,10000" },
    seconds: { type: "string", default: "3" },
    /** Regular expression for the names of the rows. */
    only: { type: "string", default: "" },
  },
});
const LEASE_TTL_MS = 1_000;
/** Slow enough that a lease expires before its instance is registered again. */
const LEASE_PAUSE_MS = 20;
const MASS_TTL_MS = 8_000;

const [dnsPort] = await reservePorts(1);
let system: System;
const isSelected = (row: string): boolean => new RegExp(values.only).test(row);
const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

async function call<Data>(method: string, path: string, body?: unknown): Promise<Data> {
  const request = { method, headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetch(`http://127.0.0.1:${system.ports[0]}${path}`, request);
  if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`);
  return (response.status === 204 ? null : await response.json()) as Data;
}

function serviceOf(name: string, numbers: readonly number[], more: (at: number) => object = () => ({})) {
  const instances = numbers.map((at) => {
    const address = { id: `i${at}`, host: `127.1.${at >> 8}.${at & 255}`, port: 80 };
    return { ...address, checks: [{ type: "ttl", ttlMs: 86_400_000 }], start: "passing", ...more(at) };
  });
  return { name, instances };
}

const register = (name: string, at: number, more: object) =>
  call("POST", "/api/v1/batch/set-services", [serviceOf(name, [at], () => more)]);
const addLease = async (ttlMs: number) => (await call<{ id: number }>("POST", "/api/v1/leases", { ttlMs })).id;

/** Each changes the instance `at` for the `nth` time. */
const CHANGES: Record<string, (name: string, at: number, nth: number) => Promise<unknown>> = {
  register: (name, at, nth) => register(name, at, { meta: { nth: String(nth) } }),
  "remove and add": async (name, at) => {
    await call("POST", "/api/v1/batch/delete-instances", [{ name, id: `i${at}` }]);
    await register(name, at, {});
  },
  "fail and recover": async (name, at) => {
    for (const status of ["critical", "passing"])
      await call("POST", `/api/v1/services/${name}/instances/i${at}/report`, { status });
  },
  "lease that expires": async (name, at) => {
    await register(name, at, { lease: await addLease(LEASE_TTL_MS) });
    await delay(LEASE_PAUSE_MS);
  },
};

/** Asks for the addresses that fit into a datagram. A resolver would repeat that over TCP, for thousands. */
async function resolve(name: string): Promise<void> {
  const labels = [name, "service", "dister", ""].map((label) => String.fromCharCode(label.length) + label).join("");
  const query = [Buffer.from("000100000001000000000000", "hex"), Buffer.from(labels), Buffer.from("00010001", "hex")];
  // From many addresses, because each has a limit for its rate.
  const socket = createSocket("udp4").bind(0, `127.0.1.${1 + Math.floor(200 * Math.random())}`);
  socket.send(query, dnsPort, "127.0.0.1");
  const [reply] = (await once(socket, "message")) as [Buffer];
  socket.close();
  if (reply.readUInt16BE(6) === 0) throw new Error(`${name} has no address`);
}

async function measureGrowth(change: string, choice: string, choose: (name: string) => Promise<unknown>) {
  const row = `${change}, ${choice}`;
  if (!isSelected(row)) return;
  const costs: number[] = [];
  for (const size of values.sizes.split(",").map(Number)) {
    await call("POST", "/api/v1/batch/set-services?replace=true", [serviceOf("web", range(size))]);
    let nth = 0;
    const msEach = async (): Promise<number> => {
      const first = nth;
      const cpuUs = system.cpuUs();
      const endMs = performance.now() + Number(values.seconds) * 1_000;
      for (; performance.now() < endMs; nth++) {
        await CHANGES[change]!("web", nth % size, nth);
        await choose("web");
      }
      return (system.cpuUs() - cpuUs) / 1_000 / (nth - first);
    };
    // The first round warms up.
    await msEach();
    costs.push(await msEach());
  }
  const times = costs.map((ms) => `${ms.toFixed(2)} ms`).join(", ");
  console.log(`${row.padEnd(36)} ${times}; growth ${(costs.at(-1)! / costs[0]!).toFixed(1)}`);
}

/** @param prepare - returns the work. */
async function measurePause(row: string, prepare: () => Promise<() => Promise<unknown>>): Promise<void> {
  if (!isSelected(row)) return;
  const term = async () => (await call<{ raft: { term: number } }>("GET", "/api/v1/cluster/status")).raft.term;
  const work = await prepare();
  await delay(1_000);
  const before = await term();
  await system.askProbes<number>();
  await work();
  await delay(500);
  const longestMs = (await system.askProbes<number>()).reduce((a, b) => Math.max(a, b));
  console.log(`${row.padEnd(56)} ${longestMs.toFixed(0)} ms, ${(await term()) - before} elections`);
}

async function addLeases(count: number, ttl: number): Promise<number[]> {
  const leases: number[] = [];
  while (leases.length < count) leases.push(...(await Promise.all(range(50).map(() => addLease(ttl)))));
  return leases;
}

/** Registers services with new leases. @returns the wait until all have expired at the same moment. */
async function expiring(services: (leases: readonly number[]) => object[], count: number) {
  const leases = await addLeases(count, MASS_TTL_MS);
  await call("POST", "/api/v1/batch/renew-leases", leases);
  await call("POST", "/api/v1/batch/set-services?replace=true", services(leases));
  await call("POST", "/api/v1/batch/renew-leases", leases);
  return async () => {
    await delay(MASS_TTL_MS);
    while ((await call<{ items: unknown[] }>("GET", "/api/v1/leases")).items.length > 0) await delay(500);
  };
}

system = await System.dister("dister", { nodes: 1, firstFlags: [`--DnsPort=${dnsPort}`] });
try {
  const balance = (policy: string) => (name: string) =>
    call("GET", `/api/v1/services/${name}/balance?policy=${policy}${policy === "hash" ? "&key=k" : ""}`);
  for (const change of Object.keys(CHANGES)) await measureGrowth(change, "weighted", balance("weighted"));
  for (const policy of ["round-robin", "first", "hash"]) await measureGrowth("register", policy, balance(policy));
  await measureGrowth("register", "DNS", resolve);
} finally {
  await system.stop();
}

system = await System.dister("dister", { probe: "step-probe.ts" });
try {
  const leased = (leases: readonly number[]) => (at: number) => ({ lease: leases[at] });
  for (const count of [1_000, 10_000]) {
    const body = [serviceOf(`new${count}`, range(count))];
    await measurePause(
      `one registration of ${count} instances`,
      async () => () => call("POST", "/api/v1/batch/set-services?replace=true", body),
    );
  }
  await measurePause("the end of 100 leases in a service of 10,000", async () => {
    const leases = await addLeases(100, 600_000);
    await call("POST", "/api/v1/batch/set-services?replace=true", [
      serviceOf("new10000", range(10_000), leased(leases)),
    ]);
    return () => call("DELETE", `/api/v1/leases/-?id=${leases.join("&id=")}`);
  });
  await measurePause("the expiry of 500 of 1,000 instances", () =>
    expiring((leases) => [serviceOf("new1000", range(1_000), leased(leases))], 500),
  );
  const spread = (leases: readonly number[]) =>
    range(500).map((nth) => serviceOf(`s${nth}`, range(10), (at) => ({ lease: leases[(nth + 100 * at) % 1_000] })));
  await measurePause("the expiry of 1,000 leases with 5 instances each", () => expiring(spread, 1_000));
} finally {
  await system.stop();
}
