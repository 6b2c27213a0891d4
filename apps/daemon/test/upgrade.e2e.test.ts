import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { STATE_VERSION } from "@dister/store/internal";
import { until } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { TestDirectory } from "../src/testing/test-directory.ts";
import { type ApiAnswer, api, type DaemonCluster } from "./daemons.ts";
import { buildPlantedRelease, NEXT_VERSION } from "./upgrade/planted-release.ts";
import {
  ask,
  bootstrap,
  finish,
  lead,
  PRESENT,
  roll,
  SERVERS,
  start,
  stateHashes,
  statusOf,
  underLoad,
} from "./upgrade/rolling.ts";

const builds = new TestDirectory();
let planted: string;
beforeAll(async () => {
  planted = await buildPlantedRelease(builds.path);
});
afterAll(() => builds.remove());

/** Writes "value" through a node, and returns what the state machine has stored. */
async function stored(cluster: DaemonCluster, node: number, key: string): Promise<unknown> {
  expect((await ask(cluster, node, "POST /api/v1/batch/set-keys", { [key]: "value" })).status).toBe(200);
  return (await ask(cluster, node, `GET /api/v1/values/${key}`)).data;
}

test("a cluster with a client node rolls under load to the next release and back", async () => {
  const cluster = await bootstrap(3, PRESENT);
  const client = await cluster.add({ Role: "client" });
  const service = { name: "web", instances: [{ host: "127.0.0.1", port: 1 }] };
  // A registration at the client node makes that node an agent.
  expect((await ask(cluster, client, "POST /api/v1/batch/set-services?replace=true", [service])).status).toBe(200);
  for (const [program, first, rest] of [
    [planted, [0], [1, 2, client]],
    [PRESENT, [client, 2], [1, 0]],
  ] as const) {
    // Each release leads the other one.
    await underLoad(
      cluster,
      () => roll(cluster, first, program),
      () => lead(cluster, 0),
      () => lead(cluster, 2),
    );
    await underLoad(cluster, () => roll(cluster, rest, program));
    expect((await ask(cluster, client, "GET /api/v1/services/web")).status).toBe(200);
  }
});

test("keys, services, and tokens survive an upgrade, and a restore with the next release", async () => {
  const cluster = await bootstrap(1, PRESENT);
  const url = cluster.url(0);
  const bearerOf = ({ data }: ApiAnswer) => ({ authorization: `Bearer ${(data as { secret: string }).secret}` });
  await ask(cluster, 0, "POST /api/v1/batch/set-keys", { "shop/color": "red", private: "1" });
  await ask(cluster, 0, "POST /api/v1/batch/set-services?replace=true", [
    { name: "web", instances: [{ id: "a", host: "127.0.0.1", port: 1 }] },
  ]);
  const root = bearerOf(await ask(cluster, 0, "POST /api/v1/tokens/bootstrap"));
  const reader = bearerOf(await api(url, "POST", "/api/v1/tokens", { name: "reader", rules: ["kv:read shop/"] }, root));
  const backup = join(cluster.directory, "backup");
  writeFileSync(backup, await (await fetch(`${url}/api/v1/cluster/snapshot`, { headers: root })).bytes());

  const startAndRead = async (): Promise<void> => {
    await start(cluster, 0);
    const read = (path: string, token: typeof root) => api(url, "GET", path, undefined, token);
    expect(await read("/api/v1/values/shop/color", reader)).toMatchObject({ data: "red" });
    expect(await read("/api/v1/values/private", reader)).toMatchObject({ status: 403 });
    expect(await read("/api/v1/services/web", root)).toMatchObject({ data: { instances: [{ id: "a" }] } });
  };
  await cluster.kill(0, "SIGTERM");
  cluster.program = planted;
  await startAndRead();

  await cluster.kill(0, "SIGTERM");
  rmSync(cluster.dataDirectory(0), { recursive: true });
  expect(await cluster.offline(0, "restore", "--from", backup)).toMatchObject({ code: 0 });
  await startAndRead();
});

test("a new command and a changed rule take effect only when the operator finishes the upgrade", async () => {
  const cluster = await bootstrap(3, PRESENT);
  const expectOldRelease = async (): Promise<void> => {
    expect(await stored(cluster, 0, "rule")).toBe("value");
    expect(await ask(cluster, 0, "POST /api/v1/batch/delete-keys", ["rule"])).toMatchObject({
      code: "DISTER_ERR_STATE_VERSION",
    });
  };
  await underLoad(
    cluster,
    () => roll(cluster, [0, 1], planted),
    () => lead(cluster, 0),
    expectOldRelease,
  );
  expect((await finish(cluster)).detail).toContain(`while node3 supports only ${STATE_VERSION}`);

  // With the new release on all members, one can still go back.
  await underLoad(cluster, () => roll(cluster, [2], planted), expectOldRelease);
  await underLoad(
    cluster,
    () => roll(cluster, [1], PRESENT),
    () => roll(cluster, [1], planted),
  );

  await underLoad(cluster, async () => expect((await finish(cluster)).data).toEqual({ stateVersion: NEXT_VERSION }));
  expect(await stored(cluster, 1, "rule")).toBe("value (new rule)");
  expect((await ask(cluster, 1, "POST /api/v1/batch/delete-keys", ["rule"])).status).toBe(200);

  // After a crash, the raise is only in the log. The old release refuses it, and the new one applies each entry by its rule.
  await cluster.kill(2);
  cluster.program = PRESENT;
  const refusal = await cluster.run(2).ended;
  expect(refusal.code).toBe(65);
  expect(refusal.stdout + refusal.stderr).toContain(`needs a newer release of dister: it has version ${NEXT_VERSION}`);
  cluster.program = planted;
  await start(cluster, 2);
  expect((await stateHashes(cluster, SERVERS)).size).toBe(1);
});

test("a new cluster has the state version of its initial members, and an older release cannot join it", async () => {
  const cluster = await bootstrap(2, planted);
  expect(await stored(cluster, 0, "rule")).toBe("value (new rule)");
  cluster.program = PRESENT;
  const old = await cluster.addSlot({ MinNode: 3 });
  cluster.run(old);
  await until(async () => String((await statusOf(cluster, old)).waitingFor).includes("cannot join"));
});

test("a changed rule that ignores the state version leads to different states", async () => {
  const cluster = await bootstrap(2, PRESENT);
  await roll(cluster, [0], planted);
  await stored(cluster, 0, "ungated/rule");
  expect((await stateHashes(cluster, [0, 1])).size).toBe(2);
});
