import { afterEach, describe, expect, it } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";

let cluster: DaemonCluster;
afterEach(() => cluster.close());

describe("nodes whose Ip differs from their configured peer address", () => {
  it("keep their connections and their leader", async () => {
    // Every node announces localhost, but Peers has 127.0.0.1. A slow machine must not cause an election.
    cluster = await DaemonCluster.start(3, ["--Ip=localhost", "--TimeoutMs=5000"]);
    const leader = await cluster.leader();
    const term = async (): Promise<unknown> => {
      const status = (await api(cluster.url(leader), "GET", "/api/v1/cluster/status")).data as {
        raft: { term: number };
      };
      return status.raft.term;
    };
    const before = await term();
    // Longer than the interval between two requests to a configured address.
    const end = performance.now() + 5_000;
    for (let i = 0; performance.now() < end; i++) {
      expect(await api(cluster.url(i % 3), "POST", "/api/v1/batch/set-keys", { [`k${i}`]: "v" })).toMatchObject({
        status: 200,
      });
    }
    expect(await term()).toBe(before);
    const moved = cluster.slots.filter(({ daemon }) => daemon!.output.includes("connection to the leader closed"));
    expect(moved).toEqual([]);
  });
});
