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
  const web = { name: "web", type: "tcp", instances: [{ host: "127.0.0.1", port, intervalMs: 100 }] };
  await request(nodes[0]!, "POST", "/service", [web]);
  const remaining = nodes[2]!;
  const paths = ["/balance?name=web", "/balance?name=web&count=1&explain=1", "/service?name=web", "/service"];
  await until(async () => (await request(remaining, "GET", paths[0]!)).status === 200, "an instance");
  for (const path of paths) expect((await request(remaining, "GET", path)).body).not.toHaveProperty("stale");

  for (const node of nodes.slice(0, 2)) await node.kill();
  await until(() => remaining.node.status?.leader === null, "no leader");
  const ages: number[] = [];
  for (const path of paths) {
    const { status, body } = await request(remaining, "GET", path);
    expect([status, body]).toMatchObject([200, { stale: true, logId: remaining.state.appliedLogId() }]);
    ages.push(body.ageMs!);
  }
  expect(ages).toEqual(ages.toSorted((a, b) => a - b));
  // It can have been registered in the meantime.
  const missing = await request(remaining, "GET", "/service?name=missing");
  expect([missing.status, missing.body.code]).toEqual([503, "DISTER_ERR_BEHIND"]);

  // After a restart, the age is unknown.
  await remaining.kill();
  const again = await cluster.start(3, { minNode: 3, peers: [1, 2, 3] });
  const { body } = await request(again, "GET", "/balance?name=web");
  expect(body).toMatchObject({ stale: true });
  expect(body).not.toHaveProperty("ageMs");

  await cluster.start(1, { minNode: 3, peers: [1, 2, 3] });
  await until(async () => (await request(again, "GET", "/balance?name=web")).body.stale === undefined, "a leader");
});
