import { connect } from "@dister/client";
import { expect, it, onTestFinished } from "vitest";
import { Backend } from "../../../../packages/server/test/backend.ts";
import { MemoryCluster, request } from "../../../../packages/server/test/memory-cluster.ts";

it("a balancer uses unreachable instances only while no instance passes", { tags: "slow" }, async () => {
  const cluster = new MemoryCluster();
  onTestFinished(async () => {
    await cluster.close();
    await Backend.closeAll();
  });
  const [node] = await cluster.bootstrap(1);
  const backends = await Backend.some(4);
  const checks = [{ type: "http", url: "/", intervalMs: 100, timeoutMs: 500 }];
  const instances = backends.map(({ port }) => ({ host: "127.0.0.1", port, checks }));
  await request(node!, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "web", instances }]);
  await using caller = connect({ urls: node!.url });
  const states = async () => (await caller.services.get("web"))!.instances.map(({ state }) => state).sort();
  await expect.poll(states).toEqual(["passing", "passing", "passing", "passing"]);

  for (const backend of backends.slice(1)) backend.hangs = true;
  await expect.poll(states).toEqual(["critical", "critical", "critical", "passing"]);
  using balancer = await caller.balancer("web", { policy: "round-robin" });
  const picks = () => [...new Set(backends.map(() => balancer.pick()))];
  expect(picks()).toMatchObject([{ state: "passing" }]);

  backends[0]!.hangs = true;
  await expect.poll(picks).toMatchObject(backends.map(() => ({ lastResort: true })));
});
