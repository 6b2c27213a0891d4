import { afterAll, expect, it } from "vitest";
import { MemoryCluster, ready, request } from "./memory-cluster.ts";

const cluster = new MemoryCluster();
afterAll(() => cluster.close());

it("a drain can wait longer than the idle timeout of connections", async () => {
  const nodes = await Promise.all(
    [1, 2, 3].map((number) => cluster.start(number, { minNode: 3, peers: [1, 2, 3], idleMs: 500 })),
  );
  await ready(...nodes);
  const leader = cluster.leader!;
  const instance = { id: "a", host: "127.0.0.1", port: 1, checks: [{ type: "tcp", intervalMs: 60_000 }] };
  await request(leader, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "web", instances: [instance] }]);
  // An unreachable member uses the complete wait.
  await nodes.find((node) => node !== leader)!.kill();
  const { status, body } = await request(leader, "PUT", "/api/v1/services/web/instances/a/mode?waitMs=1500", {
    mode: "draining",
  });
  expect([status, body]).toMatchObject([
    200,
    { changed: 1, propagation: { acknowledged: 2, pending: [expect.any(String)] } },
  ]);
});
