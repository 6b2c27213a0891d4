import type { NodeProblem } from "@dister/types";
import { afterEach, expect, it } from "vitest";
import { MemoryCluster, ready, request } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";

let cluster: MemoryCluster;
afterEach(() => cluster.close());

async function problemsAt(node: { url: string }): Promise<string[]> {
  const { body } = await request<{ nodeProblems: NodeProblem[] }>(node, "GET", "/api/v1/cluster/status");
  return body.nodeProblems.map(({ type, node: name }) => `${type} ${name}`);
}

it("every node lists the problem of a follower, also if it cannot call the leader", { tags: "slow" }, async () => {
  cluster = new MemoryCluster();
  const nodes = await cluster.bootstrap(3);
  const client = await cluster.startClient(9, { peers: [1] });
  await ready(client);
  const leader = cluster.leader!;
  const [faulty, other] = nodes.filter((one) => one !== leader);
  Object.assign(faulty!.node.components.host!, { certificateEndMs: () => 0 });
  const problem = `certificate node${faulty!.number}`;
  for (const node of [...nodes, client]) await expect.poll(() => problemsAt(node)).toEqual([problem]);

  cluster.network.cut(other!.id, leader.id, ["call"]);
  await expect
    .poll(async () => (await problemsAt(other!)).sort())
    .toEqual([problem, `memberSlow node${leader.number}`]);
});

it("quota: the list of owners shows what fills a quota, and a deletion ends the problem", async () => {
  const secured = await securedCluster();
  cluster = secured.cluster;
  const { client, root, asRoot } = secured;
  const token = bearer(await secured.tokenWith(["kv:write"], { name: "shop", quota: { bytes: 100_000 } }));
  const status = async () => (await request(client, "GET", "/api/v1/cluster/status", undefined, bearer(root))).body;
  await request(client, "POST", "/api/v1/batch/set-keys", { kept: "intact", large: "x".repeat(85_000) }, token);
  await expect.poll(status).toMatchObject({ nodeProblems: [{ type: "quota" }] });
  expect((await asRoot<{ items: unknown[] }>("GET", "/api/v1/owners")).body.items[0]).toMatchObject({ owner: "shop" });
  await request(client, "POST", "/api/v1/batch/delete-keys", ["large"], token);
  await expect.poll(status).toMatchObject({ nodeProblems: [] });
  expect((await asRoot("GET", "/api/v1/values/kept")).body).toBe("intact");
});
