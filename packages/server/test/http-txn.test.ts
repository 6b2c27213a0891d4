import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let nodes: TestNode[];
beforeAll(async () => {
  cluster = new MemoryCluster();
  nodes = await cluster.bootstrap(3);
});
afterAll(() => cluster.close());

interface Data {
  readonly value: string;
  readonly token: number;
  readonly modifyIndex: number;
  readonly results: unknown[];
}
const call = (method: string, path: string, body?: unknown, at = 0) => request<Data>(nodes[at]!, method, path, body);

it("flags of a key keep all 64 bits, until the next write", async () => {
  const flags = "18446744073709551615";
  await call("POST", `/api/v1/batch/set-keys?flags=${flags}`, { flagged: "a" });
  expect((await call("GET", "/api/v1/keys/flagged", undefined, 1)).body).toMatchObject({ flags });
  expect(await call("POST", "/api/v1/batch/set-keys?flags=18446744073709551616", { flagged: "a" })).toMatchObject({
    status: 400,
  });
  await call("POST", "/api/v1/batch/set-keys", { flagged: "b" });
  expect((await call("GET", "/api/v1/keys/flagged")).body).not.toHaveProperty("flags");
});

it("parameters that would have no effect are rejected", async () => {
  expect((await call("POST", "/api/v1/transactions", { compare: [{ key: "k", exists: true, is: "!=" }] })).status).toBe(
    400,
  );
  expect((await call("GET", "/api/v1/keys/k?limit=1")).status).toBe(400);
  for (const path of ["/api/v1/values/k?prefix=a", "/api/v1/keys?prefix=a&key=k"])
    expect((await call("GET", path)).status).toBe(400);
});

it("an instance ends with its lease", async () => {
  const { id } = (await request<{ id: number }>(nodes[0]!, "POST", "/api/v1/leases", { ttlMs: 60_000 })).body;
  await call("POST", "/api/v1/batch/set-services?replace=true", [
    { name: "leased", instances: [{ id: "a", checks: [], lease: id }] },
  ]);
  expect((await call("GET", "/api/v1/services/leased")).status).toBe(200);
  await call("DELETE", `/api/v1/leases/${id}`);
  expect((await call("GET", "/api/v1/services/leased")).status).toBe(404);
});

describe("conditions of writes and deletions", () => {
  it("ifAbsent writes a key only once", async () => {
    expect(await call("POST", "/api/v1/batch/set-keys?ifAbsent=true", { once: "a" })).toMatchObject({ status: 200 });
    expect(await call("POST", "/api/v1/batch/set-keys?ifAbsent=true", { once: "b" }, 1)).toMatchObject({
      status: 409,
      body: { code: "DISTER_ERR_CONFLICT", detail: "condition not met: key 'once' exists" },
    });
    expect(await call("GET", "/api/v1/values/once")).toMatchObject({ body: "a" });
  });

  it("ifModifyIndex writes only the state that the client has read", async () => {
    await call("POST", "/api/v1/batch/set-keys", { v: "1" });
    const { body } = await call("GET", "/api/v1/keys/v");
    const second = await call("POST", `/api/v1/batch/set-keys?ifModifyIndex=${body.modifyIndex}`, { v: "2" });
    expect(second.status).toBe(200);
    expect(await call("POST", `/api/v1/batch/set-keys?ifModifyIndex=${body.modifyIndex}`, { v: "3" })).toMatchObject({
      status: 409,
    });
    expect(await call("POST", `/api/v1/batch/delete-keys?ifModifyIndex=${body.modifyIndex}`, ["v"])).toMatchObject({
      status: 409,
    });
    expect(
      await call("POST", `/api/v1/batch/delete-keys?ifModifyIndex=${second.body.modifyIndex}`, ["v"]),
    ).toMatchObject({
      status: 200,
      body: { changed: 1 },
    });
  });

  it("a lost fence and a lost race differ in their details, and the fence comes first", async () => {
    const { token } = (await call("POST", "/api/v1/locks/told", { ttlMs: 3_600_000 })).body;
    const { modifyIndex } = (await call("PUT", "/api/v1/keys/told", "1")).body;
    const stale = `ifModifyIndex=${modifyIndex - 1}`;
    for (const [method, path, body] of [
      ["PUT", "keys/told", "2"],
      ["DELETE", "keys/told"],
      ["POST", "batch/set-keys", { told: "2" }],
      ["POST", "batch/delete-keys", ["told"]],
    ] as const) {
      for (const [query, details] of [
        [`fence=told:${token + 1}&${stale}`, { condition: "fence", lock: "told" }],
        [`fence=told:${token}&${stale}`, { condition: "ifModifyIndex", key: "told" }],
        [`fence=told:${token}&ifAbsent=true`, { condition: "ifAbsent", key: "told" }],
      ] as const) {
        expect(await call(method, `/api/v1/${path}?${query}`, body)).toMatchObject({ status: 409, body: { details } });
      }
    }
    const compare = [
      { lock: "told", token },
      { key: "told", exists: false },
    ];
    expect((await call("POST", "/api/v1/transactions", { compare })).body).toMatchObject({ failed: 1 });
  });

  it("one false condition leaves all keys unchanged", async () => {
    await call("POST", "/api/v1/batch/set-keys", { here: "1" });
    expect(await call("POST", "/api/v1/batch/set-keys?ifAbsent=true", { free: "2", here: "2" })).toMatchObject({
      status: 409,
    });
    expect(await call("GET", "/api/v1/values/free")).toMatchObject({ status: 404 });
  });

  it("of concurrent increments with ifModifyIndex, each counts once", async () => {
    await call("POST", "/api/v1/batch/set-keys", { count: "0" });
    const increment = async (at: number): Promise<void> => {
      for (;;) {
        const { body } = await call("GET", "/api/v1/keys/count", undefined, at);
        const next = String(Number(body.value) + 1);
        const { status } = await call(
          "POST",
          `/api/v1/batch/set-keys?ifModifyIndex=${body.modifyIndex}`,
          { count: next },
          at,
        );
        if (status === 200) return;
        expect(status).toBe(409);
      }
    };
    await Promise.all(Array.from({ length: 12 }, (_, at) => increment(at % 3)));
    expect(await call("GET", "/api/v1/values/count")).toMatchObject({ body: "12" });
  });
});

describe("POST /api/v1/transactions", () => {
  it("runs `then` or `else` atomically and returns the read records", async () => {
    const written = await call("POST", "/api/v1/batch/set-keys", { "t/a": "1", "t/b": "2" });
    const body = {
      compare: [
        { key: "t/a", value: "1" },
        { key: "t/b", modifyIndex: written.body.modifyIndex, is: "=" },
        { key: "t/c", exists: false },
      ],
      then: [
        { op: "put", key: "t/c", value: "3" },
        { op: "delete", key: "t/b" },
        { op: "get", key: "t/c" },
      ],
      else: [
        { op: "get", key: "t/c" },
        { op: "get", key: "t/b" },
      ],
    };
    const first = await call("POST", "/api/v1/transactions", body);
    expect(first.body).toMatchObject({ succeeded: true, changed: 2, results: [{ key: "t/c", value: "3" }] });
    const second = await call("POST", "/api/v1/transactions", body, 1);
    expect(second).toMatchObject({ status: 200, body: { succeeded: false, changed: 0 } });
    expect(second.body.results).toMatchObject([{ key: "t/c", value: "3", version: 1 }, null]);
  });

  it("repeated with the same request id returns the first result", async () => {
    const body = {
      then: [
        { op: "get", key: "r" },
        { op: "put", key: "r", value: "1" },
      ],
    };
    const headers = { "idempotency-key": "txn-1" };
    const first = await request(nodes[0]!, "POST", "/api/v1/transactions", body, headers);
    const second = await request(nodes[1]!, "POST", "/api/v1/transactions", body, headers);
    expect(first.body).toMatchObject({ results: [null] });
    expect(second.body).toEqual(first.body);
  });

  it("deletePrefix deletes only keys with the prefix", async () => {
    await call("POST", "/api/v1/batch/set-keys", { "p/1": "1", "p/2": "2", p0: "3" });
    expect(await call("POST", "/api/v1/transactions", { then: [{ op: "deletePrefix", prefix: "p/" }] })).toMatchObject({
      body: { changed: 2 },
    });
    expect(await call("GET", "/api/v1/values/p0")).toMatchObject({ body: "3" });
  });

  it.each([
    [{ compare: [{ key: "a" }] }, "compare.0", "a key with value, createIndex"],
    [{ compare: [{ key: "a", modifyIndex: 1, value: "1" }] }, "compare.0", "a key with value, createIndex"],
    [{ compare: [{ lock: "a" }] }, "compare.0", "a lock with its token"],
    [{ then: [{ op: "move", key: "a" }] }, "then.0", "put, delete, deletePrefix, or get"],
    [{ then: [{ op: "put", key: "a" }] }, "then.0.value", "string"],
    [{ then: [{ op: "put", key: "a", value: "?", encoding: "base64" }] }, "then.0.value", "base64"],
    [{ then: "a" }, "then", "array"],
    [{ ttlMs: 10 }, "ttlMs", ">=1000"],
    [{ otherwise: [] }, "otherwise", "a known field"],
  ])("an invalid body is rejected with its field: %j", async (body, field, expected) => {
    const { status, body: problem } = await call("POST", "/api/v1/transactions", body);
    expect([status, problem.detail]).toEqual([400, expect.stringContaining(`invalid ${field}`)]);
    expect(problem.detail).toContain(expected);
  });

  it("results beyond their limit are rejected without any change", async () => {
    await call("POST", "/api/v1/batch/set-keys", { big: "x".repeat(70_000) });
    const then = [
      { op: "put", key: "after", value: "1" },
      { op: "get", key: "big" },
    ];
    expect(await call("POST", "/api/v1/transactions", { then })).toMatchObject({
      status: 413,
      body: { code: "DISTER_ERR_TOO_LARGE" },
    });
    expect(await call("GET", "/api/v1/values/after")).toMatchObject({ status: 404 });
  });
});

it("a value of bytes keeps its encoding", async () => {
  expect(await call("POST", "/api/v1/batch/set-keys?encoding=base64", { bytes: "AP8=" })).toMatchObject({
    status: 200,
  });
  expect(await call("GET", "/api/v1/keys/bytes")).toMatchObject({ body: { value: "AP8=", encoding: "base64" } });
  expect(await call("POST", "/api/v1/batch/set-keys?encoding=base64", { bytes: "A" })).toMatchObject({
    status: 400,
    body: { detail: "invalid value of bytes: got [redacted], expected base64 of at most 1048576 bytes" },
  });
});

it("the history of a key has its earlier versions, also after it was deleted", async () => {
  for (const value of ["1", "2", "3"]) await call("POST", "/api/v1/batch/set-keys", { h: value });
  await call("POST", "/api/v1/batch/delete-keys", ["h"]);
  const { body } = await call("GET", "/api/v1/history/h?limit=2", undefined, 1);
  const until = expect.stringMatching(/^20..-..-..T.*Z$/);
  expect(body).toMatchObject({ current: null, versions: [{ value: "3", version: 3, until }, { value: "2" }] });
});

describe("POST /api/v1/counters/{key}", () => {
  const add = (key: string, by?: number, at = 0) => call("POST", `/api/v1/counters/${key}`, { by }, at);

  it("gives every concurrent caller of every node a number of its own", async () => {
    const replies = await Promise.all(Array.from({ length: 60 }, (_, at) => add("n/all", undefined, at % 3)));
    expect(new Set(replies.map(({ body }) => body.value))).toEqual(new Set(replies.map((_, at) => at + 1)));
    expect((await add("n/all", -61)).body.value).toBe(-1);
    expect((await call("GET", "/api/v1/values/n/all")).body).toBe("-1");
  });

  it("adds once for a repeated request, and returns its first sum", async () => {
    const repeat = (at: number) =>
      request(nodes[at]!, "POST", "/api/v1/counters/n/once", {}, { "idempotency-key": "add-1" });
    const first = await repeat(0);
    await add("n/once", 10);
    expect((await repeat(1)).body).toEqual(first.body);
    expect((await call("GET", "/api/v1/values/n/once")).body).toBe("11");
  });

  it("keeps the lease of the key", async () => {
    await call("POST", "/api/v1/batch/set-keys?ttlMs=60000", { leased: "1" });
    await add("leased");
    expect((await call("GET", "/api/v1/keys/leased")).body).toMatchObject({ value: "2", lease: expect.any(Number) });
  });

  it.each(["", "1.5", "1e3", " 1", "blue", "9007199254740991", "-9007199254740992"])(
    "leaves %j as it is",
    async (value) => {
      await call("POST", "/api/v1/batch/set-keys", { other: value });
      expect(await add("other")).toMatchObject({ status: 409, body: { code: "DISTER_ERR_CONFLICT" } });
      expect((await call("GET", "/api/v1/values/other")).body).toBe(value);
    },
  );
});
