import type { Rule } from "@dister/types/internal";
import { afterAll, expect, test } from "vitest";
import { MemoryCluster, request } from "./memory-cluster.ts";
import { bearer, type TestToken } from "./secured-cluster.ts";

const cluster = new MemoryCluster();
afterAll(() => cluster.close());
const node = (await cluster.bootstrap(1))[0]!;

const instance = (lease: number) => [
  { name: "bank", type: "ttl", instances: [{ host: "a.invalid", ttlMs: 60_000, lease }] },
];
const HOLDINGS = {
  key: (lease: number) => request(node, "POST", `/kv?lease=${lease}`, { "bank/key": "" }),
  lock: (lease: number) => request(node, "POST", "/lock", { name: "bank/lock", lease }),
  instance: (lease: number) => request(node, "PUT", "/service/instance", instance(lease)),
};

const leases: [string, number][] = [];
for (const [name, attach] of Object.entries(HOLDINGS)) {
  const { id } = (await request<{ id: number }>(node, "POST", "/lease", { ttlMs: 600_000 })).body.data;
  await attach(id);
  leases.push([name, id]);
}
const root = bearer((await request<TestToken>(node, "POST", "/token/bootstrap")).body.data);
await request(node, "POST", "/role", { name: "anonymous", rules: ["service:read web"] }, root);
const tokenOf = async (name: string, rules: Rule[]) =>
  bearer((await request<TestToken>(node, "POST", "/token", { name, rules }, root)).body.data);
const shop = await tokenOf("shop", ["kv:write shop/", "kv:read", "service:write shop"]);
const bank = await tokenOf("bank", ["kv:write bank/", "service:write bank"]);

test.each(leases)("a lease (%s) from before the first token is only for those who may write it", async (_, id) => {
  const uses: [method: string, path: string, body?: unknown][] = [
    ["GET", `/lease?id=${id}`],
    ["POST", "/lease/renew", [id]],
    ["POST", `/kv?lease=${id}`, { "shop/key": "" }],
    ["POST", "/txn", { then: [{ op: "put", key: "shop/key", value: "", lease: id }] }],
    ["POST", "/lock", { name: "shop/lock", lease: id }],
    ["PUT", "/service/instance", [{ ...instance(id)[0], name: "shop" }]],
    ["DELETE", "/lease", [id]],
  ];
  for (const [method, path, body] of uses) {
    for (const caller of [{}, shop]) {
      expect([path, (await request(node, method, path, body, caller)).status]).toEqual([path, 403]);
    }
  }
  expect((await request(node, "POST", "/lease/renew", [id], bank)).status).toBe(200);
  expect((await request(node, "DELETE", "/lease", [id], bank)).status).toBe(200);
});

test("a caller that cannot create leases cannot write to the log by ending a missing one", async () => {
  expect((await request(node, "DELETE", "/lease", [1])).status).toBe(403);
  expect((await request(node, "DELETE", "/lease", [1], shop)).status).toBe(200);
});

test("a lock of the role anonymous continues with the token of its team, and with no other", async () => {
  await request(node, "POST", "/role", { name: "anonymous", rules: ["kv:write"] }, root);
  const { lease } = (await request<{ lease: number }>(node, "POST", "/lock", { name: "bank/b", ttlMs: 60_000 })).body
    .data;
  const renew = async (caller: Record<string, string>) =>
    (await request(node, "POST", "/lease/renew", [lease], caller)).status;
  expect([await renew({}), await renew(shop), await renew(bank)]).toEqual([200, 403, 200]);
  await request(node, "POST", "/role", { name: "anonymous", rules: ["service:read web"] }, root);
  expect(await renew({})).toBe(403);
});
