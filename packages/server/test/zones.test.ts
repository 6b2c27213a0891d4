// Zones across an upgrade, and the problem about the zones of voters.

import { until } from "@dister/testing/internal";
import { afterEach, expect, it } from "vitest";
import { zoneProblems } from "../src/features/problems/zone-problems.ts";
import { MemoryCluster, ready, request } from "./memory-cluster.ts";

let cluster: MemoryCluster | undefined;
afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

/** Returns a server of this release, whose cluster still has state version 5. */
async function beforeFinish() {
  cluster = new MemoryCluster({ ipOf: (number) => `127.0.0.${number}` });
  const old = await cluster.start(1, { minNode: 1, stateVersion: 5 });
  await ready(old);
  await old.stop();
  const server = await cluster.start(1, { minNode: 1 });
  await ready(server);
  return { server, finish: () => request(server, "POST", "/api/v1/cluster/upgrade") };
}

it("the metadata of a client node reaches its machine and its instances after the upgrade", async () => {
  const { server, finish } = await beforeFinish();
  await ready(await cluster!.startClient(9, { peers: [1], agent: { meta: { zone: "east" } } }));
  await until(() => server.state.machine("client9") !== undefined);
  const { agent, meta } = server.state.machine("client9")!;
  expect(meta).toEqual({});
  const instances = [{ id: "a", host: "127.0.0.9", port: 80, weight: 1, checks: [], agent: agent! }];
  await server.node.write({ type: "instanceSet", services: [{ name: "web", instances }] });
  expect((await finish()).status).toBe(200);
  await expect
    .poll(() => server.state.machine("client9"), { timeout: 15_000 })
    .toMatchObject({ meta: { zone: "east" } });
  expect(server.state.service("web")!.instances).toMatchObject([{ machineZone: "east" }]);
  const metrics = (await request<string>(server, "GET", "/metrics")).body;
  expect(metrics).toContain('dister_zone_instances{service="web",zone="east",in_use="true"} 1');
  expect((await request(server, "GET", "/api/v1/zones")).body).toMatchObject({
    items: [
      { name: "", machines: 1, voters: 1 },
      { name: "east", machines: 1, services: [{ name: "web", instances: 1, inUse: 1 }] },
    ],
  });
});

it("an instance at a further address of a client node's machine is in its zone, also if the address comes later", async () => {
  const { server, finish } = await beforeFinish();
  await finish();
  const addresses = ["127.0.1.1"];
  const interfaces = () => addresses.map((address) => ({ address, prefixLength: 24, internal: false }));
  const network = { lookup: async () => [], interfaces };
  await ready(await cluster!.startClient(9, { peers: [1], network, agent: { meta: { zone: "east" } } }));
  const instances = ["127.0.1.1", "127.0.1.2"].map((host) => ({ id: host, host, port: 80, weight: 1, checks: [] }));
  await server.node.write({ type: "instanceSet", services: [{ name: "web", instances }] });
  const zones = () => server.state.service("web")!.instances.map(({ machineZone }) => machineZone);
  await expect.poll(zones, { timeout: 15_000 }).toEqual(["east", undefined]);
  addresses.push("127.0.1.2");
  await expect.poll(zones, { timeout: 15_000 }).toEqual(["east", "east"]);
  await request(server, "PUT", "/api/v1/zones/east/mode", { mode: "draining", force: true });
  expect(server.state.service("web")!.instances).toMatchObject([{ mode: "draining" }, { mode: "draining" }]);
});

it("the upgrade gives the instances of an external node the zone that this node has had before", async () => {
  const { server, finish } = await beforeFinish();
  await server.node.write({ type: "machineSet", name: "far", address: "far.invalid", meta: { zone: "west" } });
  const instances = [{ id: "a", host: "far.invalid", port: 80, weight: 1, checks: [], machine: "far" }];
  await server.node.write({ type: "instanceSet", services: [{ name: "db", instances }] });
  expect(server.state.service("db")!.instances[0]).not.toHaveProperty("machineZone");
  await finish();
  expect(server.state.service("db")!.instances).toMatchObject([{ machineZone: "west" }]);
});

it.each([
  ["aaa", "", []],
  ["abc", "", []],
  ["aabbc", "", []],
  ["aab", "", ["twoZones"]],
  ["aab", "c", ["zoneVoters"]],
  ["aabc", "", ["zoneVoters"]],
])("voters in the zones %s and client nodes in '%s' have the problems %j", (ofVoters, ofClients, types) => {
  const machines = (ofVoters + ofClients)
    .split("")
    .map((zone, at) => ({ name: `m${at}`, meta: { zone }, agent: `A${at}` }));
  const members = machines.slice(0, ofVoters.length).map(({ name }) => ({ name, voter: true }));
  expect(zoneProblems({ members, machines }).map(({ type }) => type)).toEqual(types);
});
