import { setTimeout } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { api, DaemonCluster, itemsOf } from "./daemons.ts";

const LEASE_MS = 8_000;

test("a leader that was paused for longer than the lease of an agent does not end it", async () => {
  const cluster = await DaemonCluster.start(1);
  onTestFinished(() => cluster.close());
  const agent = await cluster.add({ Role: "client", Agent: { leaseMs: LEASE_MS } });
  const service = [{ name: "web", instances: [{ host: "127.0.0.1", port: 1, checks: [] }] }];
  expect((await api(cluster.url(agent), "POST", "/api/v1/batch/set-services", service)).status).toBe(200);
  const leases = async () =>
    itemsOf<{ id: number }>(await api(cluster.url(0), "GET", "/api/v1/leases")).map(({ id }) => id);
  const before = await leases();
  expect(before).toHaveLength(1);

  // The pause is the fault itself.
  const { pid } = cluster.slots[0]!.daemon!;
  process.kill(pid, "SIGSTOP");
  await setTimeout(LEASE_MS + 1_000);
  process.kill(pid, "SIGCONT");
  // A write, so that an expiry is applied before the next read.
  expect((await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { a: "1" })).status).toBe(200);
  expect(await leases()).toEqual(before);
});
