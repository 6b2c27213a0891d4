import type { AuditView } from "@dister/types/internal";
import { afterAll, expect, test } from "vitest";
import { request } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";

const { cluster, nodes, client, root, tokenWith } = await securedCluster();
afterAll(() => cluster.close());
// Each node lists only its own lines.
const server = nodes[0]!;
const listed = async () => (await request<AuditView[]>(server, "GET", "/audit", undefined, bearer(root))).body.data;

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
    expect((await request(node, "POST", "/txn", txn, shop)).status).toBe(200);
    expect(cluster.audit.at(-1)!.names[0]).toBe("shop/real");
  }
});

test("the line of a refusal names first what was refused", async () => {
  await request(server, "DELETE", "/kv", [...invented, "bank/limit"], shop);
  expect(cluster.audit.at(-1)).toMatchObject({ outcome: "DISTER_ERR_DENIED", omitted: 11 });
  expect(cluster.audit.at(-1)!.names[0]).toBe("bank/limit");
});

test("the lines of roles and tokens have all their rules", async () => {
  const rules = [...invented.map((key) => `kv:read ${key}`), "operate"];
  await request(server, "POST", "/role", { name: "wide", rules }, bearer(root));
  await request(server, "POST", "/token", { name: "wide", rules: ["admin"], roles: ["wide"] }, bearer(root));
  const lines = [{ grants: { rules: ["admin"], roles: ["wide"] } }, { grants: { rules } }];
  expect(cluster.audit.slice(-2).reverse()).toMatchObject(lines);
  expect((await listed()).slice(0, 2)).toMatchObject(lines);
});

test("neither refusals nor the transactions of a reader displace a write", { tags: "slow" }, async () => {
  const reader = bearer(await tokenWith(["kv:read"]));
  expect((await request(server, "POST", "/kv", { "shop/kept": "" }, shop)).status).toBe(200);
  for (let round = 0; round < 11; round++) {
    const flood = Array.from({ length: 50 }, () => [
      request(server, "POST", "/txn", { then: [get("a")] }, reader),
      request(server, "GET", "/node"),
    ]);
    await Promise.all(flood.flat());
  }
  const data = await listed();
  expect(data.find(({ outcome }) => outcome === "ok")).toMatchObject({ names: ["shop/kept"] });
});

test("the writes and refusals of one token displace no line of another", { tags: "slow" }, async () => {
  const flooder = bearer(await tokenWith(["kv:write flood/"], { name: "flooder" }));
  for (const key of ["shop/before", "bank/before"]) await request(server, "POST", "/kv", { [key]: "" }, shop);
  for (let round = 0; round < 11; round++) {
    const keys = Array.from({ length: 50 }, (_, at) => [`flood/${at}`, `denied/${at}`]).flat();
    await Promise.all(keys.map((key) => request(server, "POST", "/kv", { [key]: "" }, flooder)));
  }
  expect((await listed()).flatMap(({ names }) => names)).toEqual(
    expect.arrayContaining(["shop/before", "bank/before"]),
  );
});
