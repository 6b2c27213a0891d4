import { connect } from "@dister/client";
import { afterAll, expect, test } from "vitest";
import { securedCluster } from "../../../../packages/server/test/secured-cluster.ts";

const { cluster, nodes, root } = await securedCluster();
const client = connect({ urls: nodes[0]!.url, token: root.secret });
afterAll(() => client.close().then(() => cluster.close()));

const nested = (name: string) => client.namespace(`${name}/`).namespace("eu/");
const keysOf = async (prefix: string) => (await client.kv.page(prefix)).items.map(({ key }) => key);

test("keys are relative in both directions", async () => {
  const { kv } = nested("kv");
  await client.kv.set({ "kv/a": "outside", "kv/ev": "outside" });
  await kv.set({ a: "0", "b/c": "1", gone: "" });
  await kv.increment("a");
  await kv.setJson("d", 2);
  await kv.delete("gone");
  expect(await keysOf("kv/eu/")).toEqual(["kv/eu/a", "kv/eu/b/c", "kv/eu/d"]);
  expect([await kv.get("a"), await kv.getJson("d"), (await kv.record("a"))?.key]).toEqual(["1", 2, "a"]);
  expect(await kv.history("a")).toMatchObject({ current: { key: "a" }, versions: [{ key: "a" }] });
  expect(await kv.page("", { limit: 1 })).toMatchObject({ items: [{ key: "a" }], next: "a" });
  expect(await kv.page("", { after: "a", separator: "/" })).toMatchObject({ items: [{ key: "d" }], folders: ["b/"] });
  const listed = [];
  for await (const { key } of kv.list()) listed.push(key);
  expect(listed).toEqual(["a", "b/c", "d"]);
});

test("a transaction compares, changes, and returns only relative names", async () => {
  const view = nested("txn");
  await client.kv.set({ "txn/a": "outside", "txn/eu/a": "1" });
  await using lock = await view.lock("l");
  const result = await view.txn({
    compare: [
      { key: "a", value: "1" },
      { lock: lock.name, token: lock.token },
    ],
    then: [
      { op: "deletePrefix", prefix: "" },
      { op: "put", key: "b", value: "2" },
      { op: "get", key: "b" },
    ],
  });
  expect(result).toMatchObject({ succeeded: true, results: [{ key: "b" }] });
  expect(await keysOf("txn/")).toEqual(["txn/a", "txn/eu/b"]);
});

test("events have relative names, also beside a watch of the same target outside", async () => {
  const view = nested("watch");
  const { logId: from } = await client.kv.set({ "watch/eu/a": "1", "watch/a": "outside" });
  const options = { from, previous: true };
  const inside = view.watch({ prefix: "" }, options);
  const outside = client.watch({ prefix: "watch/eu/" }, options);
  await client.kv.set({ "watch/eu/a": "2", "watch/a": "outside" });
  await view.kv.delete("a");
  for (const type of ["put", "delete"]) {
    expect((await inside.next()).value).toMatchObject({ type, key: "a", previous: { key: "a" } });
    expect((await outside.next()).value).toMatchObject({ type, key: "watch/eu/a" });
  }
  expect((await view.watch({ key: "a" }, { from }).next()).value).toMatchObject({ key: "a", value: "2" });
  await expect(view.watch(JSON.parse('{"service":"web"}')).next()).rejects.toThrow(
    "key, prefix, lock, or locks in a namespace",
  );
});

test("a lock has a relative name, and its fence is valid everywhere until it is released", async () => {
  const view = nested("lock");
  await using _outside = await client.lock("l");
  const lock = await view.lock("l", { value: "me", waitMs: 0 });
  expect([lock.name, (await view.holder("l"))?.value, (await client.holder("lock/eu/l"))?.value]).toEqual([
    "l",
    "me",
    "me",
  ]);
  expect(await view.locks()).toMatchObject([{ name: "l" }]);
  expect((await view.watch({ lock: "l" }).next()).value).toMatchObject({ name: "l", lock: { name: "l" } });
  for (const { kv } of [view, client]) await kv.set("fenced", "", { fence: lock.fence });
  await lock.release();
  await expect(view.kv.set("fenced", "", { fence: lock.fence })).rejects.toMatchObject({ code: "DISTER_ERR_CONFLICT" });
});

test("withLock, campaign, once, and config use the prefix", async () => {
  const view = nested("work");
  const held = async () => (await client.locks({ prefix: "work/" })).map(({ name }) => name);
  expect(await view.withLock("w", held)).toEqual(["work/eu/w"]);
  expect(await view.once("o", held)).toEqual({ ran: true, value: ["work/eu/o"] });
  const leading = Promise.withResolvers<string[]>();
  await using _campaign = view.campaign("c", () => leading.resolve(held()));
  expect(await leading.promise).toEqual(["work/eu/c"]);
  const schema = { "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) } } as const;
  const config = await view.config("flags", schema, { initial: 1 });
  await config.update(() => 2);
  expect([config.value, await keysOf("work/")]).toEqual([2, ["work/eu/flags", "work/eu/o.done"]]);
});
