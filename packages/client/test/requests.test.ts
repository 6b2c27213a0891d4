import { isDisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import { connect } from "../src/index.ts";
import { type Answer, fakeNode } from "./fake-node.ts";

const write = { logId: 120_345, changed: 1 };

async function scenario(...answers: Answer[]) {
  const node = await fakeNode(...answers);
  return { node, client: connect({ transport: "http", urls: node.url, retries: 0 }) };
}

describe("kv", () => {
  test("kv.get requests the key and returns the value", async () => {
    const { node, client } = await scenario({ data: "1" });
    expect(await client.kv.get("a")).toBe("1");
    expect(await client.kv.get("a", { consistency: "local" })).toBe("1");
    expect(node.requests.map(({ method, url }) => `${method} ${url}`)).toEqual([
      "GET /api/v1/values/a",
      "GET /api/v1/values/a?consistency=local",
    ]);
    expect(node.requests[0]!.headers["x-dister-numbered-id"]).toBeUndefined();
  });

  test("kv.get returns an empty value, and undefined for a missing key", async () => {
    const missing = { code: "DISTER_ERR_KEY_NOT_FOUND", detail: "no key named 'a'", status: 404 };
    const { client } = await scenario({ data: "" }, missing);
    expect(await client.kv.get("a")).toBe("");
    expect(await client.kv.get("a")).toBeUndefined();
  });

  test.each(["__proto__", "constructor", "a b+c", "a/b?c=d&e#f%41", "ключ 🔑", '\n\t"\\', "1"])(
    "the key %j is unchanged in request and reply",
    async (key) => {
      const { node, client } = await scenario({ data: "v" }, { data: write }, { data: write }, { data: write });
      await client.kv.get(key);
      await client.kv.set(key, "v");
      await client.kv.set(new Map([[key, "v"]]));
      await client.kv.delete(key);
      const [get, set, setMap, remove] = node.requests;
      expect(get!.query["key"] ?? get!.url.slice("/api/v1/values/".length)).toBe(key);
      for (const { body } of [set!, setMap!]) expect(Object.entries(JSON.parse(body))).toEqual([[key, "v"]]);
      expect(JSON.parse(remove!.body)).toEqual([key]);

      const object = JSON.parse(`{${JSON.stringify(key)}:"v"}`) as Record<string, string>;
      await client.kv.set(object);
      expect(node.requests.at(-1)!.body).toBe(JSON.stringify(object));
    },
  );

  test("kv.list requests one page after the other, and none after its loop has ended", async () => {
    const page = (key: string, next: string | null) => ({ data: { items: [{ key, value: "1" }], next } });
    const { node, client } = await scenario(page("a/1", "a/1"), page("a/2", null), page("a/1", "a/1"));
    const keys = [];
    for await (const { key } of client.kv.list("a/", { consistency: "local" })) keys.push(key);
    expect(keys).toEqual(["a/1", "a/2"]);
    for await (const _record of client.kv.list()) break;
    expect(node.requests.map(({ query }) => query)).toEqual([
      { prefix: "a/", consistency: "local" },
      { prefix: "a/", after: "a/1", consistency: "local" },
      {},
    ]);
  });

  test("kv.set sends all pairs as one JSON object with a request id, and returns the result", async () => {
    const { node, client } = await scenario({ data: write });
    expect(await client.kv.set({ a: "1", b: "2" })).toEqual(write);
    const { method, url, body, headers } = node.requests[0]!;
    expect([method, url, body]).toEqual(["POST", "/api/v1/batch/set-keys", '{"a":"1","b":"2"}']);
    expect(headers["content-type"]).toBe("application/json");
    expect(headers["x-dister-numbered-id"]).toMatch(/^dister~[0-9a-f-]{36}~1~1$/);
    await client.kv.set("a", "1");
    expect(node.requests[1]!.headers["x-dister-numbered-id"]).not.toBe(headers["x-dister-numbered-id"]);
  });

  test("only a generated id that a program passes back is sent as a numbered one", async () => {
    const { node, client } = await scenario({ data: write });
    await client.kv.delete("a");
    const generated = String(node.requests[0]!.headers["x-dister-numbered-id"]);
    for (const requestId of [generated, "mine~1~1"]) await client.kv.delete("a", { requestId });
    expect(
      node.requests.slice(1).map(({ headers }) => [headers["x-dister-numbered-id"], headers["idempotency-key"]]),
    ).toEqual([
      [generated, undefined],
      [undefined, "mine~1~1"],
    ]);
  });

  test("kv.delete accepts a list of keys, or one key", async () => {
    const { node, client } = await scenario({ data: write });
    await client.kv.delete(["a", "b"]);
    await client.kv.delete("c", { requestId: "mine" });
    expect(node.requests.map(({ method, url, body }) => [method, url, body])).toEqual([
      ["POST", "/api/v1/batch/delete-keys", '["a","b"]'],
      ["POST", "/api/v1/batch/delete-keys", '["c"]'],
    ]);
    expect(node.requests[1]!.headers["idempotency-key"]).toBe("mine");
  });

  test("tokens.create sends its ttlMs, and refuses ttl", async () => {
    const { node, client } = await scenario({ data: {} });
    await client.tokens.create({ name: "t", ttlMs: 5_000 });
    await expect(client.tokens.create(JSON.parse('{"name":"t","ttl":5000}'))).rejects.toThrow("unknown option ttl.");
    expect(node.requests.map(({ body }) => body)).toEqual(['{"name":"t","ttlMs":5000}']);
  });

  test("invalid keys and values are rejected before a request is sent", async () => {
    const { node, client } = await scenario({ data: write });
    const wrong = [
      client.kv.get(""),
      client.kv.get("\ud800"),
      client.kv.page("\udc00"),
      client.kv.set("", "v"),
      client.kv.set("k", JSON.parse("[]")[0] as string),
      client.kv.set(JSON.parse('{"k":1}') as Record<string, string>),
      client.kv.delete(["ok", ""]),
      client.kv.set(JSON.parse('{"a":"text"}', (key, value) => (key ? value : { ...value, b: Uint8Array.of(1) }))),
      client.kv.setJson("k", undefined),
      client.kv.setJson("k", { big: 1n }),
      client.txn(JSON.parse('{"ttl":1000}')),
      client.txn(JSON.parse('{"then":[{"op":"put","key":"k","value":"AA==","encoding":"base64"}]}')),
      client.kv.set("k", "v", { requestId: "two words" }),
      client.kv.set("k", "v", { requestId: "x".repeat(129) }),
      client.kv.get("k", { timeoutMs: 0 }),
      client.services.get(""),
      client.balance(""),
    ];
    const results = await Promise.allSettled(wrong);
    for (const result of results) {
      expect(result.status === "rejected" && isDisterError(result.reason, "DISTER_ERR_INVALID")).toBe(true);
    }
    expect(node.requests).toHaveLength(0);
  });
});

describe("services", () => {
  const service = { name: "db", instances: [{ host: "h", port: 1, inUse: true }] };

  test("services.list returns all services, including one named __proto__", async () => {
    const { node, client } = await scenario({ data: { items: [service, { name: "__proto__" }], next: null } });
    expect((await client.services.list()).map(({ name }) => name)).toEqual(["db", "__proto__"]);
    expect(node.requests[0]!.url).toBe("/api/v1/services?limit=0");
  });

  test("services.get returns one service, or undefined", async () => {
    const missing = { code: "DISTER_ERR_SERVICE_NOT_FOUND", status: 404 };
    const { node, client } = await scenario({ data: service }, missing);
    const read = await client.services.get("db", { consistency: "linearizable" });
    expect(read).toEqual({ name: "db", instances: service.instances });
    expect(await client.services.get("db")).toBeUndefined();
    expect(node.requests[0]!.url).toBe("/api/v1/services/db?consistency=linearizable");
  });

  test("services.replace sends a list, also for one item, and services.remove sends a name", async () => {
    const { node, client } = await scenario({ data: write });
    const definition = {
      name: "web",
      instances: [{ weight: 5, checks: [{ type: "http", url: "http://h/" }] }],
    } as const;
    await client.services.replace(definition);
    await client.services.replace([definition, definition]);
    await client.services.remove("web");
    expect(node.requests.map(({ method, url, body }) => [method, url, body && JSON.parse(body)])).toEqual([
      ["POST", "/api/v1/batch/set-services?replace=true", [definition]],
      ["POST", "/api/v1/batch/set-services?replace=true", [definition, definition]],
      ["DELETE", "/api/v1/services/web", ""],
    ]);
    for (const { headers } of node.requests) expect(headers["x-dister-numbered-id"]).toBeDefined();
  });

  test("balanceMany and explainBalance send count, key, and policy", async () => {
    const explanation = {
      policy: "hash",
      chosen: [],
      candidates: [],
      totalWeight: 0,
      draws: ["No candidate was chosen."],
    };
    const { node, client } = await scenario({ data: { items: [service.instances[0]] } }, { data: explanation });
    expect(await client.balanceMany("db", 2, { policy: "hash", key: "a b&c" })).toEqual([service.instances[0]]);
    expect(await client.explainBalance("db", { policy: "hash", key: "k", count: 3 })).toEqual(explanation);
    expect(node.requests.map(({ url }) => url)).toEqual([
      "/api/v1/services/db/balance/many?policy=hash&key=a%20b%26c&count=2",
      "/api/v1/services/db/balance/explain?policy=hash&key=k&count=3",
    ]);
  });

  test("balance sends the policy", async () => {
    const { node, client } = await scenario({ data: service.instances[0] });
    expect(await client.balance("db")).toEqual(service.instances[0]);
    await client.balance("db", { policy: "round-robin" });
    expect(node.requests.map(({ url }) => url)).toEqual([
      "/api/v1/services/db/balance",
      "/api/v1/services/db/balance?policy=round-robin",
    ]);
  });
});

describe("nodes and the cluster", () => {
  test("nodes.list, nodes.add, and nodes.remove send members and addresses", async () => {
    const { node, client } = await scenario({ data: { items: [{ id: "A" }], next: null } }, { data: null });
    expect(await client.nodes.list()).toEqual([{ id: "A" }]);
    await client.nodes.add("h:1");
    await client.nodes.remove(["x", "y"]);
    expect(node.requests.map(({ method, url, body }) => [method, url, body])).toEqual([
      ["GET", "/api/v1/members?limit=0", ""],
      ["POST", "/api/v1/batch/add-members", '{"addresses":["h:1"]}'],
      ["DELETE", "/api/v1/members/-?name=x&name=y", ""],
    ]);
  });

  test("status and transferLeadership send their requests", async () => {
    const { node, client } = await scenario({ data: { keys: 3 } }, { data: { to: "B" } });
    expect(await client.status()).toEqual({ keys: 3 });
    expect(await client.transferLeadership()).toBe("B");
    expect(await client.transferLeadership("C")).toBe("B");
    expect(node.requests.map(({ method, url, body }) => [method, url, body])).toEqual([
      ["GET", "/api/v1/cluster/status", ""],
      ["POST", "/api/v1/cluster/transfer", "{}"],
      ["POST", "/api/v1/cluster/transfer", '{"to":"C"}'],
    ]);
  });

  test("health returns the state of a node that is not ready, without a retry", async () => {
    const ready = { live: true, ready: true, leader: "A", reason: null };
    const waiting = { live: true, ready: false, leader: null, reason: "no leader" };
    const node = await fakeNode(
      { data: ready },
      { code: "DISTER_ERR_NO_LEADER", detail: "no leader", details: { ready: false, leader: null } },
    );
    const client = connect({ transport: "http", urls: node.url });
    expect(await client.health()).toEqual(ready);
    expect(await client.health()).toEqual(waiting);
    expect(node.requests.map(({ url }) => url)).toEqual(["/health/ready", "/health/ready"]);
  });

  test("a URL with a path keeps it, and its trailing slash is not doubled", async () => {
    const node = await fakeNode({ data: "v" });
    await connect({ transport: "http", urls: `${node.url}/dister/` }).kv.get("a");
    expect(node.requests[0]!.url).toBe("/dister/api/v1/values/a");
  });
});

test.each([
  [{ urls: [] }, "urls:"],
  [{ urls: "127.0.0.1:4168,a b" }, "urls.1"],
  [{ urls: ["http://ok", "ftp://x"] }, "urls.1"],
  [{ urls: "http://me:s3cret@h" }, "urls.0"],
  [{ urls: "http://h/?a=b" }, "urls.0"],
  [{ timeoutMs: Number.NaN }, "timeoutMs"],
  [{ timeoutMs: 2 ** 31 }, "timeoutMs"],
  [{ retries: -1 }, "retries"],
  [{ retries: 0.5 }, "retries"],
])("the options %j are rejected by name, without repeating a password", (options, field) => {
  try {
    connect(options);
    expect.unreachable();
  } catch (error) {
    expect(isDisterError(error, "DISTER_ERR_INVALID")).toBe(true);
    expect((error as Error).message).toContain(field);
    expect((error as Error).message).not.toContain("s3cret");
  }
});
