import { LIMITS } from "@dister/types";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, type Reply, request, type TestNode } from "./memory-cluster.ts";

interface Written {
  readonly logId: number;
  readonly changed: number;
}
interface Page {
  readonly items: { readonly key: string; readonly value: string; readonly version?: number }[];
  readonly next: string | null;
}

let cluster: MemoryCluster;
let nodes: TestNode[];
let leader: TestNode;
let follower: TestNode;

beforeAll(async () => {
  cluster = new MemoryCluster();
  nodes = await cluster.bootstrap(3);
  leader = cluster.leader!;
  follower = nodes.find((node) => node !== leader)!;
});
afterAll(() => cluster.close());

const set = (node: TestNode, pairs: object, headers = {}): Promise<Reply<Written>> =>
  request<Written>(node, "POST", "/api/v1/batch/set-keys", pairs, headers);
const get = <T = unknown>(node: TestNode, path: string): Promise<Reply<T>> =>
  request<T>(node, "GET", `/api/v1/${path}`);

describe("POST /api/v1/batch/set-keys and the reads of one key", () => {
  it("writes all pairs in one log entry, and every node returns the values", async () => {
    const written = await set(follower, { "a/1": "one", "a/2": "two" });
    expect(written.body).toEqual({ logId: expect.any(Number), changed: 2, modifyIndex: expect.any(Number) });
    for (const node of nodes) {
      const read = await get(node, "values/a/1");
      expect([read.status, read.body]).toEqual([200, "one"]);
    }
    const metas = await Promise.all(["a/1", "a/2"].map((k) => get(leader, `keys/${k}`)));
    const index = Math.floor(written.body.logId / 10_000);
    for (const { body } of metas) expect(body).toMatchObject({ createIndex: index, modifyIndex: index, version: 1 });
  });

  it("writes one key with PUT", async () => {
    expect((await request(follower, "PUT", "/api/v1/keys/put", "1")).status).toBe(200);
    expect((await get(leader, "values/put")).body).toBe("1");
  });

  it("increments the version and keeps the create index", async () => {
    await set(leader, { counted: "1" });
    const first = await get<{ createIndex: number }>(leader, "keys/counted");
    await set(follower, { counted: "2" });
    const second = await get<{ createIndex: number; modifyIndex: number }>(leader, "keys/counted");
    expect(second.body).toMatchObject({
      key: "counted",
      value: "2",
      createIndex: first.body.createIndex,
      version: 2,
    });
    expect(second.body.modifyIndex).toBeGreaterThan(first.body.createIndex);
  });

  it("returns 404 with the name of a missing key", async () => {
    const { status, body } = await get(follower, "values/nothing");
    expect([status, body]).toEqual([
      404,
      {
        title: "Not Found",
        status: 404,
        detail: "no key named 'nothing'",
        code: "DISTER_ERR_KEY_NOT_FOUND",
        details: { key: "nothing" },
      },
    ]);
  });

  it.each([
    ["an empty value", "e", ""],
    ["a key with several scripts", "ключ/鍵/🔑", 'värde \u2028 \n " \\ 🗝'],
    ["a key with the maximum size", "k".repeat(LIMITS.keyBytesMax), "v"],
    ["a value with the maximum size", "large", "v".repeat(LIMITS.valueBytesMax)],
  ])("preserves %s", async (_name, key, value) => {
    expect((await set(follower, { [key]: value })).status).toBe(200);
    expect((await get(leader, `values/${encodeURIComponent(key)}`)).body).toBe(value);
  });

  it("writes atomically: an invalid value is reported and prevents the others", async () => {
    const { status, body } = await set(leader, { good: "1", bad: 2 });
    expect([status, body.code, body.detail]).toEqual([
      400,
      "DISTER_ERR_INVALID",
      "invalid value of bad: got 2, expected string",
    ]);
    expect((await get(leader, "values/good")).status).toBe(404);
  });

  it.each([
    ["no pair", {}, /^invalid body: got 0 pairs, expected 1 to 10000 pairs$/],
    ["too many pairs", Object.fromEntries(Array.from({ length: 10_001 }, (_, i) => [`k${i}`, ""])), /10001 pairs/],
    ["an empty key", { "": "v" }, /^invalid key: got ""/],
    [
      "a key above the limit",
      { ["é".repeat(LIMITS.keyBytesMax / 2 + 1)]: "v" },
      /^invalid key: got .* 1 to 1024 bytes/,
    ],
    [
      "a value above the limit",
      { k: "v".repeat(LIMITS.valueBytesMax + 1) },
      /^invalid value of k: got .* 1048576 bytes/,
    ],
  ])("rejects %s", async (_name, pairs, message) => {
    const { status, body } = await set(follower, pairs);
    expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(body.detail).toMatch(message);
    expect(body.detail!.length).toBeLessThan(400);
  });
});

describe("POST /api/v1/batch/delete-keys", () => {
  it("removes existing keys and returns their number", async () => {
    await set(leader, { d1: "1", d2: "2" });
    const { body } = await request<Written>(follower, "POST", "/api/v1/batch/delete-keys", ["d1", "d2", "never"]);
    expect(body.changed).toBe(2);
    for (const key of ["d1", "d2"]) expect((await get(leader, `values/${key}`)).status).toBe(404);
  });

  it.each([
    ["nothing", undefined],
    ["no list", { d1: "1" }],
    ["an empty list", []],
    ["a number", [1]],
    ["an empty key", [""]],
  ])("rejects %s", async (_name, keys) => {
    const { status, body } = await request(leader, "POST", "/api/v1/batch/delete-keys", keys);
    expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
  });
});

describe("GET /api/v1/keys by pages", () => {
  const keys = Array.from({ length: 25 }, (_, i) => `page/${String(i).padStart(2, "0")}`);
  beforeAll(() => set(leader, Object.fromEntries(keys.map((key) => [key, key.slice(-2)]))));

  it("returns every key of a prefix once, in order, and no cursor on the last page", async () => {
    const seen: string[] = [];
    let after = "";
    for (let pages = 1; ; pages++) {
      const { body } = await get<Page>(follower, `keys?prefix=page/&limit=10&after=${encodeURIComponent(after)}`);
      seen.push(...body.items.map(({ key }) => key));
      if (body.next === null) {
        expect(pages).toBe(3);
        break;
      }
      expect(body.next).toBe(body.items.at(-1)!.key);
      after = body.next;
    }
    expect(seen).toEqual(keys);
  });

  it("returns no cursor on a full last page", async () => {
    const { body } = await get<Page>(follower, "keys?prefix=page/&limit=25");
    expect([body.items.length, body.next]).toEqual([25, null]);
  });

  it("returns indexes and versions with each key", async () => {
    const page = await get<Page>(leader, "keys?prefix=page/&limit=1");
    expect(page.body.items[0]).toMatchObject({ key: "page/00", value: "00", version: 1 });
    expect(Object.keys(page.body.items[0]!).sort()).toEqual(["createIndex", "key", "modifyIndex", "value", "version"]);
  });

  it("returns an empty page for an unknown prefix", async () => {
    expect((await get<Page>(leader, "keys?prefix=zzz/")).body).toEqual({ items: [], next: null });
  });

  it.each([
    "limit=abc",
    "limit=0",
    "limit=-1",
    "limit=1001",
    "limit=1e2",
    "limit=0x10",
    "limit=",
    "limit=%201",
    "limit=1&limit=2",
    "meta=2",
    "consistency=strong",
    "unknown=1",
    "prefix=a&prefix=b",
    "__proto__=1",
  ])("rejects the query %s with the name of the parameter", async (query) => {
    const { status, body } = await get(leader, `keys?${query}`);
    expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(body.detail).toContain(`invalid ${query.split("=")[0]}: `);
  });
});

describe("a read", () => {
  it("includes every write that was acknowledged on any node (Q1, Q3)", async () => {
    for (let round = 0; round < 20; round++) {
      await set(nodes[round % 3]!, { fresh: String(round) });
      const reads = await Promise.all(nodes.map((node) => get(node, "values/fresh")));
      expect(reads.map(({ body }) => body)).toEqual([String(round), String(round), String(round)]);
    }
  });

  it("with consistency=local includes earlier writes through the same node (Q5)", async () => {
    for (let round = 0; round < 20; round++) {
      const node = nodes[round % 3]!;
      const written = await set(node, { own: String(round) });
      const read = await get(node, "values/own?consistency=local");
      expect(read.body).toBe(String(round));
      expect(Number(read.headers.get("x-dister-logid"))).toBeGreaterThanOrEqual(written.body.logId);
    }
  });

  it("returns the log id of its state", async () => {
    const written = await set(leader, { marked: "1" });
    const read = await get(follower, "values/marked");
    expect(Number(read.headers.get("x-dister-logid"))).toBeGreaterThanOrEqual(written.body.logId);
  });
});

describe("a request id", () => {
  it("on a retry through another node is applied once and returns the same log id (C3)", async () => {
    const first = await set(leader, { once: "first" }, { "idempotency-key": "order-1" });
    await set(leader, { once: "second" });
    const again = await set(follower, { once: "first" }, { "idempotency-key": "order-1" });
    expect(again.body).toEqual(first.body);
    expect((await get(follower, "values/once")).body).toBe("second");
  });

  it("stores each write of a caller that passes a trace id on in X-Request-Id", async () => {
    for (const value of ["a", "b"]) {
      await set(leader, { traced: value }, { "x-request-id": "trace-1" });
      expect((await request(leader, "GET", "/api/v1/values/traced")).body).toBe(value);
    }
  });

  it("sent to all nodes at once is applied once (C3)", async () => {
    const replies = await Promise.all(nodes.map((node) => set(node, { race: "1" }, { "idempotency-key": "race-1" })));
    expect(new Set(replies.map(({ body }) => body.logId)).size).toBe(1);
    expect((await get(leader, "keys/race")).body).toMatchObject({ version: 1 });
  });

  it("also applies to deletions", async () => {
    await set(leader, { gone: "1" });
    const headers = { "idempotency-key": "remove-1" };
    const first = await request<Written>(follower, "POST", "/api/v1/batch/delete-keys", ["gone"], headers);
    await set(leader, { gone: "2" });
    expect((await request<Written>(leader, "POST", "/api/v1/batch/delete-keys", ["gone"], headers)).body).toEqual(
      first.body,
    );
    expect((await get(leader, "values/gone")).body).toBe("2");
  });

  it.each(["", "a b", "x".repeat(129), "\u00e9"])("with the invalid form %j is rejected", async (id) => {
    const { status, body } = await set(leader, { k: "v" }, { "idempotency-key": id });
    expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(body.detail).toMatch(/^invalid Idempotency-Key: /);
  });
});

describe("GET /kv of 2018 without parameters", () => {
  it("returns all pairs as an object, up to 1,000 keys", async () => {
    const alone = new MemoryCluster();
    try {
      const node = (await alone.bootstrap(1))[0]!;
      const fill = (from: number, to: number): object =>
        Object.fromEntries(Array.from({ length: to - from }, (_, i) => [`n${from + i}`, String(from + i)]));
      await set(node, fill(0, 1_000));
      const all = await request<{ data: object }>(node, "GET", "/kv");
      expect(all.body.data).toEqual(fill(0, 1_000));
      await set(node, fill(1_000, 1_001));
      const { status, body } = await request(node, "GET", "/kv");
      expect([status, body]).toEqual([
        400,
        {
          result: 0,
          message: "too large data size, need a key, a prefix or a page to search",
          data: null,
          code: "DISTER_ERR_TOO_MANY_KEYS",
        },
      ]);
      expect((await get(node, "values/n1000")).body).toBe("1000");
      expect((await get<Page>(node, "keys?limit=2")).body.items).toHaveLength(2);
    } finally {
      await alone.close();
    }
  });
});

describe("special property names of JavaScript as keys (X4)", () => {
  it.each(["__proto__", "constructor", "prototype", "toString", "hasOwnProperty", "__defineGetter__"])(
    "%s is stored and returned like other keys",
    async (key) => {
      const body = `{${JSON.stringify(key)}:"plain"}`;
      expect((await request(follower, "POST", "/api/v1/batch/set-keys", body)).status).toBe(200);
      expect((await get(leader, `values/${key}`)).body).toBe("plain");
      const page = await get<Page>(leader, `keys?prefix=${key}`);
      expect(page.body.items).toMatchObject([{ key, value: "plain" }]);
      expect(({} as Record<string, unknown>)["polluted"]).toBeUndefined();
    },
  );

  it("are included in the object of all pairs that the API of 2018 returns", async () => {
    const alone = new MemoryCluster();
    try {
      const node = (await alone.bootstrap(1))[0]!;
      await request(node, "POST", "/api/v1/batch/set-keys", '{"__proto__":"p","constructor":"c"}');
      const text = await (await fetch(`${node.url}/kv`)).text();
      expect(text).toContain('"__proto__":"p"');
      expect(text).toContain('"constructor":"c"');
      expect((await request(node, "POST", "/api/v1/batch/delete-keys", ["__proto__"])).body).toMatchObject({
        changed: 1,
      });
    } finally {
      await alone.close();
    }
  });
});
