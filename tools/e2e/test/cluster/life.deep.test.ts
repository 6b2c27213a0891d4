import { rmSync } from "node:fs";
import { join } from "node:path";
import { eventually, until } from "@dister/testing/internal";
import type { ConfigInput } from "@dister/types";
import { afterAll, expect, test } from "vitest";
import { DaemonCluster } from "../../../../apps/daemon/test/daemons.ts";
import { Operator } from "./operator.ts";

const cluster = new DaemonCluster();
const operator = new Operator(cluster);
afterAll(() => cluster.close());

/** Starts a node that knows the addresses of only these other nodes. */
async function startKnowing(known: readonly number[], config: ConfigInput = {}): Promise<number> {
  const Peers = known.map((node) => `127.0.0.1:${cluster.slots[node]!.ports.raft}`);
  const node = await cluster.addSlot({ MinNode: 3, Peers, ...config });
  cluster.run(node);
  return node;
}

test("an operator bootstraps, extends, repairs, and restores a cluster with the command line", async () => {
  // One known address for each node is enough.
  const a = await startKnowing([]);
  const b = await startKnowing([a]);
  const c = await startKnowing([b]);
  await operator.settled(a, [a, b, c]);
  await operator.data(a, "kv", "set", "color", "blue");

  const d = await startKnowing([c]);
  const removed = await operator.settled(d, [a, b, c, d]);
  expect(await operator.data(d, "kv", "get", "color")).toBe("blue");

  // When the leader is removed, another server is elected.
  const servers = [a, b, c, d].filter((node) => node !== removed);
  const first = servers[0]!;
  await operator.data(first, "node", "rm", cluster.slots[removed]!.name);
  const leader = await operator.settled(first, servers);
  expect(servers).toContain(leader);
  await cluster.kill(removed, "SIGTERM");

  // A monitor stores everything without a vote. A client node stores nothing, and is not a member.
  const monitor = await startKnowing([first], { Role: "monitor" });
  const client = await startKnowing(servers, { Role: "client" });
  await operator.settled(monitor, servers, [monitor]);
  await operator.data(monitor, "kv", "set", "shape", "round");
  expect(await operator.data(monitor, "kv", "get", "shape")).toBe("round");
  await cluster.ready([client]);
  await eventually(() => operator.data(client, "kv", "set", "size", "7"));
  expect(await operator.data(client, "kv", "get", "size")).toBe("7");
  await operator.settled(first, servers, [monitor]);

  // A server that has lost its data joins again, in the place of its old id.
  const wiped = servers.find((node) => node !== leader)!;
  const { name, directory } = cluster.slots[wiped]!;
  const idOfWiped = async () => (await operator.members(leader)).find((member) => member.name === name)?.id;
  const oldId = await until(idOfWiped);
  await cluster.kill(wiped);
  rmSync(directory, { recursive: true });
  cluster.run(wiped);
  await until(
    async () => ![undefined, oldId].includes(await idOfWiped()),
    () => `a new id of ${name}\n${cluster.logs}`,
  );
  await operator.settled(leader, servers, [monitor]);

  // A backup is saved while the cluster runs, and is restored into a new cluster.
  const backup = join(cluster.directory, "today.backup");
  await operator.data(client, "kv", "set", "when", "before the backup");
  await operator.data(leader, "snapshot", "save", backup);
  await operator.data(leader, "kv", "set", "when", "after the backup");
  expect(await operator.data(null, "snapshot", "inspect", backup)).toMatchObject({ keys: 4 });
  const restored = await cluster.addSlot({ MinNode: 1, Peers: [] });
  await operator.data(null, "snapshot", "restore", backup, "--force", `--cfg=${cluster.writeConfig(restored)}`);
  cluster.run(restored);
  await operator.settled(restored, [restored]);
  expect(await operator.data(restored, "kv", "get", "when")).toBe("before the backup");
  const clusterAt = (node: number) => until(async () => (await operator.status(node)).cluster);
  expect(await clusterAt(restored)).not.toBe(await clusterAt(leader));

  const ends = await Promise.all(cluster.running.map((node) => cluster.kill(node, "SIGTERM")));
  expect(ends.map(({ code }) => code)).toEqual([0, 0, 0, 0, 0, 0]);
});
