import { until } from "@dister/testing/internal";
import type { Propagation, SubscriberList } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { request } from "./memory-cluster.ts";
import { bearer, securedCluster, type TestToken } from "./secured-cluster.ts";

const { cluster, nodes, client, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());

/** Every kind of read that the cache answers, for the names of a team. */
const readsOf = (team: string): string[] => [
  `/api/v1/values/${team}?consistency=local`,
  `/api/v1/keys/${team}?consistency=local`,
  `/api/v1/values/-?key=${team}&consistency=local`,
  `/api/v1/keys/-?key=${team}&consistency=local`,
  `/api/v1/services/${team}`,
  `/api/v1/services/${team}/balance`,
  `/api/v1/services/${team}/balance/many?count=2`,
  `/api/v1/services/${team}/balance/explain`,
];
const LISTS = ["/api/v1/services", "/api/v1/services?limit=10"];

const get = (path: string, token?: TestToken) => request(client, "GET", path, undefined, token && bearer(token));
const statusesOf = async (paths: string[], token?: TestToken): Promise<number[]> => [
  ...new Set(await Promise.all(paths.map(async (path) => (await get(path, token)).status))),
];
const watchCount = (): number => client.node.operations.view.client.cache.watches;

async function acknowledges(service: string, token: string): Promise<boolean> {
  const { subscribers } = (await asRoot<SubscriberList>("GET", `/api/v1/subscribers?service=${service}`)).body;
  return subscribers.some((one) => one.name === "client9" && one.token === token && one.acknowledges);
}

/** Reads until the cache has everything: on a slow machine, a server can answer the first reads. */
async function warm(paths: string[], token: TestToken, watches: number): Promise<void> {
  await until(async () => {
    const isServed = (await statusesOf(paths, token)).join() === "200";
    const { isCached } = await get(paths[0]!, token);
    return isServed && isCached && watchCount() === watches;
  });
}

async function team(name: string, more: object = {}): Promise<TestToken> {
  await asRoot("POST", "/api/v1/batch/set-keys", { [name]: "1" });
  await asRoot("POST", "/api/v1/batch/set-services?replace=true", [
    { name, instances: [{ id: "a", host: "a.invalid", port: 1, checks: [] }] },
  ]);
  return tokenWith([`kv:read ${name}*`, `service:read ${name}*`], { name, ...more });
}

describe("the cache of a client node in a cluster with tokens", () => {
  it("ends with the revocation of a token at a server", async () => {
    const token = await team("revoked");
    await warm(readsOf("revoked"), token, 2);
    await asRoot("DELETE", `/api/v1/tokens/${token.id}`);
    await until(() => watchCount() === 0);
    expect(await statusesOf(readsOf("revoked"), token)).toEqual([401]);
  });

  it("ends with the loss of a right, for the names of that right", async () => {
    await team("demoted");
    await asRoot("PUT", "/api/v1/roles/reader", { rules: ["kv:read", "service:read"] });
    const token = await tokenWith([], { roles: ["reader"] });
    await warm(readsOf("demoted"), token, 2);
    await asRoot("PUT", "/api/v1/roles/reader", { rules: ["kv:read"] });
    await until(() => watchCount() === 1);
    expect(await statusesOf(readsOf("demoted").slice(4), token)).toEqual([403]);
    expect(await statusesOf(readsOf("demoted").slice(0, 4), token)).toEqual([200]);
    await asRoot("DELETE", `/api/v1/tokens/${token.id}`);
    await until(() => watchCount() === 0);
  });
});

describe("a client node with the watches of three tokens", () => {
  let red: TestToken;
  let blue: TestToken;
  let all: TestToken;
  beforeAll(async () => {
    red = await team("red");
    blue = await team("blue");
    all = await tokenWith(["service:read"], { name: "all" });
    await warm(readsOf("red"), red, 2);
    await warm(readsOf("blue"), blue, 4);
    await until(async () => (await statusesOf(LISTS, all)).join() === "200" && (await acknowledges("red", "all")));
  });

  it("refuses a token what only others may read", async () => {
    expect(await statusesOf([...readsOf("red"), ...LISTS], blue)).toEqual([403]);
    expect(await statusesOf([...readsOf("red"), ...LISTS])).toEqual([401]);
    expect(await statusesOf(["/api/v1/services?prefix=blue"], blue)).toEqual([200]);
  });

  it("is a subscriber for which a drain waits, with the watch of the service and with that of all", async () => {
    await until(async () => (await acknowledges("red", "red")) && (await acknowledges("red", "all")));
    const setMode = (mode: string) =>
      asRoot<{ propagation: Propagation }>("PUT", "/api/v1/services/red/instances/a/mode?waitMs=60000&minWaitMs=0", {
        mode,
      });
    const { pending, acknowledged } = (await setMode("draining")).body.propagation;
    expect(pending).toEqual([]);
    // A subscriber that has just moved counts at two members.
    expect(acknowledged).toBeGreaterThanOrEqual(5);
    await setMode("active");
  });

  it("serves each token only what it had read when the servers are gone", { tags: "slow" }, async () => {
    await warm(readsOf("red"), red, 5);
    await Promise.all(nodes.map((node) => node.kill()));
    await until(() => client.node.notReady !== undefined);
    expect(await statusesOf(readsOf("red"), red)).toEqual([200]);
    expect((await get("/api/v1/services/red/balance", red)).headers.get("x-dister-stale")).toMatch(/^\d+$/);
    expect(await statusesOf([...LISTS, "/api/v1/services/blue/balance"], all)).toEqual([200]);
    const refused = [blue, undefined].map((token) => statusesOf([...readsOf("red"), ...LISTS], token));
    expect(await Promise.all(refused)).toEqual([[503], [503]]);
  });
});
