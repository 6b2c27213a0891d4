import { readdirSync } from "node:fs";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { afterEach, describe, expect, it } from "vitest";
import { type ApiAnswer, api, DaemonCluster, itemsOf } from "./daemons.ts";
import { measure, measuredEnv } from "./measurements.ts";

let cluster: DaemonCluster;
afterEach(() => cluster.close());

const get = (i: number, path: string): Promise<ApiAnswer> => api(cluster.url(i), "GET", path);
const put = (i: number, body: unknown): Promise<ApiAnswer> =>
  api(cluster.url(i), "POST", "/api/v1/batch/set-keys", body);

/** Waits until a local read returns the value of a key. */
async function localRead(i: number, key: string, value: string): Promise<void> {
  await until(async () => (await get(i, `/api/v1/values/${key}?consistency=local`)).data === value);
}

describe("a client node of three servers", () => {
  it("continues while servers are killed one by one, and returns stale services without a server", async () => {
    const own = "--ClientSecret=what client nodes have";
    const servers = ["--Secret=what servers have", own];
    cluster = await DaemonCluster.start(3, (name) => (name === "node4" ? [own] : servers));
    const client = await cluster.add({ Role: "client" });
    // The node may still be saving its cluster, through a temporary file.
    await expect
      .poll(() => readdirSync(join(cluster.slots[client]!.directory, "dister.db")).sort())
      .toEqual(["identity.json", "lock"]);
    expect(await put(client, { a: "1" })).toMatchObject({ status: 200 });
    // The only instance is the client node itself, which remains reachable.
    const web = { name: "web", instances: [{ host: "127.0.0.1", port: cluster.slots[client]!.ports.api }] };
    expect(await api(cluster.url(client), "POST", "/api/v1/batch/set-services?replace=true", [web])).toMatchObject({
      status: 200,
    });
    await until(async () => (await get(client, "/api/v1/services/web/balance")).status === 200);

    const first = await cluster.leader();
    await cluster.kill(first);
    expect(await put(client, { a: "2" })).toMatchObject({ status: 200 });
    expect((await get(client, "/api/v1/values/a")).data).toBe("2");
    await localRead(client, "a", "2");

    for (const i of [0, 1, 2].filter((one) => one !== first)) await cluster.kill(i);
    await until(async () => (await get(client, "/health/ready")).status === 503);
    expect(await get(client, "/api/v1/services/web/balance")).toMatchObject({ status: 200, isStale: true });
    expect(await get(client, "/api/v1/services/web")).toMatchObject({ status: 200, isStale: true });
    expect(await put(client, { a: "3" })).toMatchObject({ status: 503, code: "DISTER_ERR_NO_SERVER" });
    expect(await get(client, "/api/v1/values/a")).toMatchObject({ status: 503, code: "DISTER_ERR_NO_SERVER" });

    for (const i of [0, 1, 2]) cluster.run(i);
    await cluster.ready();
    expect((await get(client, "/api/v1/services/web")).isStale).toBe(false);
    expect((await get(client, "/api/v1/values/a")).data).toBe("2");
    expect(await put(client, { a: "4" })).toMatchObject({ status: 200 });
    await localRead(0, "a", "4");
  });

  it("cannot use the data directory of a member, and can restart as a server", async () => {
    cluster = await DaemonCluster.start(3);
    cluster.slots[2]!.config.Role = "client";
    await cluster.kill(2, "SIGTERM");
    const ended = await cluster.run(2).ended;
    cluster.slots[2]!.daemon = null;
    expect(ended.code).toBe(65);
    expect(ended.stderr).toMatch(/^disterd: unusable data directory: it contains the data of a member: [^\n]+\n$/);
    cluster.slots[2]!.config.Role = "server";
    cluster.run(2);

    const client = await cluster.add({ Role: "client" });
    expect(await put(client, { a: "1" })).toMatchObject({ status: 200 });
    await cluster.kill(client, "SIGTERM");
    cluster.slots[client]!.config.Role = "server";
    cluster.run(client);
    await cluster.ready([client]);
    await until(async () => {
      return (
        itemsOf<{ voter: boolean }>(await get(client, "/api/v1/members")).filter(({ voter }) => voter).length === 4
      );
    });
    await localRead(client, "a", "1");
  });
});

it("without a server, answers a local read from its copy, also after a write of another key", async () => {
  cluster = await DaemonCluster.start(1);
  const client = await cluster.add({ Role: "client" });
  await put(client, { a: "1" });
  await localRead(client, "a", "1");
  expect(await put(client, { b: "2" })).toMatchObject({ status: 200 });
  await cluster.kill(0, "SIGTERM");
  await until(async () => (await get(client, "/health/ready")).status === 503);

  const local = "/api/v1/values/a?consistency=local";
  expect(await get(client, local)).toMatchObject({ status: 200, data: "1", isStale: true });
  const stricter = await Promise.all(
    [`${local}&maxStaleMs=0`, `${local}&minLogId=1`, "/api/v1/values/a"].map((path) => get(client, path)),
  );
  expect(stricter.map(({ code }) => code)).toEqual([
    "DISTER_ERR_STALE",
    "DISTER_ERR_NO_SERVER",
    "DISTER_ERR_NO_SERVER",
  ]);
});

it("keeps no large event in memory for a watch that has received it, and neither does a server", async () => {
  const count = 20;
  const value = "x".repeat(1024 * 1024);
  cluster = await DaemonCluster.start(1, [], measuredEnv(512));
  const nodes = [0, await cluster.add({ Role: "client" })];
  const heapsMiB = () => Promise.all(nodes.map(async (i) => (await measure(cluster.slots[i]!.daemon!)).heapMiB));
  const key = "k".repeat(count);
  const from = (await fetch(`${cluster.url(0)}/api/v1/keys?prefix=k`)).headers.get("x-dister-logid");
  await put(0, { [key]: value });
  const before = await heapsMiB();
  const streams: ReadableStream<Uint8Array>[] = [];
  // Watches with different prefixes do not share their events.
  for (let length = 1; length <= count; length++) {
    for (const i of nodes) {
      const { body } = await fetch(`${cluster.url(i)}/api/v1/watch?prefix=${key.slice(0, length)}&from=${from}`);
      let bytes = 0;
      for await (const chunk of body!.values({ preventCancel: true })) {
        bytes += chunk.length;
        if (bytes > value.length) break;
      }
      expect(bytes).toBeGreaterThan(value.length);
      streams.push(body!);
    }
  }
  const growthMiB = (await heapsMiB()).map((heapMiB, at) => heapMiB - before[at]!);
  await Promise.all(streams.map((stream) => stream.cancel()));
  expect(Math.max(...growthMiB)).toBeLessThan(count / 2);
});
