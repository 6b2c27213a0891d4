import { until } from "@dister/testing/internal";
import { afterEach, describe, expect, it } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
afterEach(() => cluster.close());

async function get(node: TestNode, key: string): Promise<unknown> {
  const { body } = await request(node, "GET", `/api/v1/values/${encodeURIComponent(key)}`);
  return body;
}

describe("a cluster of three", () => {
  it("is bootstrapped by its nodes and accepts reads and writes on each", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3);
    for (const node of nodes) {
      const reply = await request(node, "POST", "/api/v1/batch/set-keys", { [`from${node.number}`]: "v" });
      expect(reply.status).toBe(200);
    }
    for (const node of nodes) for (const other of nodes) expect(await get(node, `from${other.number}`)).toBe("v");
    const ids = new Set(nodes.map(({ node }) => node.components.identity.current.clusterId));
    expect(ids.size).toBe(1);
  });

  it("continues after the loss of its leader without losing acknowledged writes", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3);
    await request(nodes[0]!, "POST", "/api/v1/batch/set-keys", { before: "1" });
    const old = cluster.leader!;
    await old.kill();
    const left = nodes.filter((node) => node !== old);
    const written = await Promise.all(
      left.map((node) => request(node, "POST", "/api/v1/batch/set-keys", { [`after${node.number}`]: "2" })),
    );
    expect(written.map(({ status }) => status)).toEqual([200, 200]);
    for (const node of left) expect(await get(node, "before")).toBe("1");
    const back = await cluster.start(old.number, { minNode: 3, peers: [1, 2, 3] });
    await until(() => back.node.notReady === undefined);
    for (const node of left) expect(await get(back, `after${node.number}`)).toBe("2");
  });

  it("adds a fourth server as a learner and promotes it to voter", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3);
    await request(nodes[0]!, "POST", "/api/v1/batch/set-keys", { early: "1" });
    const fourth = await cluster.start(4, { minNode: 2, peers: [2] });
    await until(() => fourth.node.status?.membership.members.find(({ id }) => id === fourth.id)?.voter === true);
    expect(await get(fourth, "early")).toBe("1");
    expect((await request<{ items: unknown[] }>(nodes[0]!, "GET", "/api/v1/members")).body.items).toHaveLength(4);
  });
});
