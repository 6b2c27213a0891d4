import { until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { DaemonCluster } from "../../../../apps/daemon/test/daemons.ts";
import { Operator } from "./operator.ts";

test("writes go on when three servers are added, and the three old ones stop without `node rm`", async () => {
  const cluster = await DaemonCluster.start(3);
  onTestFinished(() => cluster.close());
  const operator = new Operator(cluster);
  const old = [0, 1, 2];
  const added = [await cluster.add({}), await cluster.add({}), await cluster.add({})];
  const at = added[0]!;
  await operator.settled(at, [...old, ...added]);

  for (const node of old) {
    const { name } = cluster.slots[node]!;
    await cluster.kill(node, node === 1 ? "SIGKILL" : "SIGTERM");
    await until(
      async () => (await operator.members(at)).some((member) => member.name === name && !member.voter),
      `${name} to lose its vote`,
    );
    await operator.data(at, "kv", "set", "stopped", name);
  }
  const { output } = await operator.type(at, "status");
  for (const node of old) expect(output).toContain(`${cluster.slots[node]!.name}: The member does not answer`);

  // The three new servers tolerate a failure, as any three do.
  await cluster.kill(added[2]!);
  await operator.data(at, "kv", "set", "stopped", "four");

  for (const node of [...old, added[2]!]) cluster.run(node);
  await operator.settled(at, [...old, ...added]);
  expect(await operator.data(0, "kv", "get", "stopped")).toBe("four");
});
