// A program of outage-answers.e2e.test.ts, in which all nodes are down together. It prints each finding as a line of JSON.

import { existsSync, rmSync, utimesSync } from "node:fs";
import { until } from "@dister/testing/internal";
import { HOSTS, listen, putService, startNode } from "./outage-nodes.ts";

const RUNNING_FILES = ["node0/dister.db/running", "node1/dister.db/running"];

/** Starts two servers and a client node. */
function start() {
  const roles = [{ MinNode: 2 }, { MinNode: 2 }, { Role: "client" }] as const;
  return Promise.all(roles.map((role, at) => startNode(at, role)));
}

/** Resolves when all nodes can answer, and before anybody has asked for a service. */
async function startAll() {
  const nodes = await start();
  await until(() => nodes.every(({ node }) => node.node.notReady === undefined));
  return nodes;
}

/** Stops all nodes, and moves the times at which they have last run by this many milliseconds. */
async function stopAll(nodes: Awaited<ReturnType<typeof startAll>>, shiftMs: number): Promise<void> {
  await Promise.all(nodes.map(({ library }) => library.close()));
  await Promise.all(nodes.map(({ node }) => node.stop()));
  const time = new Date(Date.now() + shiftMs);
  for (const path of RUNNING_FILES) utimesSync(path, time, time);
  // The first answers must not come from what a node has seen before.
  for (const at of nodes.keys()) rmSync(`node${at}/dister.db/outage.json`, { force: true });
}

const [, dying] = await Promise.all(HOSTS.map(listen));
let nodes = await startAll();
await until(async () => (await putService(nodes[0]!.node.url)).ok);
await until(() => RUNNING_FILES.every((path) => existsSync(path)));
dying!.close();
for (const first of ["dns", "balance", "library"] as const) {
  await stopAll(nodes, -600_000);
  nodes = await startAll();
  console.log(JSON.stringify({ [first]: await Promise.all(nodes.map(({ askers }) => askers[first]())) }));
}
await stopAll(nodes, -600_000);
nodes = await start();
console.log(JSON.stringify({ beforeLeader: await Promise.all(nodes.map(({ askers }) => askers.library())) }));
await stopAll(nodes, -600_000);
const alone = await startNode(0, { MinNode: 2 });
let hosts: string[] = [];
await until(async () => {
  hosts = await alone.askers.balance();
  return hosts.length > 0;
});
console.log(JSON.stringify({ alone: hosts }));
nodes = [alone, await startNode(1, { MinNode: 2 })];
// The restart counts as quick even on a slow machine.
await stopAll(nodes, 60_000);
nodes = await startAll();
console.log(JSON.stringify({ afterRestart: await Promise.all(nodes.map(({ askers }) => askers.dns())) }));
process.exit(0);
