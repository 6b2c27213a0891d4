import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { connect } from "@dister/client";
import { expect, test } from "vitest";
import type { DaemonCluster } from "./daemons.ts";
import { bootstrap, PRESENT, roll, SERVERS, start, stateHashes } from "./upgrade/rolling.ts";

const MARKER = "old-password";

function filesWithMarker({ directory }: DaemonCluster): string[] {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return paths.filter((path) => readFileSync(path).includes(MARKER)).map((path) => relative(directory, path));
}

test("after a purge, no file of a server has the value, whether it runs on, restarts, crashes, or was away", async () => {
  const cluster = await bootstrap(4, PRESENT);
  await using client = connect({ urls: cluster.url(0) });
  await client.kv.set("kept", "value");
  // Most pages of a large value stay in the database after its deletion.
  await client.kv.set("password", MARKER.repeat(2_000));
  // A member writes to its database at a stop, and only what it has applied by then.
  await stateHashes(cluster, [...SERVERS, 3]);
  await roll(cluster, [1, 2], PRESENT);
  await cluster.kill(3, "SIGTERM");
  for (const file of [/node1.*dlog/, /node2.*state\.db/, /node4.*state\.db/]) {
    expect(filesWithMarker(cluster).join("\n")).toMatch(file);
  }

  await client.kv.delete("password");
  await client.kv.purge("password");
  await stateHashes(cluster, SERVERS);
  await roll(cluster, [1], PRESENT);
  await cluster.kill(2);
  await start(cluster, 2);
  await expect.poll(() => filesWithMarker(cluster).filter((path) => !path.startsWith("node4"))).toEqual([]);
  await start(cluster, 3);
  await expect.poll(() => filesWithMarker(cluster)).toEqual([]);

  await roll(cluster, [0], PRESENT);
  expect(await client.kv.get("kept")).toBe("value");
  expect((await stateHashes(cluster, [...SERVERS, 3])).size).toBe(1);
});
