// Walks every way in which a request for a prefix can return or touch keys, with keys below the reserved prefix `@deploy/`.

import { openStore } from "@dister/store";
import { restoreBackup } from "@dister/store/internal";
import { NO_LOGGER } from "@dister/types";
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { securedPair, TRANSPORTS } from "./secured-pair.ts";

const pair = await securedPair();
const { client: admin } = pair.root;
afterAll(() => pair.close());

const HEAD = "@deploy/shop/now/head";
/** The keys of users. They lie on both sides of the reserved keys, and as close to them as possible. */
const OTHERS = ["!", "@", "@dep", "@deploy", "@deploy.", "@deploy0", "@deploys/shop0", "@e", "a/b", "\u{1F600}"];
const WIDE_PREFIXES = ["", "@", "@dep", "@deploy"];

const keysBelow = async (prefix: string) => (await admin.kv.page(prefix)).items.map(({ key }) => key);
const consulTxn = (Verb: string, Key: string) => [{ KV: { Verb, Key } }];
const SET = { KV: { Verb: "set", Key: "@deploy0", Value: "eA==" } };

beforeEach(async () => {
  await admin.txn({ then: ["", "@deploy/"].map((prefix) => ({ op: "deletePrefix", prefix }) as const) });
  await admin.kv.set([HEAD, "@deploy/", ...OTHERS].map((key) => [key, "1"] as const));
});

/** Each request that returns the keys with a prefix. */
const READS: Readonly<Record<string, (prefix: string) => [line: string, body?: unknown]>> = {
  "a page": (prefix) => [`GET /api/v1/keys?prefix=${prefix}`],
  "a local page": (prefix) => [`GET /api/v1/keys?prefix=${prefix}&consistency=local`],
  "a page after a key": (prefix) => [`GET /api/v1/keys?prefix=${prefix}&after=@deploy/a`],
  "a page with folders": (prefix) => [`GET /api/v1/keys?prefix=${prefix}&separator=h`],
  "a search": (prefix) => [`GET /api/v1/keys?prefix=${prefix}&contains=SHOP`],
  "the state of a watch": (prefix) => [`GET /api/v1/watch/state?prefix=${prefix}`],
  "the changes of a watch": (prefix) => [`GET /api/v1/watch/changes?prefix=${prefix}&waitMs=0&from=0`],
  "Consul's ?recurse": (prefix) => [`GET /v1/kv/${prefix}?recurse`],
  "Consul's ?keys": (prefix) => [`GET /v1/kv/${prefix}?keys`],
  "Consul's ?keys with a separator": (prefix) => [`GET /v1/kv/${prefix}?keys&separator=h`],
  "Consul's get-tree": (prefix) => ["PUT /v1/txn", consulTxn("get-tree", prefix)],
  "Consul's get-tree beside a write": (prefix) => ["PUT /v1/txn", [SET, ...consulTxn("get-tree", prefix)]],
};

/** Each request that deletes the keys with a prefix. */
const DELETIONS: typeof READS = {
  "a transaction": (prefix) => ["POST /api/v1/transactions", { then: [{ op: "deletePrefix", prefix }] }],
  "the else of a transaction": (prefix) => [
    "POST /api/v1/transactions",
    { compare: [{ key: "missing", exists: true }], else: [{ op: "deletePrefix", prefix }] },
  ],
  "Consul's ?recurse": (prefix) => [`DELETE /v1/kv/${prefix}?recurse`],
  "Consul's delete-tree": (prefix) => ["PUT /v1/txn", consulTxn("delete-tree", prefix)],
};

describe.each(TRANSPORTS)("at a %s", (transport) => {
  const root = pair.rootAt(transport);

  test.each(Object.entries(READS))("%s has reserved keys only if its prefix names them", async (_name, request) => {
    for (const prefix of WIDE_PREFIXES) {
      const { status, text } = await root.send(...request(prefix));
      expect(status, text).toBe(200);
      expect(text).toContain("@deploys/sh");
      expect(text).not.toContain("@deploy/");
    }
    for (const prefix of ["@deploy/", "@deploy/s"])
      expect((await root.send(...request(prefix))).text).toContain("@deploy/sh");
  });

  test.each(Object.entries(DELETIONS))("%s deletes reserved keys only if it names them", async (_name, request) => {
    const head = await admin.kv.record(HEAD);
    for (const prefix of WIDE_PREFIXES.toReversed()) {
      expect((await root.send(...request(prefix))).status).toBe(200);
      expect(await keysBelow("")).toEqual(OTHERS.filter((key) => !key.startsWith(prefix)));
      expect(await admin.kv.record(HEAD)).toEqual(head);
    }
    await root.send(...request("@deploy/"));
    expect(await keysBelow("@deploy/")).toEqual([]);
  });

  test("the list of all keys at /kv, and pages of one key, have all other keys once", async () => {
    expect(Object.keys(JSON.parse((await root.send("GET /kv")).text).data)).toEqual(OTHERS);
    const keys: string[] = [];
    for (let after: string | null = ""; after !== null;) {
      const { items, next } = await root.client.kv.page("", { limit: 1, after });
      keys.push(...items.map(({ key }) => key));
      after = next;
    }
    expect(keys).toEqual(OTHERS);
    await admin.kv.delete(["@deploy0", "@deploys/shop0"]);
    expect((await root.client.kv.page("@deploy", { limit: 2 })).next).toBeNull();
  });

  test("a watch, a long poll, and a blocking query of all keys wait for a change of another key", async () => {
    const states = root.client.watchState({ prefix: "" });
    const { logId } = (await states.next()).value!;
    const index = (await root.send("GET /v1/kv/?keys")).headers.get("x-consul-index");
    const polls = [`GET /api/v1/keys?prefix=&from=${logId}&waitMs=60000`, `GET /v1/kv/?keys&index=${index}`].map(
      (line) => root.send(line),
    );
    await admin.kv.set(HEAD, "2");
    await admin.kv.delete("@deploy/");
    expect((await root.send("GET /v1/kv/?keys")).headers.get("x-consul-index")).toBe(index);
    await admin.kv.set("last", "1");
    for (const { text } of await Promise.all(polls)) expect(text).toContain('"last"');
    for await (const { changes } of states) {
      if (changes?.length === 0) continue;
      expect(changes).toMatchObject([{ key: "last" }]);
      break;
    }
  });

  test("a transaction that deletes and puts a key creates it anew, and a watch yields it as one state", async () => {
    const pipeline = await pair.caller("pipeline", ["deploy shop"], transport);
    const trial = "@deploy/shop/now/trial";
    await admin.kv.set(trial, "0");
    const states = pipeline.client.watchState({ prefix: "@deploy/shop/now/" });
    await states.next();
    await pipeline.client.txn({
      then: [
        { op: "delete", key: HEAD },
        { op: "put", key: HEAD, value: "2" },
        { op: "delete", key: trial },
      ],
    });
    const head = (await admin.kv.record(HEAD))!;
    expect(head).toMatchObject({ createIndex: head.modifyIndex, version: 1, owner: "pipeline" });
    for await (const { entries, changes } of states) {
      if (changes?.length === 0) continue;
      expect(changes).toMatchObject([{ type: "delete" }, { type: "put" }, { type: "delete" }]);
      expect([...entries.values()]).toMatchObject([{ key: HEAD, value: "2", createIndex: head.modifyIndex }]);
      break;
    }
  });
});

test("a deletion of all keys includes those that its transaction has written before, except for reserved ones", async () => {
  const put = (key: string) => ({ op: "put", key, value: "2" }) as const;
  await admin.txn({ then: [put("new"), put("@d"), put(HEAD), { op: "deletePrefix", prefix: "" }, put("kept")] });
  expect(await keysBelow("")).toEqual(["kept"]);
  expect(await admin.kv.get(HEAD)).toBe("2");
  const { text } = await pair.root.send("PUT /v1/txn", [...consulTxn("delete-tree", ""), ...consulTxn("get", HEAD)]);
  expect(text).toContain(HEAD);
});

test("a deletion of all keys deletes each key that the log has before it, also in a race", async () => {
  for (let round = 0; round < 100; round++) {
    const [written, deleted] = await Promise.all([
      admin.kv.set("raced", "1"),
      admin.txn({ then: [{ op: "deletePrefix", prefix: "" }] }),
    ]);
    expect(await keysBelow("")).toEqual(written.logId < deleted.logId ? [] : ["raced"]);
    await admin.kv.delete("raced");
  }
});

test("Consul's list of all keys is empty for a token that can read only reserved keys", async () => {
  const reader = await pair.caller("reader", ["kv:read @deploy/shop/"]);
  expect((await reader.send("GET /v1/kv/?keys")).text).toBe("[]");
  expect((await reader.send("GET /v1/kv/@deploy/?keys")).text).toContain(HEAD);
});

test("a subscriber of all keys is no subscriber of a reserved key", async () => {
  const states = admin.watchState({ prefix: "" });
  await states.next();
  await expect.poll(async () => (await admin.subscribers({ key: "a/b" })).subscribers).not.toEqual([]);
  expect((await admin.subscribers({ key: "@deploy/other/now/head" })).subscribers).toEqual([]);
  await states.return();
});

test("a backup contains the reserved keys", async () => {
  const store = await openStore({ path: ":memory:", logger: NO_LOGGER });
  onTestFinished(() => store.close());
  await restoreBackup((await admin.snapshot()).chunks, store);
  expect(store.kv(HEAD)?.value).toBe("1");
});

test("the end of an owner spares its permanent reserved keys, and ends its leased ones", async () => {
  const { client } = await pair.caller("former", ["deploy blog", "kv:write own"]);
  await client.kv.set({ "@deploy/blog/versions/1": "1", own: "1" });
  await client.kv.set("@deploy/blog/now/trial", "1", { ttlMs: 600_000 });
  expect((await admin.owners.remove({ name: "former" })).keys).toEqual({ count: 1, first: ["own"] });
  expect(await keysBelow("@deploy/blog/")).toEqual(["@deploy/blog/versions/1"]);
  expect(await admin.kv.get("own")).toBeUndefined();
});
