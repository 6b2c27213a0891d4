import { until } from "@dister/testing/internal";
import { ROLE } from "@dister/types";
import { stateVersionOf } from "@dister/types/internal";
import { afterEach, describe, expect, it } from "vitest";
import { MemoryCluster, ready, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
afterEach(() => cluster.close());

const voterCount = ({ node }: TestNode): number => node.status!.membership.members.filter(({ voter }) => voter).length;
const activeVersion = ({ node }: TestNode): number => stateVersionOf(node.status!.membership);

interface Status {
  readonly otherClusters: readonly { readonly cluster: string; readonly nodes: readonly { readonly id: string }[] }[];
}

describe("two clusters of one group that meet", () => {
  it("stay separate, and both report the other", async () => {
    cluster = new MemoryCluster();
    const first = await cluster.start(1, { minNode: 1 });
    const second = await cluster.start(2, { minNode: 1 });
    await ready(first, second);
    await request(first, "POST", "/api/v1/batch/set-keys", { source: "first" });
    await request(second, "POST", "/api/v1/batch/set-keys", { source: "second" });
    expect((await request(first, "POST", "/api/v1/batch/add-members", { addresses: ["127.0.0.1:10002"] })).status).toBe(
      409,
    );
    for (const [node, other, source] of [
      [first, second, "first"],
      [second, first, "second"],
    ] as const) {
      const data = (await request<Status>(node, "GET", "/api/v1/cluster/status")).body;
      const { clusterId } = other.node.components.identity.current;
      expect(data.otherClusters).toEqual([
        {
          cluster: clusterId,
          nodes: [{ id: other.id, name: `node${other.number}`, host: "127.0.0.1", raftPort: 10_000 + other.number }],
        },
      ]);
      expect((await request(node, "GET", "/api/v1/values/source")).body).toBe(source);
      expect(node.node.status!.membership.members.map(({ id }) => id)).toEqual([node.id]);
    }
  });
});

describe("a second cluster of the group", () => {
  it("is a problem in the status of every node and the metrics of every member, also of those that have not met it", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3);
    const client = await cluster.startClient(9, { peers: [2] });
    await ready(client, await cluster.start(4, { minNode: 1 }));
    await request(nodes[0]!, "POST", "/api/v1/batch/add-members", { addresses: ["127.0.0.1:10004"] });
    for (const node of [...cluster.nodes.values(), client]) {
      const status = () => request<{ nodeProblems: unknown[] }>(node, "GET", "/api/v1/cluster/status");
      await expect.poll(async () => (await status()).body.nodeProblems).toMatchObject([{ type: "otherCluster" }]);
      const series = 'dister_problems{type="otherCluster",severity="critical",node="",service=""} 1';
      expect((await node.node.metrics.text()).includes(series)).toBe(node !== client);
    }
  });
});

describe("adding a node by its address", () => {
  const add = (number: number) =>
    request(cluster.leader!, "POST", "/api/v1/batch/add-members", { addresses: [`127.0.0.1:${10_000 + number}`] });

  it("succeeds only when the node is a member, and names `node reset` for a node that was removed", async () => {
    cluster = new MemoryCluster();
    await cluster.bootstrap(3);
    const added = await cluster.start(4, { minNode: 3 });
    expect((await add(4)).status).toBe(204);
    expect(cluster.leader!.node.status!.membership.members.map(({ id }) => id)).toContain(added.id);
    await ready(added);
    await request(cluster.leader!, "DELETE", `/api/v1/members/${added.id}`);
    expect((await add(4)).body).toMatchObject({
      code: "DISTER_ERR_MEMBERSHIP",
      detail: expect.stringMatching(/was removed from this cluster.*dister node reset/),
    });
  });

  it("fails with the reason of a node that the cluster refuses", { tags: "slow" }, async () => {
    cluster = new MemoryCluster();
    await cluster.bootstrap(3);
    await cluster.start(4, { minNode: 3, stateVersion: 1 });
    expect((await add(4)).body.detail).toMatch(/node4 .* has not joined yet.*supports state versions only up to 1/);
  });
});

describe("a member that lost its disk (M9, R13)", () => {
  it.each([
    ["all servers have each other as peers", { others: [1, 2, 3], own: [1, 2, 3] }],
    ["it has no peers, and is the peer of no other server", { others: [1, 2], own: [] }],
  ])("rejoins automatically and replaces its old identity if %s", async (_, { others, own }) => {
    cluster = new MemoryCluster();
    const peersOf = (number: number) => (number === 3 ? [1, 2] : others);
    const nodes = await Promise.all([1, 2, 3].map((at) => cluster.start(at, { minNode: 3, peers: peersOf(at) })));
    await ready(...nodes);
    const [first] = nodes;
    const lost = cluster.nodes.get(3)!;
    await lost.kill();
    cluster.wipe(3);
    const back = await cluster.start(3, { minNode: 3, peers: own });
    await until(() => {
      const { members } = first!.node.status!.membership;
      return members.length === 3 && voterCount(first!) === 3 && members.some(({ id }) => id === back.id);
    }, "the new member in the place of the old one");
    expect(first!.node.status!.membership.members.map(({ id }) => id)).not.toContain(lost.id);
  });
});

describe("the name of a member", () => {
  interface Shown {
    readonly id: string;
    readonly name: string;
  }
  const namesOf = async (node: TestNode): Promise<Record<string, string>> => {
    const { items } = (await request<{ items: Shown[] }>(node, "GET", "/api/v1/members")).body;
    return Object.fromEntries(items.map(({ id, name }) => [id, name]));
  };

  it("can be shared by clones, until one is restarted under its own name", async () => {
    cluster = new MemoryCluster();
    const peers = [1, 2, 3];
    const names = ["node1", "node3", "node3"];
    const nodes = await Promise.all(peers.map((number) => cluster.start(number, { peers, name: names[number - 1]! })));
    await ready(...nodes);
    const [first, second, third] = nodes.map(({ id }) => id) as [string, string, string];
    const refused = await request(nodes[0]!, "DELETE", "/api/v1/members/node3");
    expect(refused).toMatchObject({ status: 400, body: { code: "DISTER_ERR_INVALID" } });
    expect(refused.body.detail).toBe(
      `invalid node: got "node3", expected one member, by its id: ${second} (node3, 127.0.0.1:10002) or ${third} (node3, 127.0.0.1:10003)`,
    );

    await nodes[2]!.stop();
    const renamed = await cluster.start(3, { peers, name: "node2" });
    await until(() => nodes[0]!.state.membership()?.members.some(({ name }) => name === "node2"));
    await renamed.stop();
    expect(await namesOf(nodes[0]!)).toEqual({ [first]: "node1", [second]: "node3", [third]: "node2" });
    expect((await request(nodes[0]!, "DELETE", "/api/v1/members/node2")).status).toBe(204);
    expect(await namesOf(nodes[0]!)).toEqual({ [first]: "node1", [second]: "node3" });
  });
});

describe("the state version", () => {
  it("is that of the oldest initial member, and is not raised while a member cannot follow", async () => {
    cluster = new MemoryCluster();
    const peers = [1, 2, 3];
    const start = (number: number) => cluster.start(number, { minNode: 3, peers, stateVersion: number < 3 ? 3 : 2 });
    const nodes = await Promise.all(peers.map(start));
    await ready(...nodes);
    const refused = await request(nodes[0]!, "POST", "/api/v1/cluster/upgrade");
    expect(refused.body.detail).toBe(
      "the cluster's state version is 2: it cannot be raised while node3 supports only 2",
    );
    expect(nodes.map(activeVersion)).toEqual([2, 2, 2]);
  });

  it("can be raised after the `node rm` that its refusal names for a member that is gone", async () => {
    cluster = new MemoryCluster();
    const first = await cluster.start(1, { minNode: 1 });
    await ready(first);
    const gone = await cluster.start(2, { minNode: 2, peers: [1], role: ROLE.monitor });
    await ready(gone);
    await gone.stop();
    const upgrade = () => request(first, "POST", "/api/v1/cluster/upgrade");
    await expect.poll(async () => (await upgrade()).body.detail).toContain(`\`dister node rm ${gone.id}\``);
    await request(first, "DELETE", `/api/v1/members/${gone.id}`);
    expect((await upgrade()).status).toBe(200);
  });
});

describe("the cleanup of dead members", () => {
  it("removes them after the configured time, but keeps the minimum of voters", async () => {
    cluster = new MemoryCluster();
    const peers = [1, 2, 3, 4];
    const cleanup = { deadAfterMs: 300, minVoters: 3 };
    const nodes = await Promise.all(peers.map((number) => cluster.start(number, { minNode: 4, peers, cleanup })));
    await ready(...nodes);
    const [gone, next] = nodes.filter((node) => node !== cluster.leader) as [TestNode, TestNode];
    await gone.kill();
    await until(() => cluster.leader !== undefined && voterCount(cluster.leader) === 3, "one member less");
    await next.kill();
    const left = nodes.filter((node) => node !== gone && node !== next);
    // Twice the configured time, after which the leader would have removed this member as well.
    await until(() => {
      const peer = cluster.leader?.node.status?.progress.find(({ id }) => id === next.id);
      return peer !== undefined && peer.silentMs > 600;
    });
    expect(left.map(voterCount)).toEqual([3, 3]);
    expect((await request(left[0]!, "POST", "/api/v1/batch/set-keys", { still: "1" })).status).toBe(200);
  });
});
