import { expect, onTestFinished, test } from "vitest";
import { startTestCluster } from "../src/testing/index.ts";

const MARKER = "old-password";
const PATHS = [
  "/api/v1/history/env?limit=20",
  "/api/v1/watch/changes?key=env&from=0&waitMs=0&previous=true",
  "/api/v1/watch/changes?key=env&from=0&waitMs=0&recent=true",
];

test("purged values stay erased after a crash and a restart, also at a server that was down during the purge", async () => {
  const cluster = await startTestCluster(3);
  onTestFinished(cluster.stop);
  await cluster.add({ Role: "client" });
  const countLeaks = async (): Promise<number> => {
    let count = 0;
    for (const url of [
      ...cluster.urls.flatMap((node) => PATHS.map((path) => node + path)),
      `${cluster.urls[0]}/api/v1/cluster/snapshot`,
    ]) {
      const reply = await fetch(url);
      if (!reply.ok) throw new Error(`${url}: ${await reply.text()}`);
      if ((await reply.text()).includes(MARKER)) count++;
    }
    return count;
  };
  const { kv } = cluster.client;
  for (const value of [MARKER, "new"]) await kv.set("env", value);
  await expect.poll(countLeaks).toBe(4 * PATHS.length + 1);
  await cluster.kill(2, "SIGTERM");
  await kv.purge("env");
  for (const node of [0, 1]) await cluster.kill(node);
  for (const _ of ["from the log", "from a checkpoint"]) {
    await cluster.restart(0, 1, 2);
    await expect.poll(countLeaks).toBe(0);
  }
  expect(await kv.record("env")).toMatchObject({ value: "new", version: 2 });
});
