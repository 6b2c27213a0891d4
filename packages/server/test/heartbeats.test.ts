import { until } from "@dister/testing/internal";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { Heartbeat } from "../src/client-node/heartbeat.ts";
import { ClientNodes } from "../src/features/client-nodes/client-nodes.ts";
import { LeaseKeeper } from "../src/leader/lease-keeper.ts";
import { MemoryCluster, ready, request, type TestClient, type TestNode } from "./memory-cluster.ts";
import { plantFleet } from "./planted-fleet.ts";

let cluster: MemoryCluster;
afterEach(() => cluster.close());

async function startMachines(numbers: readonly number[]): Promise<TestClient[]> {
  const start = async (number: number): Promise<TestClient> => {
    const client = await cluster.startClient(number, { peers: [1, 2, 3] });
    await ready(client);
    await client.node.agent.join();
    return client;
  };
  return Promise.all(numbers.map(start));
}

async function clientCountAt(server: TestNode): Promise<number> {
  return (await request<{ clients: number }>(server, "GET", "/api/v1/cluster/status")).body.clients;
}

async function callCount({ url }: { url: string }, method: string): Promise<number> {
  const { body } = await request<string>({ url }, "GET", "/metrics");
  return Number(new RegExp(`dister_peer_calls_total\\{method="${method}",outcome="ok"\\} (\\d+)`).exec(body)?.[1] ?? 0);
}

it("a machine at rest sends heartbeats, and asks for nothing else about its agent", { tags: "slow" }, async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  const [client] = await startMachines([9]);
  const afterHeartbeats = async (count: number): Promise<number> => {
    const wanted = (await callCount(client!, "client.heartbeat")) + count;
    await until(async () => (await callCount(client!, "client.heartbeat")) >= wanted, "further heartbeats");
    return callCount(client!, "agent.sync");
  };
  expect(await afterHeartbeats(3)).toBe(await afterHeartbeats(5));
});

it("machines leave a server that cannot pass their heartbeats to the leader, and keep their leases", {
  tags: "slow",
}, async () => {
  cluster = new MemoryCluster();
  const servers = await cluster.bootstrap(3);
  const clients = await startMachines([4, 5, 6, 7, 8, 9]);
  const leader = cluster.leader!;
  const leases = () => leader.state.machines().map(({ lease }) => lease);
  await until(() => leases().length === clients.length, "all machines");
  const before = leases();
  expect(await clientCountAt(leader)).toBeLessThan(clients.length);
  for (const { id } of servers) cluster.network.cut(id, leader.id, ["call"]);
  await until(async () => (await clientCountAt(leader)) === clients.length, "all machines at the leader");
  expect(leases()).toEqual(before);
});

it("a machine is stopped from when its node says so until the node runs again, with the same lease", async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  const [client] = await startMachines([9]);
  const machine = () => cluster.leader!.state.machine("client9")!;
  const { lease } = machine();
  await client!.node.agent.announceStop();
  await client!.stop();
  await until(() => machine().stopped === true, "a stopped machine");
  await startMachines([9]);
  expect([machine().stopped, machine().lease]).toEqual([undefined, lease]);
});

it("a running agent joins again if the stop of its earlier process arrives late", { tags: "slow" }, async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  await startMachines([9]);
  const { node, state } = cluster.leader!;
  expect((await node.write({ type: "machineStop", agent: state.machine("client9")!.agent! })).changed).toBe(1);
  await until(() => state.machine("client9")!.stopped === undefined, "a machine that runs");
});

it("in a large fleet, a machine at rest sends only heartbeats, and its results reach a new leader", {
  tags: "slow",
}, async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  await plantFleet(cluster.leader!.node, 750);
  const client = await cluster.startClient(9, { peers: [1, 2, 3] });
  await ready(client);
  const afterHeartbeats = async (count: number): Promise<number[]> => {
    const wanted = (await callCount(client, "client.heartbeat")) + count;
    await until(async () => (await callCount(client, "client.heartbeat")) >= wanted, "further heartbeats");
    return Promise.all(["peers", "agent.votes", "agent.sync", "hello"].map((method) => callCount(client, method)));
  };
  await until(async () => (await callCount(client, "agent.votes")) > 0, "the leader has asked for the results");
  expect(await afterHeartbeats(5)).toEqual(await afterHeartbeats(5));
  const before = await callCount(client, "agent.votes");
  await cluster.leader!.stop();
  await until(async () => (await callCount(client, "agent.votes")) > before, "the new leader has asked too");
});

it("after 50 client nodes have come and gone, heartbeats count the one machine that runs (S4)", {
  tags: "slow",
}, async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  await startMachines([9]);
  for (let first = 10; first < 60; first += 10) {
    const numbers = Array.from({ length: 10 }, (_, at) => first + at);
    await Promise.all((await startMachines(numbers)).map((client) => client.stop()));
    const { node, state } = cluster.leader!;
    const leases = numbers.flatMap((number) => state.machine(`client${number}`)?.lease ?? []);
    await node.write({ type: "leaseEnd", leases, isExpiry: true });
  }
  const heartbeats = vi.spyOn(ClientNodes.prototype, "heartbeat");
  onTestFinished(() => heartbeats.mockRestore());
  await until(() => heartbeats.mock.settledResults.at(-2)?.value?.machineCount === 1, "a count of one machine");
  expect(cluster.leader!.state.machines()).toHaveLength(51);
});

it("a client node learns for how long the leader waits for machines", { tags: "slow" }, async () => {
  const isWaiting = vi.spyOn(LeaseKeeper.prototype, "isWaiting", "get").mockReturnValue(true);
  const starts = vi.spyOn(Heartbeat.prototype, "start");
  onTestFinished(() => void vi.restoreAllMocks());
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  await startMachines([9]);
  const heartbeat = starts.mock.contexts[0] as Heartbeat;
  await until(() => heartbeat.isLeaderWaiting, "the news of the wait");
  isWaiting.mockReturnValue(false);
  await until(() => !heartbeat.isLeaderWaiting, "the news of its end");
  expect(heartbeat.isFresh).toBe(true);
});

it("a machine goes back to its server after the restart of that server", { tags: "slow" }, async () => {
  cluster = new MemoryCluster();
  const servers = await cluster.bootstrap(3);
  const [client] = await startMachines([9]);
  const followed = (): string | null => client!.node.operations.view.client.following;
  await until(() => client!.node.servers.length === 3, "all connections");
  const home = servers.find(({ id }) => id === followed())!;
  await home.stop();
  const count = await callCount(client!, "client.heartbeat");
  await until(async () => (await callCount(client!, "client.heartbeat")) > count + 1, "heartbeats at another server");
  await cluster.start(servers.indexOf(home) + 1, { peers: [1, 2, 3] });
  await until(() => followed() === home.id, "the first server");
});
