import { expect, test, vi } from "vitest";
import { Agent } from "./agent.ts";

const op = (Verb: string, Key: string, more = {}) => ({ KV: { Verb, Key, ...more } });

test.each(["", "efbbbf61", "00", "ff00fe", "c3a9", "eda080"])("the bytes '%s' are returned as written", async (hex) => {
  const agent = await Agent.open();
  const bytes = Buffer.from(hex, "hex");
  await agent.json("PUT kv/a%2Fb%20c", bytes);
  expect((await agent.call("GET kv/a/b%20c?raw")).bytes).toEqual(bytes);
  expect(await agent.json("GET kv/a/b%20c")).toMatchObject([{ Key: "a/b c", Value: bytes.toString("base64") || null }]);
});

test("flags keep all 64 bits, also in a transaction", async () => {
  const agent = await Agent.open();
  await agent.json("PUT kv/a?flags=18446744073709551615");
  await agent.json("PUT txn", '[{"KV":{"Verb":"set","Key":"b\\"Flags\\":1","Flags": 3304740253564472344}}]');
  const { text } = await agent.call("GET kv/?recurse");
  expect(text).toContain('"Key":"a","Flags":18446744073709551615,');
  expect(text).toContain('"Key":"b\\"Flags\\":1","Flags":3304740253564472344,');
});

test("no number of a key that was deleted works as cas for its successor", async () => {
  const agent = await Agent.open();
  for (const value of ["1", "2"]) await agent.json("PUT kv/a", value);
  const [{ CreateIndex, ModifyIndex, LockIndex }] = (await agent.json("GET kv/a")) as [Record<string, number>];
  await agent.json("DELETE kv/a");
  for (const value of ["3", "4"]) await agent.json("PUT kv/a", value);
  for (const number of [CreateIndex, ModifyIndex, LockIndex]) {
    for (const method of ["PUT", "DELETE"]) expect(await agent.json(`${method} kv/a?cas=${number}`)).toBe(false);
  }
});

test("a listing with a separator has all keys between folders", async () => {
  const agent = await Agent.open();
  const names = Array.from({ length: 900 }, (_, n) => `t/${1_000 + n}${n % 300 === 7 ? "/" : ""}`);
  const keys = names.flatMap((name) => (name.endsWith("/") ? [name, `${name}a`] : [name]));
  await agent.write({ type: "kvSet", pairs: keys.map((key) => [key, ""]) });
  expect(await agent.json("GET kv/t/?keys&separator=/")).toEqual(names);
  expect(await agent.json("GET kv/t/?keys")).toEqual(keys);
});

test("a listing with a separator has each folder once, across pages", async () => {
  const agent = await Agent.open();
  expect(await agent.json("GET kv/?keys")).toEqual([]);
  const folders = Array.from({ length: 1_500 }, (_, n) => `t/${1_000 + n}/`);
  await agent.write({
    type: "kvSet",
    pairs: folders.flatMap((one) => [[`${one}a`, ""] as const, [`${one}b`, ""] as const]),
  });
  expect(await agent.json("GET kv/t/?keys&seperator=/")).toEqual(folders);
  expect((await agent.call("GET kv/u?keys")).status).toBe(404);
});

test("a plain write keeps a lock, even one that was acquired after its plan", async () => {
  const agent = await Agent.open();
  const session = await agent.session();
  await agent.json("PUT kv/a");
  agent.beforeWrite = () => agent.json(`PUT kv/a?acquire=${session}`);
  await agent.json("PUT kv/a", "x");
  expect(await agent.json("GET kv/a")).toMatchObject([{ Value: btoa("x"), Session: session, LockIndex: 1 }]);
});

test("of two sessions that find a lock free, only one acquires it", async () => {
  const agent = await Agent.open();
  const a = await agent.session();
  const b = await agent.session();
  await agent.json("PUT kv/a");
  agent.beforeWrite = () => agent.json(`PUT kv/a?acquire=${a}`);
  expect(await agent.json(`PUT kv/a?acquire=${b}`)).toBe(false);
  expect(await agent.json(`PUT kv/a?release=${b}`)).toBe(false);
  expect(await agent.json(`PUT kv/a?release=${a}`)).toBe(true);
  expect(await agent.json(`PUT kv/a?acquire=${b}`)).toBe(true);
  expect(await agent.json("GET kv/a")).toMatchObject([{ Session: b, LockIndex: 2 }]);
});

test("a node that is behind does not confirm a lock that its session has lost", async () => {
  const agent = await Agent.open();
  const session = await agent.session();
  await agent.json(`PUT kv/a?acquire=${session}`);
  vi.spyOn(agent.backend, "sync").mockImplementationOnce(() => agent.json(`PUT session/destroy/${session}`));
  expect(await agent.call(`PUT kv/a?acquire=${session}`)).toMatchObject({
    status: 500,
    text: `invalid session "${session}"`,
  });
});

test.each([
  ["release", 200],
  ["delete", 404],
])("the end of a session with the behavior %s delays its lock", async (Behavior, status) => {
  const agent = await Agent.open();
  const a = await agent.session({ Behavior, LockDelay: 2 });
  const b = await agent.session();
  await agent.json(`PUT kv/a?acquire=${a}`, "x");
  await agent.json(`PUT session/destroy/${a}`);
  expect(await agent.call("GET kv/a")).toMatchObject({ status, text: expect.not.stringContaining("Session") });
  agent.clock.advance(1_999);
  expect(await agent.json(`PUT kv/a?acquire=${b}`)).toBe(false);
  agent.clock.advance(1);
  expect(await agent.json(`PUT kv/a?acquire=${b}`)).toBe(true);
  expect((await agent.call(`PUT session/renew/${a}`)).status).toBe(404);
});

test("a session can have the longest TTL of Consul", async () => {
  const agent = await Agent.open();
  const id = await agent.session({ TTL: "24h" });
  expect(await agent.json(`GET session/info/${id}`)).toMatchObject([{ TTL: "86400s" }]);
});

test("the lease of a session lasts twice its TTL", async () => {
  const agent = await Agent.open();
  const ID = await agent.session({ name: "pg", ttl: "15.0s", lock_delay: "0.001s", checks: [] });
  expect([...agent.store.leases()]).toMatchObject([{ ttlMs: 30_000 }]);
  expect(await agent.json(`PUT session/renew/${ID}`)).toMatchObject([
    { ID, Name: "pg", Node: "n1", TTL: "15s", LockDelay: 1e6 },
  ]);
});

test("each operation of a transaction sees the earlier ones", async () => {
  const agent = await Agent.open();
  await agent.json("PUT kv/t/old");
  const operations = [
    op("delete-tree", "t/"),
    op("check-not-exists", "t/old"),
    op("cas", "t/a", { Value: "eA==" }),
    op("get-tree", "t/"),
  ];
  const { Results } = await agent.json("PUT txn", operations);
  const [entry] = await agent.json("GET kv/?recurse");
  expect(Results).toEqual([{ KV: { ...entry, Value: null } }, { KV: entry }]);
});

test("a tree that a transaction reads includes a key that was added after its plan", async () => {
  const agent = await Agent.open();
  agent.beforeWrite = () => agent.json("PUT kv/t/new");
  const { Results } = await agent.json("PUT txn", [op("get-tree", "t/"), op("delete-tree", "t/")]);
  expect(Results).toMatchObject([{ KV: { Key: "t/new" } }]);
});

test.each([
  op("get", "missing"),
  op("check-index", "a", { Index: 1 }),
  op("check-not-exists", "a"),
  op("check-session", "a", { Session: "x" }),
  op("cas", "a"),
  op("delete-cas", "a", { Index: 1 }),
  op("lock", "a"),
  op("unlock", "a"),
])("a transaction with a failing $KV.Verb writes nothing", async (failing) => {
  const agent = await Agent.open();
  await agent.json("PUT kv/a");
  const { status, text } = await agent.call("PUT txn", [op("set", "b"), failing]);
  expect([status, JSON.parse(text)]).toMatchObject([409, { Results: null, Errors: [{ OpIndex: 1 }] }]);
  expect(await agent.json("GET kv/?keys")).toEqual(["a"]);
});

test.each([
  [{}, ["serfHealth"]],
  [{ Checks: null }, ["serfHealth"]],
  [{ Checks: [] }, []],
  [{ NodeChecks: [] }, []],
  [{ Checks: ["serfHealth"], NodeChecks: [] }, ["serfHealth"]],
])("a session with %j at an agent depends on %j", async (fields, NodeChecks) => {
  const agent = await Agent.open();
  await agent.join("far", "127.0.0.2");
  const session = await agent.session({ Node: "far", ...fields });
  expect(await agent.json(`GET session/info/${session}`)).toMatchObject([{ NodeChecks }]);
});
