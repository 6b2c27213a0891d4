import type { AuditView } from "@dister/types/internal";
import { afterAll, expect, test } from "vitest";
import { request } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";

const { cluster, nodes, client, root, tokenWith } = await securedCluster();
afterAll(() => cluster.close());
// Each node lists only its own lines.
const server = nodes[0]!;
const listed = async () =>
  (await request<{ items: AuditView[] }>(server, "GET", "/api/v1/audit?limit=0", undefined, bearer(root))).body.items;

const invented = Array.from({ length: 30 }, (_, at) => `shop/invented${at}`);
const put = (key: string) => ({ op: "put", key, value: "" });
const get = (key: string) => ({ op: "get", key });
const absent = (key: string) => ({ key, exists: false });
const shop = bearer(await tokenWith(["kv:read shop/", "kv:write shop/"]));

test.each([
  ["comparisons", { compare: invented.map(absent), then: [put("shop/real")] }],
  ["reads", { then: [...invented.map(get), put("shop/real")] }],
  [
    "the other branch",
    { compare: [{ key: "shop/no", exists: true }], then: invented.map(put), else: [put("shop/real")] },
  ],
])("the line of a transaction names its write before %s", async (_name, txn) => {
  for (const node of [server, client]) {
    expect((await request(node, "POST", "/api/v1/transactions", txn, shop)).status).toBe(200);
    expect(cluster.audit.at(-1)!.names[0]).toBe("shop/real");
  }
});

test("the line of a refusal names first what was refused", async () => {
  await request(server, "POST", "/api/v1/batch/delete-keys", [...invented, "bank/limit"], shop);
  expect(cluster.audit.at(-1)).toMatchObject({ outcome: "DISTER_ERR_DENIED", omitted: 11 });
  expect(cluster.audit.at(-1)!.names[0]).toBe("bank/limit");
});

test("the lines of roles and tokens have all their rules", async () => {
  const rules = [...invented.map((key) => `kv:read ${key}`), "operate"];
  await request(server, "PUT", "/api/v1/roles/wide", { rules }, bearer(root));
  await request(server, "POST", "/api/v1/tokens", { name: "wide", rules: ["admin"], roles: ["wide"] }, bearer(root));
  const lines = [{ grants: { rules: ["admin"], roles: ["wide"] } }, { grants: { rules } }];
  expect(cluster.audit.slice(-2).reverse()).toMatchObject(lines);
  expect((await listed()).slice(0, 2)).toMatchObject(lines);
});

test("neither refusals nor the transactions of a reader displace a write", { tags: "slow" }, async () => {
  const reader = bearer(await tokenWith(["kv:read"]));
  expect((await request(server, "POST", "/api/v1/batch/set-keys", { "shop/kept": "" }, shop)).status).toBe(200);
  for (let round = 0; round < 11; round++) {
    const flood = Array.from({ length: 50 }, () => [
      request(server, "POST", "/api/v1/transactions", { then: [get("a")] }, reader),
      request(server, "GET", "/api/v1/members"),
    ]);
    await Promise.all(flood.flat());
  }
  const data = await listed();
  expect(data.find(({ outcome }) => outcome === "ok")).toMatchObject({ names: ["shop/kept"] });
});

test("the writes and refusals of one token displace no line of another", { tags: "slow" }, async () => {
  const flooder = bearer(await tokenWith(["kv:write flood/"], { name: "flooder" }));
  for (const key of ["shop/before", "bank/before"])
    await request(server, "POST", "/api/v1/batch/set-keys", { [key]: "" }, shop);
  for (let round = 0; round < 11; round++) {
    const keys = Array.from({ length: 50 }, (_, at) => [`flood/${at}`, `denied/${at}`]).flat();
    await Promise.all(keys.map((key) => request(server, "POST", "/api/v1/batch/set-keys", { [key]: "" }, flooder)));
  }
  expect((await listed()).flatMap(({ names }) => names)).toEqual(
    expect.arrayContaining(["shop/before", "bank/before"]),
  );
});
