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
  expect(picked(balancer)).toBe(west);
  await service.pass(10_000);
  expect(picked(balancer)).toBe(east);
});

/** Returns a function that sends requests one after the other, and returns the instances of all their attempts. */
function sender(service: FakeService, failing: Set<string>, retries = 2): (count: number) => Promise<string> {
  let tried = "";
  const fetch = async (url: unknown): Promise<Response> => {
    const id = (url as URL).hostname[0]!;
    tried += id;
    return new Response(null, { status: failing.has(id) ? 503 : 200 });
  };
  const send = service.connect().createFetch({ policy: "round-robin", retries, fetch });
  return async (count) => {
    tried = "";
    for (let sent = 0; sent < count; sent++) await send("http://orders/");
    return tried;
  };
}

test.each([0, 1, 2])(
  "with %i retries, a failed zone gets five requests, as a failed instance does",
  async (retries) => {
    const service = await zoned("abcdefghij", "xy");
    const failing = new Set("abcdefghij");
    const send = sender(service, failing, retries);
    expect((await send(50)).replaceAll(/[xy]/g, "")).toHaveLength(5);
    await service.pass(10_000);
    expect((await send(50)).replaceAll(/[xy]/g, "")).toHaveLength(5);
    failing.clear();
    await service.pass(10_000);
    expect(await send(20)).toMatch(/^[xy]+$/);
    await service.pass(10_000);
    expect(await send(20)).toMatch(/^[a-j]+$/);
  },
);

test("once two instances of the zone have failed in a row, the first retry leaves it", async () => {
  const send = sender(await zoned("abcde", "x"), new Set("abcde"));
  expect(await send(3)).toMatch(/^[a-e]{2}x[a-e]x[a-e]x$/);
});

test.each<[string, (balancer: Balancer, service: FakeService) => unknown]>([
  ["a success in it", (balancer) => balancer.report({ id: "a" }, true)],
  ["a new instance in it", (_, service) => service.set("f", { zone: "east" })],
  ["failures in the other zones", (balancer) => Array.from("xyxyx", (id) => balancer.report({ id }, false))],
])("a balancer returns to its zone after %s", async (_, act) => {
  const service = await zoned("abcde", "xy");
  const balancer = await service.connect().balancer("orders");
  for (const id of "abcde") balancer.report({ id }, false);
  await service.set("e", { zone: "east", health: "critical" });
  expect(picked(balancer)).toBe("xy");
  await act(balancer, service);
  expect(picked(balancer)).toMatch(/^abcdf?$/);
});

test("the failures of one instance do not eject its zone", async () => {
  const balancer = await (await zoned("abc", "xy")).connect().balancer("orders");
  for (const id of "a".repeat(9)) balancer.report({ id }, false);
  expect(picked(balancer)).toBe("bc");
});

test.each([
  ["a", "a", /^ax$/],
  ["ab", "a", /^ab$/],
  ["abcde", "abcde", /^[a-e]{2}x$/],
])("with %s in its zone, of which %s fail, fetch tries %s", async (east, failing, order) => {
  const send = sender(await zoned(east, "x"), new Set(failing));
  expect(await send(1)).toMatch(order);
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

test.each(["zones", "drainZone", "resumeZone"] as const)(
  "nodes.%s says that a node of 0.6.0 must be upgraded",
  async (method) => {
    const node = await fakeNode({ status: 404, code: "DISTER_ERR_ROUTE", detail: "unknown endpoint" });
    await using client = connect({ transport: "http", urls: node.url });
    const call = method === "zones" ? client.nodes.zones() : client.nodes[method]("east");
    await expect(call).rejects.toMatchObject({
      code: "DISTER_ERR_ROUTE",
      message: expect.stringContaining("upgrade all nodes"),
    });
  },
);
