import { expect, test } from "vitest";
import { type Balancer, type BalancerOptions, connect } from "../src/index.ts";
import { fakeNode } from "./fake-node.ts";
import { FakeService } from "./fake-service.ts";

function picked(balancer: Balancer): string {
  return [...new Set(Array.from({ length: 200 }, (_, at) => balancer.pick(`key ${at}`).id))].sort().join("");
}

function listed({ instances }: Balancer): string {
  return instances.map(({ id }) => id).join("");
}

/** A service with instances in two zones, whose node prefers east. */
async function zoned(east: string, west: string): Promise<FakeService> {
  const service = new FakeService();
  service.preferredZone = "east";
  for (const id of east) await service.set(id, { zone: "east" });
  for (const id of west) await service.set(id, { zone: "west" });
  return service;
}

test.each<[BalancerOptions, string]>([
  [{}, "ab"],
  [{ policy: "round-robin" }, "ab"],
  [{ zone: "west" }, "xy"],
  [{ zone: "*" }, "abxy"],
  [{ policy: "hash" }, "abxy"],
])("from its first choice on, a balancer with %j uses and lists %s", async (options, ids) => {
  const client = (await zoned("ab", "xy")).connect();
  const balancer = await client.balancer("orders", options);
  expect([picked(balancer), listed(balancer)]).toEqual([ids, ids]);
});

test("a balancer leaves a zone that has lost most of its weight, and returns", async () => {
  const service = await zoned("ab", "wxyz");
  const balancer = await service.connect().balancer("orders");
  expect(listed(balancer)).toBe("ab");
  await service.set("a", { zone: "east", health: "critical" });
  expect([picked(balancer), listed(balancer)]).toEqual(["bwxyz", "bwxyz"]);
  await service.set("a", { zone: "east" });
  expect([picked(balancer), listed(balancer)]).toEqual(["ab", "ab"]);
});

test.each([
  ["ab", "xy"],
  // Only half of the instances can be ejected.
  ["abc", "x"],
])("a balancer leaves a zone whose instances %s fail for %s, and returns", async (east, west) => {
  const service = await zoned(east, west);
  const balancer = await service.connect().balancer("orders");
  for (const id of east.repeat(5)) balancer.report({ id }, false);
  expect(picked(balancer)).toContain(west);
  await service.pass(10_000);
  expect(picked(balancer)).toBe(east);
});

test.each([
  ["a", "a", /^ax$/],
  ["ab", "a", /^ab$/],
  ["abcde", "abcde", /^[a-e]{2}x$/],
])("with %s in its zone, of which %s fail, fetch tries %s", async (east, failing, order) => {
  let tried = "";
  const fetch = async (url: unknown): Promise<Response> => {
    const id = (url as URL).hostname[0]!;
    tried += id;
    return new Response(null, { status: failing.includes(id) ? 503 : 200 });
  };
  const client = (await zoned(east, "x")).connect();
  expect((await client.createFetch({ policy: "round-robin", fetch })("http://orders/")).status).toBe(200);
  expect(tried).toMatch(order);
});

test("a balancer keeps its zone while the node is down, and then follows the node's new settings", async () => {
  const service = await zoned("a", "x");
  const balancer = await service.connect().balancer("orders");
  const lists: string[] = [];
  balancer.onChange(() => lists.push(listed(balancer)));
  service.failure = { status: 503, code: "DISTER_ERR_STOPPED" };
  await service.pass(5_000);
  expect(picked(balancer)).toBe("a");
  service.preferredZone = "west";
  service.failure = undefined;
  await service.pass(10_000);
  expect(picked(balancer)).toBe("x");
  service.preferredZone = undefined;
  await service.pass(30_000);
  expect(picked(balancer)).toBe("ax");
  expect(lists).toEqual(["x", "ax"]);
});

test("the node is asked for its zone only once an instance has one", async () => {
  const service = await zoned("", "");
  await service.set("x");
  const balancer = await service.connect().balancer("orders");
  await service.pass(60_000);
  expect(service.zoneCount).toBe(0);
  await service.set("a", { meta: { zone: "east" } });
  await expect.poll(() => picked(balancer)).toBe("a");
});

test("a node that refuses the parameter zone is asked without it", async () => {
  const refusal = { code: "DISTER_ERR_INVALID", detail: "unknown", details: { field: "zone" } };
  const node = await fakeNode({ raw: JSON.stringify(refusal), status: 400 }, { data: { id: "a" } });
  await using client = connect({ transport: "http", urls: node.url, retries: 0 });
  expect(await client.balance("web", { zone: "east" })).toEqual({ id: "a" });
  expect(node.requests.map(({ url }) => url.split("?")[1])).toEqual(["zone=east", undefined]);
  await expect(client.balance("web", { zone: "" })).rejects.toThrow("invalid zone");
});
