import { until } from "@dister/testing/internal";
import { RAFT_ROLE } from "@dister/types";
import { afterEach, describe, expect, it } from "vitest";
import { MemoryCluster, ready, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
afterEach(() => cluster.close());

const waitsFor = (node: TestNode, reason: RegExp): Promise<unknown> =>
  until(() => reason.test(node.node.notReady ?? ""), `a node that waits for ${reason}`);
const clusterOf = ({ node }: TestNode): string => node.components.identity.current.clusterId;
const voters = ({ node }: TestNode): string[] =>
  node.status!.membership.members.filter(({ voter }) => voter).map(({ id }) => id);
const ids = (...nodes: TestNode[]): string[] => nodes.map(({ id }) => id).sort();

async function expectOneCluster(...nodes: TestNode[]): Promise<void> {
  await ready(...nodes);
  expect(new Set(nodes.map(clusterOf)).size).toBe(1);
  expect(clusterOf(nodes[0]!)).not.toBe("");
  const key = `by${nodes[0]!.number}`;
  expect((await request(nodes[0]!, "POST", "/api/v1/batch/set-keys", { [key]: "1" })).status).toBe(200);
  for (const node of nodes) expect((await request(node, "GET", `/api/v1/values/${key}`)).body).toBe("1");
}

describe("bootstrap", () => {
  it.each([[[1, 2, 3]], [[3, 2, 1]], [[2, 3, 1]]])("succeeds with nodes that start in the order %j", async (order) => {
    cluster = new MemoryCluster();
    const nodes: TestNode[] = [];
    for (const number of order) {
      for (const node of nodes)
        await waitsFor(node, /of the 2 other servers that MinNode requires: start the other servers/);
      nodes.push(await cluster.start(number, { minNode: 3, peers: [1, 2, 3] }));
    }
    await expectOneCluster(...nodes);
    for (const node of nodes) expect(voters(node)).toEqual(ids(...nodes));
  });

  it("requires only one known address per node", async () => {
    cluster = new MemoryCluster();
    const nodes = [
      await cluster.start(1, { minNode: 4 }),
      await cluster.start(2, { minNode: 4, peers: [1] }),
      await cluster.start(3, { minNode: 4, peers: [2] }),
      await cluster.start(4, { minNode: 4, peers: [3] }),
    ];
    await expectOneCluster(...nodes);
  });

  it("creates a cluster of one node that leads and accepts writes (E11)", async () => {
    cluster = new MemoryCluster();
    const node = await cluster.start(1, { minNode: 1 });
    await expectOneCluster(node);
    expect(voters(node)).toEqual([node.id]);
    expect(node.node.components.self.info().raft).toBe(RAFT_ROLE.leader);
  });

  it("waits for MinNode servers, and all calls return the missing number", async () => {
    cluster = new MemoryCluster();
    const nodes = await Promise.all([1, 2].map((number) => cluster.start(number, { minNode: 3, peers: [1, 2, 3] })));
    for (const node of nodes)
      await waitsFor(node, /^found 1 of the 2 other servers that MinNode requires: start the other servers/);
    for (const [method, path, body] of [
      ["POST", "/api/v1/batch/set-keys", { k: "v" }],
      ["GET", "/api/v1/values/k?consistency=local", undefined],
      ["GET", "/api/v1/services", undefined],
      ["GET", "/api/v1/services/x/balance", undefined],
      ["DELETE", "/api/v1/members/node1", undefined],
    ] as const) {
      const reply = await request(nodes[0]!, method, path, body);
      expect([path, reply.status, reply.body.code]).toEqual([path, 503, "DISTER_ERR_NOT_FORMED"]);
      expect(reply.body.detail).toBe(
        "this node is not part of a cluster: found 1 of the 2 other servers that MinNode requires: start the other servers, and list a running one in Peers",
      );
    }
    expect(nodes.map(clusterOf)).toEqual(["", ""]);
  });

  it("never includes nodes of other groups, and waits while one of them is in Peers", async () => {
    cluster = new MemoryCluster();
    const strangers = await Promise.all(
      [1, 2].map((number) => cluster.start(number, { minNode: 3, peers: [1, 2], group: "strangers" })),
    );
    const start = (peers: number[]) =>
      Promise.all([3, 4].map((number) => cluster.start(number, { minNode: 2, peers })));
    const mistaken = await start([1, 3, 4]);
    for (const node of mistaken) await waitsFor(node, /^the handshake with 127.0.0.1:10001 fails .* the same Group/);
    await Promise.all(mistaken.map((node) => node.stop()));
    const ours = await start([3, 4]);
    await expectOneCluster(...ours);
    for (const node of ours) expect(voters(node)).toEqual(ids(...ours));
    for (const node of strangers) await waitsFor(node, /^found 1 of the 2/);
  });

  it("requires a server: a monitor waits for one and joins without a vote", async () => {
    cluster = new MemoryCluster();
    const monitor = await cluster.start(1, { minNode: 1, role: 2, peers: [2] });
    await waitsFor(monitor, /only servers can bootstrap one$/);
    const server = await cluster.start(2, { minNode: 1 });
    await ready(monitor, server);
    await request(monitor, "POST", "/api/v1/batch/set-keys", { seen: "1" });
    expect((await request(monitor, "GET", "/api/v1/values/seen")).body).toBe("1");
    for (const node of [server, monitor]) expect(voters(node)).toEqual([server.id]);
  });
});

describe("a bootstrap that is interrupted", () => {
  /** Three initial members of which the last cannot store its acceptance, so that the bootstrap is incomplete. */
  async function halfDone(): Promise<{ nodes: TestNode[]; proposer: TestNode; held: TestNode; free: () => void }> {
    cluster = new MemoryCluster();
    const held = await cluster.start(3, { minNode: 3 });
    held.fileSystem.setCapacity(held.fileSystem.usedBytes);
    const peers = [1, 2, 3];
    const nodes = await Promise.all([1, 2].map((number) => cluster.start(number, { minNode: 3, peers })));
    const proposer = nodes[0]!;
    await waitsFor(
      proposer,
      /^waiting for the initial member node3 \([0-9A-F]{16}, at 127.0.0.1:10003\) to accept cluster [0-9A-F]{16}: restart it or, .*node reset/,
    );
    const free = (): void => held.fileSystem.setCapacity(Number.POSITIVE_INFINITY);
    return { nodes: [...nodes, held], proposer, held, free };
  }

  it("waits until all initial members have accepted; a majority is not sufficient", async () => {
    const { nodes, free } = await halfDone();
    expect(nodes.map(({ node }) => node.components.identity.current.accepted !== null)).toEqual([true, true, false]);
    expect(nodes.map(clusterOf)).toEqual(["", "", ""]);
    free();
    await expectOneCluster(...nodes);
  });

  async function resetAll(nodes: TestNode[], peers: number[]): Promise<TestNode[]> {
    for (const node of nodes) await node.stop();
    for (const { number } of nodes) cluster.wipe(number);
    return Promise.all(nodes.map(({ number }) => cluster.start(number, { minNode: 3, peers })));
  }

  it("starts over after an initial member is lost and the others are reset", async () => {
    const { nodes, held } = await halfDone();
    const waiting = nodes.filter((node) => node !== held);
    await held.kill();
    const substitute = await cluster.start(4, { minNode: 3, peers: [1, 2] });
    for (const node of waiting)
      await waitsFor(node, /if it is lost, run `dister node reset` on every waiting initial member/);
    await expectOneCluster(substitute, ...(await resetAll(waiting, [1, 2, 4])));
  });

  it("lets reset initial members join the cluster that another initial member has accepted", async () => {
    const { nodes, held, free } = await halfDone();
    for (const node of nodes) await node.kill();
    free();
    const other = await cluster.start(held.number, { minNode: 1 });
    await expectOneCluster(other);
    const waiting = await Promise.all([1, 2].map((number) => cluster.start(number, { minNode: 3 })));
    for (const node of waiting)
      await waitsFor(node, /accepted another bootstrap proposal: run `dister node reset` here/);
    await expectOneCluster(other, ...(await resetAll(waiting, [1, 2, 3])));
  });

  it("continues without the proposer and completes after its restart", async () => {
    const { nodes, proposer, held, free } = await halfDone();
    const accepted = proposer.node.components.identity.current.accepted!;
    await proposer.kill();
    proposer.fileSystem.crash();
    free();
    await until(() => held.node.components.identity.current.accepted !== null);
    const back = await cluster.start(proposer.number, { minNode: 3 });
    expect(back.id).toBe(proposer.id);
    expect(back.node.components.identity.current.accepted).toEqual(accepted);
    const others = nodes.filter((node) => node !== proposer);
    await expectOneCluster(back, ...others);
    expect(clusterOf(back)).toBe(accepted.clusterId);
  });
});

describe("a node that was bootstrapped", () => {
  it("restarts without configured addresses", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3);
    await request(nodes[0]!, "POST", "/api/v1/batch/set-keys", { before: "1" });
    const identity = clusterOf(nodes[0]!);
    await Promise.all(nodes.map((node) => node.kill()));
    const back = await Promise.all([1, 2, 3].map((number) => cluster.start(number, { minNode: 3 })));
    await ready(...back);
    expect(back.map(clusterOf)).toEqual([identity, identity, identity]);
    for (const node of back) expect((await request(node, "GET", "/api/v1/values/before")).body).toBe("1");
  });

  it("counts unreachable members towards the quorum (M10)", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3);
    const [left, ...gone] = nodes;
    await Promise.all(gone.map((node) => node.kill()));
    await waitsFor(left!, /^no leader$/);
    expect(voters(left!)).toEqual(ids(...nodes));
    const again = await cluster.start(left!.number === 1 ? 2 : 1, { minNode: 3 });
    await expectOneCluster(left!, again);
    expect(voters(again)).toEqual(ids(...nodes));
  });
});

describe("joining", () => {
  it("works through a follower, and the learner votes only after it has caught up (M7)", async () => {
    cluster = new MemoryCluster();
    const initialMembers = await cluster.bootstrap(2);
    const follower = initialMembers.find((node) => node !== cluster.leader)!;
    const pairs = Object.fromEntries(Array.from({ length: 500 }, (_, i) => [`k${i}`, String(i)]));
    for (let round = 0; round < 5; round++) await request(follower, "POST", "/api/v1/batch/set-keys", pairs);
    const seen: boolean[] = [];
    const stop = follower.state.onChange(() => undefined);
    const joiner = await cluster.start(3, { minNode: 3, peers: [follower.number] });
    await until(() => {
      const member = follower.node.status!.membership.members.find(({ id }) => id === joiner.id);
      if (member !== undefined && seen.at(-1) !== member.voter) seen.push(member.voter);
      return member?.voter === true;
    });
    stop();
    expect(seen).toEqual([false, true]);
    expect((await request(joiner, "GET", "/api/v1/values/k499")).body).toBe("499");
    await expectOneCluster(...initialMembers, joiner);
  });

  it("works if only a follower has the address of the new node", async () => {
    cluster = new MemoryCluster();
    const initialMembers = await cluster.bootstrap(3);
    const joiner = await cluster.start(4, { minNode: 3 });
    await waitsFor(joiner, /^found 0 of the 2 other servers/);
    const follower = initialMembers.find((node) => node !== cluster.leader)!;
    await follower.kill();
    const back = await cluster.start(follower.number, { minNode: 3, peers: [4] });
    await until(() => back.node.status?.membership.members.some(({ id }) => id === joiner.id) === true);
    await expectOneCluster(...initialMembers.filter((node) => node !== follower), back, joiner);
  });

  it("does not count a learner towards the quorum, so that its failure blocks nothing (M7, M8)", async () => {
    cluster = new MemoryCluster();
    const [first] = await cluster.bootstrap(1);
    const monitor = await cluster.start(2, { minNode: 1, role: 2, peers: [1] });
    await ready(monitor);
    await monitor.kill();
    expect((await request(first!, "POST", "/api/v1/batch/set-keys", { alone: "1" })).status).toBe(200);
  });

  it("does not happen if the node finds two clusters of its group", async () => {
    cluster = new MemoryCluster();
    const first = await cluster.start(1, { minNode: 1 });
    const second = await cluster.start(2, { minNode: 1 });
    await ready(first, second);
    expect(clusterOf(first)).not.toBe(clusterOf(second));
    await request(first, "POST", "/api/v1/batch/add-members", { addresses: ["127.0.0.1:10002"] });
    const third = await cluster.start(3, { minNode: 1, peers: [1, 2], connectedTo: [first, second] });
    await waitsFor(third, /^found 2 clusters of this group: keep one, and run `dister node reset`/);
    for (const node of [first, second]) expect(voters(node)).toEqual([node.id]);
    expect(clusterOf(third)).toBe("");
  });
});

describe("stopping", () => {
  it("transfers leadership first, so that writes on other nodes succeed (T3)", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3);
    const leader = cluster.leader!;
    const others = nodes.filter((node) => node !== leader);
    const writes = others.flatMap((node) =>
      Array.from({ length: 10 }, (_, i) =>
        request(node, "POST", "/api/v1/batch/set-keys", { [`stop${node.number}-${i}`]: "1" }),
      ),
    );
    await leader.stop();
    expect((await Promise.all(writes)).map(({ status }) => status)).toEqual(writes.map(() => 200));
    await expectOneCluster(...others);
  });

  it("works during discovery and closes the API", async () => {
    cluster = new MemoryCluster();
    const node = await cluster.start(1, { minNode: 2, peers: [2] });
    await node.stop();
    await expect(fetch(`${node.url}/health/ready`)).rejects.toThrow();
    expect(clusterOf(node)).toBe("");
  });
});
