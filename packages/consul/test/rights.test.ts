import { RIGHTS, type StoredRule } from "@dister/types/internal";
import { expect, test, vi } from "vitest";
import { Agent } from "./agent.ts";

const KEYS = ["a/shop/1", "a/shop/2", "a/bank/1", "a/store/1", "bank", "shop"];
const TOKENS = {
  root: [...RIGHTS],
  shop: ["service:read shop", "kv:read shop", "kv:read a/store/", "kv:read a/shop/1", "kv:read a/shop/"],
  twin: ["service:read shop", "kv:read shop", "kv:read a/store/", "kv:read a/shop/"],
  idle: [],
  exact: [
    "service:read=shop",
    "kv:read=shop",
    "kv:write=shop",
    "kv:read=a/shop/1",
    "kv:read=a/shop/2",
    "kv:read a/store/",
    "kv:read=a/store/1",
    "kv:read=missing",
  ],
} satisfies Record<string, StoredRule[]>;
const idOf = (name: string): string => String(Object.keys(TOKENS).indexOf(name)).repeat(16);

/** The teams shop and bank, each with keys and a service. Each token also has the empty role of its name. */
async function twoTeams(): Promise<Agent> {
  const agent = await Agent.open();
  for (const key of KEYS) await agent.json(`PUT kv/${key}`);
  for (const Name of ["shop", "bank"]) await agent.json("PUT agent/service/register", { Name, Check: { TTL: "1h" } });
  await agent.json("PUT agent/check/register", { Name: "bank-disk", TTL: "1h" });
  await agent.json("PUT catalog/register", { Node: "bank-db", Address: "127.0.0.9" });
  await agent.session({ Name: "bank" });
  for (const [name, rules] of Object.entries(TOKENS)) {
    await agent.write({ type: "roleSet", role: { name, rules: [] } });
    const token = { id: idOf(name), hash: "0".repeat(64), name, rules, roles: [name], expiresMs: 0 };
    await agent.write({ type: "tokenAdd", token, isFirst: name === "root" });
  }
  return agent;
}

const SHARED_LISTS = [
  ...[
    "kv/?keys",
    "kv/?recurse",
    "kv/a/?keys&separator=/",
    "catalog/services?",
    "catalog/node/n1?",
    "catalog/node-services/n1?",
  ],
  ...["health/state/any?", "health/node/n1?", "agent/services?", "agent/checks?"],
];
const OTHER_LISTS = [
  ...["catalog/service/bank?", "health/service/bank?", "health/checks/bank?", "kv/bank?recurse"],
  ...["catalog/nodes?", "catalog/node/bank-db?", "session/list?", "session/node/n1?"],
];

test.each([...SHARED_LISTS, ...OTHER_LISTS])("the list %s has only what its caller may read", async (path) => {
  const agent = await twoTeams();
  const read = (token: string) => agent.call(`GET ${path}&token=${token}`);
  const shop = await read("shop");
  expect((await read("root")).text).toContain("bank");
  expect([shop.text.includes("bank"), shop.text.includes("shop")]).toEqual([false, SHARED_LISTS.includes(path)]);
  for (const token of ["idle", ""]) {
    const { status, text } = await read(token);
    expect(`${status} ${text}`).toMatch(/^(?:200 (?:\[\]|\{\}|null)|404 )$/);
  }
  expect((await read("unknown")).status).toBe(403);
});

test.each([
  ["kv/?keys", ["a/shop/1", "a/shop/2", "a/store/1", "shop"]],
  ["kv/?keys&separator=/", ["a/", "shop"]],
  ["kv/a/?keys&separator=/", ["a/shop/", "a/store/"]],
  ["agent/members?", []],
])("%s is sorted, and has each visible name once", async (path, names) => {
  expect(await (await twoTeams()).json(`GET ${path}&token=shop`)).toEqual(names);
});

test("a rule with an exact name lists and writes that name, and no longer one", async () => {
  const agent = await twoTeams();
  for (const key of ["shop-db", "a/shop/10", "missing/1"]) await agent.json(`PUT kv/${key}?token=root`);
  await agent.json("PUT agent/service/register?token=root", { Name: "shop-db" });
  const read = (path: string) => agent.json(`GET ${path}&token=exact`);
  expect(await read("kv/?keys")).toEqual(["a/shop/1", "a/shop/2", "a/store/1", "shop"]);
  expect(await read("kv/a/?keys&separator=/")).toEqual(["a/shop/", "a/store/"]);
  expect(await read("kv/shop?recurse")).toMatchObject([{ Key: "shop" }]);
  expect(await read("catalog/services?")).toEqual({ shop: [] });
  const lines = [
    "GET kv/missing?recurse",
    "GET kv/shop-db?",
    "DELETE kv/shop?recurse",
    "PUT kv/shop-db?",
    "PUT kv/shop?",
  ];
  const replies = await Promise.all(lines.map((line) => agent.call(`${line}&token=exact`)));
  expect(replies.map(({ status }) => status)).toEqual([404, 403, 403, 403, 200]);
});

test("the status is open to every caller, while single records and writes are not", async () => {
  const agent = await twoTeams();
  for (const token of ["", "unknown", "idle"]) {
    const statusOf = async (line: string) => [line, (await agent.call(`${line}?token=${token}`)).status];
    for (const line of ["GET status/leader", "GET status/peers", "GET catalog/datacenters"])
      expect(await statusOf(line)).toEqual([line, 200]);
    const reads = ["kv/shop", "agent/service/shop", "agent/health/service/id/shop", "agent/health/service/name/shop"];
    for (const line of ["PUT kv/shop", "GET operator/raft/configuration", ...reads.map((path) => `GET ${path}`)])
      expect(await statusOf(line)).toEqual([line, 403]);
  }
});

test.each(["kv/?keys", "health/state/any?", "health/service/shop?"])(
  "queries for %s share a body only with the same rights",
  async (path) => {
    const agent = await twoTeams();
    const nameFor = async (token: string) => (await agent.call(`GET ${path}&token=${token}&index=1`)).bodyKey?.name;
    const names = await Promise.all(["shop", "root", "idle", ""].map(nameFor));
    expect(names.map((name) => names.indexOf(name))).toEqual([0, 1, 2, 2]);
    expect(await nameFor("twin")).toBe(names[0]);
  },
);

test.each(["kv/shop?", "kv/?keys", "health/service/shop?", "catalog/services?", "session/list?"])(
  "a revocation ends the query for %s of its token, and no other",
  async (path) => {
    const agent = await twoTeams();
    const query = (token: string) => agent.call(`GET ${path}&token=${token}&index=${index}&wait=1s`);
    const { index } = await agent.call(`GET ${path}&token=shop`);
    const revoked = query("shop");
    const other = query("twin");
    await new Promise(setImmediate);
    await agent.write({ type: "tokenDelete", ids: [idOf("shop")] });
    expect((await revoked).status).toBe(403);
    expect(await Promise.race([other, new Promise((resolve) => setImmediate(resolve, "waits"))])).toBe("waits");
  },
);

test("a further token wakes no blocking query", async () => {
  const agent = await twoTeams();
  const path = "GET health/service/shop?token=shop";
  const reply = agent.call(`${path}&index=${(await agent.call(path)).index}&wait=1s`);
  await agent.waiting();
  // A query that has woken sets a new timer.
  const setTimer = vi.spyOn(agent.clock, "setTimer");
  const token = { id: "new", hash: "0", name: "new", rules: RIGHTS, roles: [], expiresMs: 0 };
  await agent.write({ type: "tokenAdd", token, isFirst: false });
  await new Promise(setImmediate);
  expect(setTimer).not.toHaveBeenCalled();
  agent.clock.advance(2_000);
  await reply;
});

test("an empty list waits through changes that its caller cannot see, and returns with a new right", async () => {
  const agent = await twoTeams();
  const path = "GET health/service/bank?token=shop";
  const { index } = await agent.call(path);
  const returned = vi.fn();
  const reply = agent.call(`${path}&index=${index}`).finally(returned);
  await agent.waiting();
  await agent.json("PUT agent/service/register?token=root", { Name: "bank", Port: 1 });
  await new Promise(setImmediate);
  expect(returned).not.toHaveBeenCalled();
  await agent.write({ type: "roleSet", role: { name: "shop", rules: ["service:read bank"] } });
  expect(await reply).toMatchObject({ index: agent.store.applied().index, text: expect.stringContaining("bank") });
});
