import { connect } from "@dister/client";
import { afterAll, expect, it } from "vitest";
import { request } from "../../../../packages/server/test/memory-cluster.ts";
import { bearer, securedCluster } from "../../../../packages/server/test/secured-cluster.ts";

const { cluster, nodes, root, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());

const follower = nodes.find((one) => one !== cluster.leader)!;
const clientOf = ({ secret }: { secret: string }) => connect({ urls: follower.url, token: secret });
const admin = clientOf(root);
const RULES = ["kv:read", "kv:write", "service:write"] as const;

it("a write beyond a quota is refused once with its owner, use, and limit, which status and metrics show", async () => {
  const token = await admin.tokens.create({ name: "small", rules: RULES, quota: { bytes: 1_000 } });
  const small = clientOf(token);
  await small.kv.set("small/a", "x".repeat(500));
  const { index } = follower.state.applied();
  await expect(small.kv.set("small/b", "")).rejects.toMatchObject({
    code: "DISTER_ERR_QUOTA",
    httpStatus: 429,
    details: { owner: "small", resource: "bytes", used: 757, amount: 257, limit: 1_000 },
  });
  expect(follower.state.applied().index).toBe(index + 1);
  const usage = { owner: "small", used: { bytes: 757 }, quota: { bytes: 1_000 } };
  const [self, [fullest], status] = await Promise.all([small.tokens.self(), admin.owners.list(), admin.status()]);
  expect([self.usage, fullest, "owners" in status && status.owners[0]]).toMatchObject([usage, usage, usage]);
  expect(await follower.node.metrics.text()).toContain('dister_owner_used{owner="small",resource="bytes"} 757');
});

it("a caller that is too fast for its quota of request ids is told when to retry", async () => {
  const token = await tokenWith(["kv:write"], { name: "hasty", quota: { requestBytes: 500 } });
  const write = (key: string) =>
    request(follower, "PUT", "/api/v1/keys/hasty", "1", { ...bearer(token), "idempotency-key": key });
  expect((await write("first")).status).toBe(200);
  const { status, headers } = await write("second");
  expect(status).toBe(429);
  expect(Number(headers.get("retry-after"))).toSatisfy((seconds: number) => seconds >= 1 && seconds <= 61);
});

it("a transaction that only reads has no log entry and retains nothing", async () => {
  await asRoot("POST", "/api/v1/batch/set-keys", { read: "v" });
  const token = await tokenWith(["kv:read"], { name: "reader" });
  const { index } = cluster.state.applied();
  const txn = { compare: [{ key: "read", value: "other" }], else: [{ op: "get", key: "read" }] };
  const { body } = await request(follower, "POST", "/api/v1/transactions", txn, {
    ...bearer(token),
    "idempotency-key": "r1",
  });
  expect(body).toMatchObject({ succeeded: false, changed: 0, results: [{ value: "v" }] });
  expect([follower.state.applied().index, follower.state.owners().toArray().includes("reader")]).toEqual([
    index,
    false,
  ]);
});

it("ending an owner shows first, then removes what its revoked token has left, and nothing of others", async () => {
  const shop = await tokenWith([...RULES], { name: "shop" });
  const bank = await tokenWith([...RULES], { name: "bank" });
  for (const [name, token] of Object.entries({ shop, bank })) {
    const post = (path: string, body: unknown) => request(follower, "POST", path, body, bearer(token));
    await post(
      "/api/v1/batch/set-keys",
      Object.fromEntries(Array.from({ length: 2_500 }, (_, at) => [`${1_000 + at}/${name}`, ""])),
    );
    await request(follower, "POST", `/api/v1/locks/${name}`, { ttlMs: 60_000 }, bearer(token));
    await post("/api/v1/batch/set-services", [
      { name, instances: [{ id: "a", host: "127.0.0.1", checks: [{ type: "ttl", ttlMs: 60_000 }] }] },
    ]);
  }
  await admin.tokens.revoke([shop.id]);
  const ofShop = follower.state.usage("shop");
  const ofBank = follower.state.usage("bank");
  const shown = await admin.owners.remove({ name: "shop", dryRun: true });
  expect(cluster.audit.at(-1)!.names).toEqual(["(dry run)", "shop"]);
  expect(shown).toMatchObject({
    keys: { count: 2_500 },
    instances: { first: ["shop/a"] },
    locks: { first: ["shop"] },
    leases: 1,
  });
  expect([shown.keys.first.length, follower.state.usage("shop")]).toEqual([20, ofShop]);
  expect(await admin.owners.remove({ name: "shop" })).toEqual(shown);
  expect([follower.state.owners().toArray().includes("shop"), follower.state.usage("bank")]).toEqual([false, ofBank]);
  expect(cluster.audit.at(-1)).toMatchObject({ call: "DELETE /api/v1/owners/{name}", names: ["shop"], outcome: "ok" });
  expect(await admin.owners.remove({ name: "shop" })).toMatchObject({ keys: { count: 0 }, leases: 0 });
});

it("callers without a token are an owner that can renew its leases", async () => {
  await admin.roles.set({ name: "anonymous", rules: ["kv:write"], quota: { leases: 1 } });
  const create = () => request<{ id: number }>(follower, "POST", "/api/v1/leases", { ttlMs: 60_000 });
  const first = await create();
  const second = await create();
  expect([second.status, (await request(follower, "POST", `/api/v1/leases/${first.body.id}/renew`)).status]).toEqual([
    429, 200,
  ]);
});
