// Runs one outage on real nodes in network namespaces: `node outages.ts CASE [MINUTES]`. Exits with 0 if the callers fare as promised.

import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ROOT } from "@dister/build";
import { connect } from "@dister/client";
import { eventually, until } from "@dister/testing/internal";
import type { NodeProblem } from "@dister/types";
import {
  balancedAddresses,
  balancedInstances,
  dnsAddresses,
  fetchJson,
  LAN_PORTS,
  type Lan,
  type LanMachine,
  passingAddresses,
  runOnLan,
  WEB_SERVICE,
} from "../src/lan.ts";

const [name = "", minutes = "15"] = process.argv.slice(2);
const API = `http://127.0.0.1:${LAN_PORTS.api}`;
const PAUSE_MS = 500;
const REQUEST_MS = 10_000;
const EXIT_PROBLEMS = 13;
const SCRIPT = "#!/bin/sh\necho 1\n";
const SCRIPT_CHECK = { name: "script", args: ["/mnt/check"], interval: "1s" };
const PASSING = "passing";
const LAST_RESORT = "critical, last resort";

const library = connect({ urls: API });
const visit = ([host]: string[], signal: AbortSignal) =>
  fetch(`http://${host ?? assert.fail("no address")}:${LAN_PORTS.program}/`, { signal });
const CALLERS: Record<string, (signal: AbortSignal) => Promise<Response>> = {
  balance: async (signal) =>
    visit([(await fetchJson<{ host: string }>(`${API}/api/v1/services/web/balance`)).host], signal),
  DNS: async (signal) => visit(await dnsAddresses(), signal),
  library: (signal) => library.fetch("http://web/", { method: "POST", signal }),
};

/** Sends one request through each kind of caller, and returns the failures. */
async function callOnce(): Promise<string[]> {
  const failures: string[] = [];
  for (const [kind, call] of Object.entries(CALLERS)) {
    const text = await call(AbortSignal.timeout(REQUEST_MS))
      .then((reply) => reply.text())
      .catch(String);
    if (text !== "ok") failures.push(`${new Date().toISOString()} ${kind}: ${text}`);
  }
  return failures;
}

async function assertNoLoss(during: () => Promise<unknown>): Promise<void> {
  let isOver = false;
  let rounds = 0;
  const lost: string[] = [];
  const done = during().finally(() => (isOver = true));
  for (; !isOver; rounds++) {
    lost.push(...(await callOnce()));
    await delay(PAUSE_MS);
  }
  console.log(`${name}: ${lost.length} of ${rounds * Object.keys(CALLERS).length} requests were lost`);
  assert.deepEqual(lost, []);
  await done;
}

/** Asserts that balancing, DNS, and Consul's health API agree on the machines in use, and on their state. */
async function assertInUse(machines: readonly LanMachine[], expected = PASSING): Promise<void> {
  const addresses = machines.map(({ address }) => address);
  const states = (await balancedInstances()).map(({ state, lastResort }) =>
    lastResort ? `${state}, last resort` : state,
  );
  assert.deepEqual(
    states,
    machines.map(() => expected),
  );
  assert.deepEqual((await balancedAddresses()).sort(), addresses);
  assert.deepEqual((await dnsAddresses()).sort(), addresses);
  assert.deepEqual((await passingAddresses()).sort(), expected === PASSING ? addresses : []);
}

/** Waits until the problems about services, checks, and machines are these, each as its type and a name in its title. */
function untilProblems(...expected: (readonly [type: NodeProblem["type"], named: string])[]): Promise<void> {
  return eventually(async () => {
    const { nodeProblems } = await fetchJson<{ nodeProblems: NodeProblem[] }>(`${API}/api/v1/cluster/status`);
    const effects = nodeProblems
      .flatMap((one) => one.effects ?? [])
      .map((one) => ({ ...one, title: one.service ?? "" }));
    const problems = [...nodeProblems, ...effects].filter(
      ({ type, severity }) => severity !== "info" && /^(service|check|machine)/.test(type),
    );
    const isListed = expected.every(([type, named]) =>
      problems.some((one) => one.type === type && one.title.includes(named)),
    );
    assert.ok(isListed && problems.length === expected.length, JSON.stringify(problems));
  });
}

function dister({ caller }: Lan, ...args: string[]) {
  return caller.run([process.execPath, join(ROOT, "apps/cli/bin/dister.js"), "--api", API, ...args]).ended;
}

async function assertStatusNames(lan: Lan, machine: LanMachine): Promise<void> {
  const { code, stdout } = await dister(lan, "status");
  assert.equal(code, EXIT_PROBLEMS);
  assert.match(stdout, new RegExp(`^(critical|warning) +${machine.name}: `, "m"));
}

/** Starts the program and a node with a service file on each client machine. Returns the programs. */
async function startWithFile({ servers, clients, caller }: Lan, file: object) {
  for (const machine of clients) {
    machine.write("services/web.json", file);
    machine.write("check", SCRIPT);
  }
  const programs = await Promise.all(clients.map((machine) => machine.startProgram()));
  await Promise.all([...servers, ...clients, caller].map((machine) => machine.startNode()));
  await eventually(() => assertInUse(clients));
  assert.deepEqual(await callOnce(), []);
  return programs;
}

/** Starts the program on each client machine, and lets the servers check it. */
async function startObserved({ servers, clients, caller }: Lan, observers: number, check: object): Promise<void> {
  for (const server of servers) server.write("check", SCRIPT);
  await Promise.all(clients.map((machine) => machine.startProgram()));
  // The long election timeout keeps the same observer on a busy machine.
  const settings = { Checks: { observers, custom: ["/mnt/check"] }, Election: { heartbeatMs: 500, timeoutMs: 10_000 } };
  await Promise.all([...servers, caller].map((machine) => machine.startNode(settings)));
  const instances = clients.map(({ address }) => ({ host: address, port: LAN_PORTS.program, checks: [check] }));
  await eventually(() => fetchJson(`${API}/api/v1/batch/set-services?replace=true`, [{ name: "web", instances }]));
  await eventually(() => assertInUse(clients));
}

/** Holds a fault, during which all instances have a state, and then mends it. */
function assertOutlasts({ clients }: Lan, state: string, begin: () => Promise<() => void>): Promise<void> {
  return assertNoLoss(async () => {
    const mend = await begin();
    await eventually(() => assertInUse(clients, state));
    await delay(Number(minutes) * 60_000);
    await assertInUse(clients, state);
    mend();
    await eventually(() => assertInUse(clients));
    await untilProblems();
  });
}

async function cutOff(lan: Lan, observers: number): Promise<void> {
  await startObserved(lan, observers, { type: "http", url: "/" });
  await assertOutlasts(lan, LAST_RESORT, async () => {
    const heal = lan.cutServersFromClients();
    await untilProblems(["serviceDown", "web"]);
    return heal;
  });
}

async function missingScript(lan: Lan, observers: number): Promise<void> {
  await startObserved(lan, observers, { type: "custom", script: "/mnt/check" });
  const leader = await until(async () => {
    const { stdout } = await dister(lan, "status");
    return lan.servers.find((server) => new RegExp(`^leader +${server.name} `, "m").test(stdout));
  });
  await assertOutlasts(lan, observers === 1 ? LAST_RESORT : PASSING, async () => {
    rmSync(join(leader.directory, "check"));
    await untilProblems(["check", "web"], ...(observers === 1 ? [["serviceDown", "web"] as const] : []));
    return () => leader.write("check", SCRIPT);
  });
}

async function shutdown(lan: Lan): Promise<void> {
  // With two failures to become critical, only the end of the lease can take the instances out.
  const { service } = WEB_SERVICE;
  await startWithFile(lan, { service: { ...service, check: { ...service.check, failures_before_critical: 2 } } });
  const [survivor, ...others] = lan.clients;
  await Promise.all(others.map((machine) => machine.signalAll("SIGTERM")));
  for (const machine of others) machine.setCable("down");
  await until(async () => (await passingAddresses()).length === 1 && (await dnsAddresses()).length === 1);
  await delay(PAUSE_MS);
  await assertInUse([survivor!]);
  await assertNoLoss(() => delay(20 * PAUSE_MS));
}

async function removedProgram(lan: Lan): Promise<void> {
  const [program] = await startWithFile(lan, { service: { ...WEB_SERVICE.service, check: SCRIPT_CHECK } });
  const [machine, survivor] = lan.clients;
  rmSync(join(machine!.directory, "check"));
  await program!.signal("SIGTERM");
  await eventually(() => assertInUse([survivor!]));
  await untilProblems(["check", "web"], ["serviceHalfFailed", "web"]);
  assert.deepEqual((await library.services.get("web"))!.instances.map(({ state }) => state).sort(), [
    "critical",
    "passing",
  ]);
  await assertNoLoss(() => delay(20 * PAUSE_MS));
}

async function machineCheck(lan: Lan): Promise<void> {
  await startWithFile(lan, { ...WEB_SERVICE, check: SCRIPT_CHECK });
  const machine = lan.clients[0]!;
  machine.write("check", "#!/bin/sh\nexit 2\n");
  await eventually(() => assertInUse([]));
  await until(async () => (await callOnce()).length === Object.keys(CALLERS).length);
  await untilProblems(["machineCheck", machine.name], ["serviceDown", "web"]);
  await assertStatusNames(lan, machine);
  machine.write("check", SCRIPT);
  await eventually(() => assertInUse([machine]));
  await untilProblems();
}

async function deadMachine(lan: Lan): Promise<void> {
  await startWithFile(lan, WEB_SERVICE);
  const [machine, survivor] = lan.clients;
  machine!.setCable("down");
  await machine!.signalAll("SIGKILL");
  await eventually(() => assertInUse([survivor!]));
  await untilProblems(["machineAway", machine!.name], ["serviceHalfFailed", "web"]);
  await assertStatusNames(lan, machine!);
}

async function reusedAddress(lan: Lan): Promise<void> {
  await startWithFile(lan, WEB_SERVICE);
  const machine = lan.clients[0]!;
  machine.setCable("down");
  await machine.signalAll("SIGKILL");
  await untilProblems(["machineAway", machine.name], ["serviceDown", "web"]);
  // The other service listens on the same port, so no refused connection ends the last resort.
  const successor = machine.successor("successor");
  successor.write("services/mail.json", { service: { ...WEB_SERVICE.service, name: "mail" } });
  await successor.startProgram();
  successor.setCable("up");
  assert.deepEqual(await dnsAddresses(), [machine.address]);
  await successor.startNode();
  await until(async () => (await dnsAddresses(LAN_PORTS.dns, "mail")).length === 1);
  await assertInUse([]);
}

const CASES: Record<string, readonly [servers: number, clients: number, run: (lan: Lan) => Promise<void>]> = {
  "cut-off-1": [3, 3, (lan) => cutOff(lan, 1)],
  "cut-off-3": [3, 3, (lan) => cutOff(lan, 3)],
  "missing-script-1": [3, 3, (lan) => missingScript(lan, 1)],
  "missing-script-3": [3, 3, (lan) => missingScript(lan, 3)],
  shutdown: [1, 3, shutdown],
  "removed-program": [1, 2, removedProgram],
  "machine-check": [1, 1, machineCheck],
  "dead-machine": [1, 2, deadMachine],
  "reused-address": [1, 1, reusedAddress],
};
const [servers, clients, run] = CASES[name] ?? assert.fail(`choose one of ${Object.keys(CASES).join(", ")}`);
await runOnLan({ servers, clients }, run);
