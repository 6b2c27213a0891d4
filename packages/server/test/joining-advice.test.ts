// Each test causes a message about bootstrapping or joining, does what the message says, and sees the node serve the data.
import { until } from "@dister/testing/internal";
import type { MemberStatus } from "@dister/types/internal";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { IdentityFile } from "../src/index.ts";
import { MemoryCluster, ready, request, type TestClient, type TestNode } from "./memory-cluster.ts";

const peers = [1, 2, 3];
let cluster: MemoryCluster;
beforeEach(() => {
  cluster = new MemoryCluster();
});
afterEach(() => cluster.close());

async function says({ node }: TestNode | TestClient, text: string): Promise<void> {
  await expect.poll(() => node.notReady ?? "ready").toContain(text);
}

/** Starts three servers without `MinNode`, and writes a key. */
async function withData(): Promise<[TestNode, TestNode, TestNode]> {
  const nodes = await Promise.all(peers.map((number) => cluster.start(number, { peers })));
  await ready(...nodes);
  await request(nodes[0]!, "POST", "/api/v1/batch/set-keys", { color: "blue" });
  for (const node of nodes) await expectData(node);
  return nodes as [TestNode, TestNode, TestNode];
}

async function expectData(node: TestNode | TestClient): Promise<void> {
  await ready(node);
  await expect.poll(async () => (await request(node, "GET", "/api/v1/values/color")).body).toBe("blue");
}

async function reset(node: TestNode, options: Parameters<MemoryCluster["start"]>[1]): Promise<TestNode> {
  await node.stop();
  cluster.wipe(node.number);
  return cluster.start(node.number, options);
}

/** Replaces a server by one with another name at its address. */
async function rebuild(old: TestNode): Promise<TestNode> {
  const rebuilt = await reset(old, { peers, name: `new${old.number}` });
  await ready(rebuilt);
  return rebuilt;
}

async function nodeRm(at: TestNode, { id }: TestNode): Promise<void> {
  await until(async () => [204, 400].includes((await request(at, "DELETE", `/api/v1/members/${id}`)).status));
}

async function problemsAt(server: TestNode) {
  return (await request<MemberStatus>(server, "GET", "/api/v1/cluster/status")).body.nodeProblems;
}

it("a server without any setting is told the line that makes a cluster of one", async () => {
  const alone = await cluster.start(1, {});
  await says(alone, 'set "MinNode": 1');
  await alone.stop();
  await ready(await cluster.start(1, { minNode: 1 }));
});

it("servers wait for a silent address in Peers, until it answers", async () => {
  const early = [await cluster.start(1, { peers }), await cluster.start(2, { peers })];
  for (const node of early) await says(node, "no answer from 127.0.0.1:10003 in Peers");
  await ready(...early, await cluster.start(3, { peers }));
});

it.each([1, 2])("servers stop waiting for a silent address when server %i alone gets a MinNode", async (number) => {
  const waiting = await cluster.start(3 - number, { peers });
  await says(waiting, "set MinNode");
  await ready(waiting, await cluster.start(number, { peers, minNode: 2 }));
});

it("a client node in Peers counts as an answer", async () => {
  await cluster.startClient(3, { peers });
  await ready(await cluster.start(1, { peers }), await cluster.start(2, { peers }));
});

it("a server that a peer refuses joins once it has the same Group", async () => {
  await withData();
  const stranger = await cluster.start(4, { peers, group: "other" });
  await says(stranger, "give both nodes the same release of dister and the same Group");
  await expectData(await reset(stranger, { peers }));
});

it("a server that finds two clusters joins the one that is kept", { tags: "slow" }, async () => {
  const [first] = await withData();
  const second = await cluster.start(4, { minNode: 1 });
  await ready(second);
  const findsBoth = { peers: [1, 4], connectedTo: [first, second] };
  const client = await cluster.startClient(9, findsBoth);
  const server = await cluster.start(5, findsBoth);
  for (const node of [client, server]) await says(node, "found 2 clusters of this group");
  await expectData(await reset(second, { peers }));
  for (const node of [client, server]) await expectData(node);
});

it("a server whose release is too old joins with that of the members", async () => {
  await withData();
  const old = await cluster.start(4, { peers, stateVersion: 1 });
  await says(old, "install the version that the members run");
  await old.stop();
  await expectData(await cluster.start(4, { peers }));
});

it("a newcomer is not ready while a voter is unreachable, and `node rm` ends its wait", async () => {
  const [first, , third] = await withData();
  await third.stop();
  const newcomer = await cluster.start(4, { peers });
  await says(newcomer, `\`dister node rm ${third.id}\` ends the wait`);
  expect((await request(newcomer, "GET", "/health/ready")).status).toBe(503);
  await nodeRm(first, third);
  await ready(newcomer);
  await first.stop();
  await expectData(newcomer);
});

it("three servers can be rebuilt under new names, each as soon as the one before is ready", {
  tags: "slow",
}, async () => {
  for (const old of await withData()) await rebuild(old);
  for (const node of cluster.nodes.values()) await expectData(node);
});

it("a removed server joins again after a reset", async () => {
  const [first, , third] = await withData();
  await nodeRm(first, third);
  await says(third, "removed");
  expect((await request(third, "GET", "/api/v1/values/color")).body.detail).toContain("dister node reset");
  await expectData(await reset(third, { peers }));
});

it("a member that has missed the replacement of all servers joins again after a reset", { tags: "slow" }, async () => {
  const servers = await withData();
  const monitor = await cluster.start(4, { peers, role: 2 });
  await ready(monitor);
  await monitor.stop();
  for (const old of servers) await rebuild(old);
  const late = await cluster.start(4, { peers, role: 2 });
  await says(late, "run `dister node reset`");
  await expectData(await reset(late, { peers, role: 2 }));
});

it("a client node keeps its cache beside a cluster with other data, and moves there only after a reset", {
  tags: "slow",
}, async () => {
  const servers = await withData();
  const client = await cluster.startClient(9, { peers });
  const cached = () => request(client, "GET", "/api/v1/values/color?consistency=local");
  await ready(client);
  await cached();
  for (const server of servers) await server.stop();
  cluster.wipe(1);
  const other = await cluster.start(1, { minNode: 1 });
  const problems = () => problemsAt(other);
  await says(client, "run `dister node reset`");
  const { name } = client.node.operations.view.node;
  await expect.poll(problems).toMatchObject([
    {
      type: "agent",
      node: name,
      title: expect.stringContaining(name),
      advice: expect.stringMatching(/`dister node reset`.*instead\.$/),
    },
  ]);
  expect(await cached()).toMatchObject({ body: "blue", isStale: true });

  await client.stop();
  const restarted = await cluster.startClient(9, { peers });
  await says(restarted, "run `dister node reset`");
  await restarted.stop();
  cluster.wipe(9);
  await ready(await cluster.startClient(9, { peers }));
  await expect.poll(problems).toEqual([]);
});

it("a new client node that finds two clusters is a problem in both, until one of them stops", {
  tags: "slow",
}, async () => {
  const servers = [await cluster.start(1, { minNode: 1 }), await cluster.start(2, { minNode: 1 })] as const;
  for (const server of servers) await ready(server);
  const client = await cluster.startClient(9, { peers: [1, 2], connectedTo: servers });
  for (const server of servers) await expect.poll(() => problemsAt(server)).toMatchObject([{ type: "agent" }]);
  await servers[1].stop();
  await ready(client);
  await expect.poll(() => problemsAt(servers[0])).toEqual([]);
});

it("a client node finds its cluster after a restart, although the server in its Peers is gone", async () => {
  const [first] = await withData();
  const client = await cluster.startClient(9, { peers: [1] });
  await until(() => IdentityFile.read(client.fileSystem, "/dister.db").followed?.addresses.length === 3);
  await client.stop();
  await first.stop();
  await expectData(await cluster.startClient(9, { peers: [1] }));
});

it.each(["server", "client node"])(
  "a %s keeps its name until `node rm` frees the new one",
  { tags: "slow" },
  async (role) => {
    const [first, , third] = await withData();
    const gone = await cluster.startClient(8, { peers, name: "taken", agent: { leaseMs: 1_000 } });
    await gone.node.agent.join();
    await gone.stop();
    const start = (name: string) =>
      role === "server" ? cluster.start(3, { name }) : cluster.startClient(9, { peers, name });
    const old = role === "server" ? third : await start("client9");
    const oldName = role === "server" ? "node3" : "client9";
    await until(
      async () =>
        (await request(first, "PUT", `/api/v1/machines/${oldName}/mode`, { mode: "draining" })).status === 200,
    );
    await old.stop();
    const refused = await start("taken");
    const status = async () => JSON.stringify((await request(first, "GET", "/api/v1/cluster/status")).body);
    await expect.poll(status).toContain("`dister node rm taken`");

    await until(() => first.state.machine("taken")!.lease === undefined);
    await request(first, "DELETE", "/api/v1/members/taken");
    await refused.stop();
    await expectData(await start("taken"));
    await expect.poll(() => first.state.machines()).toMatchObject([{ name: "taken", mode: "draining" }]);
    await expect.poll(status).not.toContain("keeps the name");
  },
);

it.each(["is restored", "is given up"])(
  "empty servers that have met a cluster wait until it %s",
  { tags: "slow" },
  async (fate) => {
    const [survivor, ...lost] = await withData();
    for (const node of lost) await node.stop();
    const empty: TestNode[] = [];
    for (const { number } of lost) {
      cluster.wipe(number);
      empty.push(await cluster.start(number, { peers, minNode: 2 }));
    }
    for (const node of empty) await says(node, "cannot join cluster");
    await survivor.stop();
    for (const node of empty) await says(node, "but is not connected");
    if (fate === "is restored") return ready(await cluster.restoreEmpty(survivor), ...empty);
    for (const node of empty) await node.stop();
    await ready(await cluster.start(2, { peers, minNode: 2 }), await cluster.start(3, { peers, minNode: 2 }));
  },
);

it("an empty server with a MinNode of 1 waits for a cluster that has answered only its hello", async () => {
  const first = await cluster.start(1, { minNode: 1 });
  await ready(first);
  await request(first, "POST", "/api/v1/batch/set-keys", { color: "blue" });
  vi.spyOn(first.node, "observe").mockImplementationOnce(({ id }) => cluster.network.cut(first.id, id));
  const second = await cluster.start(2, { peers: [1], minNode: 1 });
  await expect.poll(() => second.node.notReady ?? "ready").toMatch(/^ready$|but is not connected/);
  expect(second.node.components.self.cluster).toBe("");
  cluster.network.healAll();
  await expectData(second);
});
