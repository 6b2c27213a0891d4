import { isLocalAddress, until } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { RELAY_HOST, relayedCluster } from "./relayed-cluster.ts";
import { ask } from "./upgrade/rolling.ts";

const VALUE = "the password of the database".repeat(1_000);

test.runIf(await isLocalAddress(RELAY_HOST)).for([
  ["", true],
  ["a-long-and-random-secret", false],
] as const)("with the Secret %j, a relay between two servers sees a stored value: %s", async ([Secret, isReadable]) => {
  const { cluster, takeTraffic } = await relayedCluster(2, { Secret });
  for (const node of [0, 1]) {
    takeTraffic();
    expect((await ask(cluster, node, "PUT /api/v1/keys/key", { value: VALUE })).status).toBeLessThan(300);
    // While the second server has no vote, the write is acknowledged before it has reached that server.
    let traffic = Buffer.alloc(0);
    await until(() => {
      traffic = Buffer.concat([traffic, takeTraffic()]);
      return traffic.length > VALUE.length;
    });
    expect(traffic.includes("password")).toBe(isReadable);
  }
});
