import { connect, type Page } from "@dister/client";
import { afterAll, expect, test } from "vitest";
import { securedCluster } from "../../../../packages/server/test/secured-cluster.ts";

const { cluster, nodes, root } = await securedCluster();
const client = connect({ urls: nodes[0]!.url, token: root.secret });
afterAll(() => cluster.close());

/** Takes a lock that needs no renewal during a test. A busy machine cannot renew hundreds of them in time. */
const lock = (name: string, value = "") => client.lock(name, { value, ttlMs: 3_600_000 });

/** On a busy machine, hundreds of calls at once would time out, and their retries would make it worse. */
async function inBatches<T, R>(items: readonly T[], call: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += 10)
    results.push(...(await Promise.all(items.slice(at, at + 10).map(call))));
  return results;
}

test.each([1, 2, 100])("pages of %i with a separator have each key and folder of one level once", async (limit) => {
  const keys = ["t/", "t//x", "t/a", "t/a/", "t/a/b/c", "t/a/\u{10FFFF}z", "t/a0", "t/b/1", "t/b/2", "u"];
  await client.kv.set(keys.map((key) => [key, ""] as const));
  const found = { keys: [] as string[], folders: [] as string[] };
  for (let after: string | null = ""; after !== null;) {
    const page: Page = await client.kv.page("t/", { separator: "/", limit, after });
    found.keys.push(...page.items.map(({ key }) => key));
    found.folders.push(...page.folders!);
    after = page.next;
  }
  expect(found).toEqual({ keys: ["t/", "t/a", "t/a0"], folders: ["t//", "t/a/", "t/b/"] });
});

test("a search finds parts of names in any case, within its prefix", async () => {
  await client.kv.set({ "s/a/Mail": "", "s/b": "mail", "s/email/x": "", "s/z": "", "s0/mail": "" });
  const first = await client.kv.page("s/", { contains: "mAil", limit: 1 });
  expect(first).toMatchObject({ items: [{ key: "s/a/Mail" }], next: "s/a/Mail" });
  const rest = await client.kv.page("s/", { contains: "mAil", after: first.next! });
  expect(rest).toMatchObject({ items: [{ key: "s/email/x" }], next: null });
  await expect(client.kv.page("s/", { contains: "a", separator: "/" })).rejects.toThrow("no value with separator");
});

test("a watch of locks has the state and the changes of those with its prefix", async () => {
  const locks = [await lock("w/1", "one"), await lock("x/1")];
  const events = client.watch({ locks: "w/" });
  const next = async () => (await events.next()).value;
  expect(await next()).toMatchObject({ type: "lock", name: "w/1", lock: { holder: { value: "one" } } });
  expect(await next()).toMatchObject({ type: "progress" });
  const change = next();
  locks.push(await lock("x/2"), await lock("w/2"));
  expect(await change).toMatchObject({ type: "lock", name: "w/2" });
  await Promise.all(locks.map((one) => one.release()));
  await events.return();
});

test("the state of a watch of locks has several parts", async () => {
  const names = Array.from({ length: 501 }, (_, n) => `many/${n}`).sort();
  const locks = await inBatches(names, (name) => lock(name));
  const found: string[] = [];
  for await (const event of client.watch({ locks: "many/" })) {
    if (event.type !== "lock") break;
    found.push(event.name);
  }
  expect(found).toEqual(names);
  await inBatches(locks, (one) => one.release());
});

test("the list of locks has only those with the prefix", async () => {
  const locks = [await lock("a/1"), await lock("b/1")];
  expect(await client.locks({ prefix: "a/" })).toMatchObject([{ name: "a/1" }]);
  expect(await client.leases()).toHaveLength(2);
  await Promise.all(locks.map((one) => one.release()));
});

test("GET /api/v1/audit returns the newest record first, with bounded names", async () => {
  await client.kv.set(Array.from({ length: 22 }, (_, n) => ["k".repeat(300) + n, ""] as const));
  const names = Array(20).fill("k".repeat(200));
  expect((await client.audit())[0]).toMatchObject({
    call: "POST /api/v1/batch/set-keys",
    token: root.id,
    names,
    omitted: 2,
  });
});
