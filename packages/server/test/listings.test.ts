import { connect, type Page } from "@dister/client";
import { afterAll, expect, test } from "vitest";
import { RecentAudit } from "../src/dispatch/recent-audit.ts";
import { securedCluster } from "./secured-cluster.ts";

const { cluster, nodes, root } = await securedCluster();
const client = connect({ urls: nodes[0]!.url, token: root.secret });
afterAll(() => cluster.close());

test.each([1, 2, 100])("pages of %i with a separator have each key and folder of one level once", async (limit) => {
  const keys = ["t/", "t//x", "t/a", "t/a/", "t/a/b/c", "t/a/\u{10FFFF}z", "t/a0", "t/b/1", "t/b/2", "u"];
  await client.kv.set(keys.map((key) => [key, ""] as const));
  const found = { keys: [] as string[], folders: [] as string[] };
  for (let after: string | null = ""; after !== null; ) {
    const page: Page = await client.kv.page("t/", { separator: "/", limit, after });
    found.keys.push(...page.items.map(({ key }) => key));
    found.folders.push(...page.folders!);
    after = page.next;
  }
  expect(found).toEqual({ keys: ["t/", "t/a", "t/a0"], folders: ["t//", "t/a/", "t/b/"] });
});

test("the list of locks has only those with the prefix", async () => {
  const locks = [await client.lock("a/1"), await client.lock("b/1")];
  expect(await client.locks({ prefix: "a/" })).toMatchObject([{ name: "a/1" }]);
  expect(await client.leases()).toHaveLength(2);
  await Promise.all(locks.map((lock) => lock.release()));
});

test("GET /audit returns the newest record first, with bounded names", async () => {
  await client.kv.set(Array.from({ length: 22 }, (_, n) => ["k".repeat(300) + n, ""] as const));
  const names = Array(20).fill("k".repeat(200));
  expect((await client.audit())[0]).toMatchObject({ call: "POST /kv", token: root.id, names, omitted: 2 });
});

test("refusals do not displace other audit records", () => {
  const audit = new RecentAudit();
  for (let n = 0; n < 2_000; n++) {
    audit.add({ wallMs: 0, token: null, address: "", call: `${n}`, names: [], outcome: "ok", isRefused: n > 0 });
  }
  const calls = audit.newestFirst().map(({ call }) => call);
  expect([calls.length, calls[0], ...calls.slice(-2)]).toEqual([501, "1999", "1500", "0"]);
});
