import { until } from "@dister/testing/internal";
import { afterEach, describe, expect, it } from "vitest";
import { api, DaemonCluster, itemsOf } from "./daemons.ts";

let cluster: DaemonCluster;
afterEach(() => cluster.close());

/** Names of the voters, as reported by a node. */
async function voters(at: number): Promise<string[]> {
  const members = itemsOf<{ name: string; voter: boolean }>(await api(cluster.url(at), "GET", "/api/v1/members"));
  return members.filter(({ voter }) => voter).map(({ name }) => name);
}

async function restart(i: number, role: "server" | "monitor"): Promise<void> {
  await cluster.kill(i, "SIGTERM");
  cluster.slots[i]!.config.Role = role;
  cluster.run(i);
  await cluster.ready([i]);
}

describe("a change of the role with a restart", () => {
  it("removes the vote of a monitor and restores it for a server, also for the leader", async () => {
    cluster = await DaemonCluster.start(3);
    const node = await cluster.leader();
    const other = (node + 1) % 3;
    await restart(node, "monitor");
    await until(async () => !(await voters(other)).includes(`node${node + 1}`));
    expect(await voters(other)).toHaveLength(2);
    expect(await api(cluster.url(node), "POST", "/api/v1/batch/set-keys", { k: "as monitor" })).toMatchObject({
      status: 200,
    });
    await restart(node, "server");
    await until(async () => (await voters(other)).length === 3);
    expect((await api(cluster.url(node), "GET", "/api/v1/values/k")).data).toBe("as monitor");
  });
});
