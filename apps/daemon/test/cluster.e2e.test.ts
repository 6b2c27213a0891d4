import { afterEach, describe, expect, it } from "vitest";
import { api, DaemonCluster, itemsOf } from "./daemons.ts";
import { WriteLoad } from "./write-load.ts";

let cluster: DaemonCluster;
afterEach(() => cluster.close());

async function read(i: number, key: string, consistency = "linearizable"): Promise<unknown> {
  return (await api(cluster.url(i), "GET", `/api/v1/values/${key}?consistency=${consistency}`)).data;
}

describe("a cluster of three processes", () => {
  it("returns a write at every node, and immediately by a local read at the node that accepted it", async () => {
    cluster = await DaemonCluster.start(3);
    for (const i of [0, 1, 2]) {
      expect(await api(cluster.url(i), "POST", "/api/v1/batch/set-keys", { [`k${i}`]: `v${i}` })).toMatchObject({
        status: 200,
      });
      expect(await read(i, `k${i}`, "local")).toBe(`v${i}`);
    }
    for (const at of [0, 1, 2]) for (const i of [0, 1, 2]) expect(await read(at, `k${i}`)).toBe(`v${i}`);
  });

  it("applies every acknowledged write exactly once while the leader is killed three times", async () => {
    cluster = await DaemonCluster.start(3);
    const load = new WriteLoad(cluster);
    load.start({ perSecond: 100 });
    for (let round = 0; round < 3; round++) {
      await load.acknowledge(40);
      const leader = await cluster.leader();
      await cluster.kill(leader);
      await load.acknowledge(20);
      cluster.run(leader);
      await load.easeDuring(() => cluster.ready());
    }
    const { acknowledged } = await load.stop();
    for (const at of [0, 1, 2]) {
      const found = await load.found(at);
      expect(acknowledged.filter((key) => !found.has(key))).toEqual([]);
      // Each key is written by one request, so a second version means that a request was applied twice.
      expect([...found].filter(([, version]) => version !== 1)).toEqual([]);
    }
  });

  it("has every acknowledged write after all nodes are killed at once and restarted", async () => {
    cluster = await DaemonCluster.start(3);
    const load = new WriteLoad(cluster);
    load.start({ perSecond: 200 });
    await load.acknowledge(100);
    await Promise.all([0, 1, 2].map((i) => cluster.kill(i)));
    const { acknowledged } = await load.stop();
    for (const i of [0, 1, 2]) cluster.run(i);
    await cluster.ready();
    for (const at of [0, 1, 2]) {
      const found = await load.found(at);
      expect(acknowledged.filter((key) => !found.has(key))).toEqual([]);
      expect([...found.values()].every((version) => version === 1)).toBe(true);
    }
  });

  it("continues with two of three nodes, and rejects reads and writes with one", async () => {
    cluster = await DaemonCluster.start(3);
    await cluster.kill(await cluster.leader());
    const [a, b] = cluster.running as [number, number];
    expect(await api(cluster.url(a), "POST", "/api/v1/batch/set-keys", { two: "nodes" })).toMatchObject({
      status: 200,
    });
    await cluster.kill(b);
    expect(await api(cluster.url(a), "POST", "/api/v1/batch/set-keys", { one: "node" })).toMatchObject({
      code: expect.any(String),
    });
    expect(await api(cluster.url(a), "GET", "/api/v1/values/two")).toMatchObject({ code: expect.any(String) });
    expect(await read(a, "two", "local")).toBe("nodes");
  });

  it("accepts a fourth node, which has all keys and the complete member list", async () => {
    cluster = await DaemonCluster.start(3);
    await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { early: "bird" });
    const fourth = await cluster.add({});
    expect(await read(fourth, "early")).toBe("bird");
    const nodes = itemsOf<{ name: string }>(await api(cluster.url(fourth), "GET", "/api/v1/members"));
    expect(nodes.map(({ name }) => name).sort()).toEqual(["node1", "node2", "node3", "node4"]);
  });

  it("transfers leadership without a failed write on a graceful stop of the leader, which exits with 0", async () => {
    cluster = await DaemonCluster.start(3);
    const load = new WriteLoad(cluster);
    load.start({ perSecond: 100 });
    await load.acknowledge(30);
    const leader = await cluster.leader();
    const ended = await cluster.kill(leader, "SIGTERM");
    expect(ended).toMatchObject({ code: 0, signal: null });
    await load.acknowledge(30);
    const { acknowledged, refused } = await load.stop();
    expect(refused).toEqual([]);
    const found = await load.found(cluster.running[0]!);
    expect(acknowledged.filter((key) => !found.has(key))).toEqual([]);
  });
});
