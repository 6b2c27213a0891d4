import { until } from "@dister/testing/internal";
import { afterEach, expect, it } from "vitest";
import { Backend } from "./backend.ts";
import { MemoryCluster, request } from "./memory-cluster.ts";

const cluster = new MemoryCluster();
afterEach(async () => {
  await cluster.close();
  await Backend.closeAll();
});

it("a server without a leader returns its known services, marked as stale with their age", async () => {
  const nodes = await cluster.bootstrap(3);
  const { port } = await Backend.open();
  const web = { name: "web", instances: [{ host: "127.0.0.1", port, checks: [{ type: "tcp", intervalMs: 100 }] }] };
  await request(nodes[0]!, "POST", "/api/v1/batch/set-services?replace=true", [web]);
  const remaining = nodes[2]!;
  const paths = [
    "/api/v1/services/web/balance",
    "/api/v1/services/web/balance/explain?count=1",
    "/api/v1/services/web",
    "/api/v1/services",
  ];
  await until(async () => (await request(remaining, "GET", paths[0]!)).status === 200, "an instance");
  for (const path of paths) expect((await request(remaining, "GET", path)).isStale).toBe(false);

  for (const node of nodes.slice(0, 2)) await node.kill();
  await until(() => remaining.node.status?.leader === null, "no leader");
  const ages: number[] = [];
  for (const path of paths) {
    const { status, headers } = await request(remaining, "GET", path);
    expect([status, Number(headers.get("x-dister-logid"))]).toEqual([200, remaining.state.appliedLogId()]);
    expect(headers.get("x-dister-stale")).toMatch(/^\d+$/);
    ages.push(Number(headers.get("x-dister-stale")));
  }
  expect(ages).toEqual(ages.toSorted((a, b) => a - b));
  // It can have been registered in the meantime.
  const missing = await request(remaining, "GET", "/api/v1/services/missing");
  expect([missing.status, missing.body.code]).toEqual([503, "DISTER_ERR_BEHIND"]);

  // After a restart, the age is unknown.
  await remaining.kill();
  const again = await cluster.start(3, { minNode: 3, peers: [1, 2, 3] });
  const { headers } = await request(again, "GET", "/api/v1/services/web/balance");
  expect(headers.get("x-dister-stale")).toBe("unknown");

  await cluster.start(1, { minNode: 3, peers: [1, 2, 3] });
  await until(async () => !(await request(again, "GET", "/api/v1/services/web/balance")).isStale, "a leader");
});
