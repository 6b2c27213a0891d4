import type { Rule } from "@dister/types/internal";
import { afterAll, expect, test } from "vitest";
import { MemoryCluster, request } from "./memory-cluster.ts";
import { bearer, type TestToken } from "./secured-cluster.ts";

const cluster = new MemoryCluster();
afterAll(() => cluster.close());
const node = (await cluster.bootstrap(1))[0]!;

const instance = (lease: number) => [
  { name: "bank", instances: [{ host: "a.invalid", lease, checks: [{ type: "ttl", ttlMs: 60_000 }] }] },
];
const HOLDINGS = {
  key: (lease: number) => request(node, "POST", `/api/v1/batch/set-keys?lease=${lease}`, { "bank/key": "" }),
  lock: (lease: number) => request(node, "POST", "/api/v1/locks/bank/lock", { lease }),
  instance: (lease: number) => request(node, "POST", "/api/v1/batch/set-services", instance(lease)),
};

const leases: [string, number][] = [];
for (const [name, attach] of Object.entries(HOLDINGS)) {
  const { id } = (await request<{ id: number }>(node, "POST", "/api/v1/leases", { ttlMs: 600_000 })).body;
  await attach(id);
  leases.push([name, id]);
}
const root = bearer((await request<TestToken>(node, "POST", "/api/v1/tokens/bootstrap")).body);
await request(node, "PUT", "/api/v1/roles/anonymous", { rules: ["service:read web"] }, root);
const tokenOf = async (name: string, rules: Rule[]) =>
  bearer((await request<TestToken>(node, "POST", "/api/v1/tokens", { name, rules }, root)).body);
const shop = await tokenOf("shop", ["kv:write shop/", "kv:read", "service:write shop"]);
const bank = await tokenOf("bank", ["kv:write bank/", "service:write bank"]);

test.each(leases)("a lease (%s) from before the first token is only for those who may write it", async (_, id) => {
  const uses: [method: string, path: string, body?: unknown][] = [
    ["GET", `/api/v1/leases/${id}`],
    ["POST", `/api/v1/leases/${id}/renew`],
    ["POST", `/api/v1/batch/set-keys?lease=${id}`, { "shop/key": "" }],
    ["POST", "/api/v1/transactions", { then: [{ op: "put", key: "shop/key", value: "", lease: id }] }],
    ["POST", "/api/v1/locks/shop/lock", { lease: id }],
    ["POST", "/api/v1/batch/set-services", [{ ...instance(id)[0], name: "shop" }]],
    ["POST", "/api/v1/batch/renew-leases", [id]],
    ["PUT", "/api/v1/services/shop/instances/a", { checks: [], lease: id }],
    ["POST", "/service", [{ name: "shop", node: [{ id: "a", checks: [], lease: id }] }]],
    ["DELETE", `/api/v1/leases/${id}`],
  ];
  for (const [method, path, body] of uses) {
    for (const caller of [{}, shop]) {
      expect([path, (await request(node, method, path, body, caller)).status]).toEqual([path, 403]);
    }
  }
  expect((await request(node, "POST", `/api/v1/leases/${id}/renew`, undefined, bank)).status).toBe(200);
  expect((await request(node, "DELETE", `/api/v1/leases/${id}`, undefined, bank)).status).toBe(200);
});

test("a caller that cannot create leases cannot write to the log by ending a missing one", async () => {
  expect((await request(node, "DELETE", "/api/v1/leases/1")).status).toBe(403);
  expect((await request(node, "DELETE", "/api/v1/leases/1", undefined, shop)).status).toBe(200);
});

test("a lock of the role anonymous continues with the token of its team, and with no other", async () => {
  await request(node, "PUT", "/api/v1/roles/anonymous", { rules: ["kv:write"] }, root);
  const { lease } = (await request<{ lease: number }>(node, "POST", "/api/v1/locks/bank/b", { ttlMs: 60_000 })).body;
  const renew = async (caller: Record<string, string>) =>
    (await request(node, "POST", `/api/v1/leases/${lease}/renew`, undefined, caller)).status;
  expect([await renew({}), await renew(shop), await renew(bank)]).toEqual([200, 403, 200]);
  await request(node, "PUT", "/api/v1/roles/anonymous", { rules: ["service:read web"] }, root);
  expect(await renew({})).toBe(403);
});

test.each([
  ["its holder", shop, 200],
  ["an administrator", root, 409],
])(
  "the delay of a lock that %s releases with its fencing token starts only for a foreign lease",
  async (who, caller, status) => {
    const path = `/api/v1/locks/shop/${who.replace(" ", "-")}`;
    const claim = { ttlMs: 600_000, delayMs: 600_000 };
    const { lease, token } = (await request<{ lease: number; token: number }>(node, "POST", path, claim, shop)).body;
    await request(node, "DELETE", `${path}?lease=${lease}&token=${token}`, undefined, caller);
    expect((await request(node, "POST", path, claim, shop)).status).toBe(status);
  },
);
