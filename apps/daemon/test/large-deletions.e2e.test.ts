import { expect, onTestFinished, test } from "vitest";
import { startTestCluster } from "../src/testing/test-cluster.ts";

test.each([
  { what: "the end of a lease with 10,000 keys", writes: 10, length: 1_000, value: "" },
  { what: "deleting 40 values of 1 MB", writes: 40, length: 1, value: "x".repeat(1_000_000) },
])("$what costs no watch its position and no other key its history", async ({ writes, length, value }) => {
  const cluster = await startTestCluster(1);
  onTestFinished(cluster.stop);
  const { client } = cluster;
  const lease = await client.lease();
  for (let write = 0; write < writes; write++) {
    const pairs = Array.from({ length }, (_, at) => [`jobs/${write}/${at}`, value]);
    await client.kv.set(Object.fromEntries(pairs), { lease: lease.id });
  }
  await client.kv.set("config", "old");
  const { logId } = await client.kv.set("config", "new");
  if (length > 1) await lease.release();
  else for (let write = 0; write < writes; write++) await client.kv.delete(`jobs/${write}/0`);

  const watch = async (target: string) =>
    (await fetch(`${cluster.urls[0]}/api/v1/watch/changes?${target}&from=${logId}&waitMs=0`)).json();
  const check = async (): Promise<void> => {
    expect.soft((await client.kv.history("config")).versions).toMatchObject([{ value: "old" }]);
    expect.soft(await watch("prefix=config")).toMatchObject({ events: [] });
    expect.soft(await watch("prefix=jobs/")).toMatchObject({ events: { length: writes * length } });
  };
  await check();
  await cluster.kill(0, "SIGTERM");
  await cluster.restart(0);
  await check();
});
