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
  readonly version: number;
  readonly modifyIndex: number;
  readonly results: unknown[];
}
const call = async (method: string, path: string, body?: unknown, at = 0) => {
  const { status, body: reply } = await request<Data>(nodes[at]!, method, path, body);
  return { status, ...reply };
};

it("flags of a key keep all 64 bits, until the next write", async () => {
  const flags = "18446744073709551615";
  await call("POST", `/kv?flags=${flags}`, { flagged: "a" });
  expect((await call("GET", "/kv?k=flagged&meta=1", undefined, 1)).data).toMatchObject({ flags });
  expect(await call("POST", "/kv?flags=18446744073709551616", { flagged: "a" })).toMatchObject({ status: 400 });
  await call("POST", "/kv", { flagged: "b" });
  expect((await call("GET", "/kv?k=flagged&meta=1")).data).not.toHaveProperty("flags");
});

it("parameters that would have no effect are rejected", async () => {
  expect((await call("POST", "/txn", { compare: [{ key: "k", exists: true, is: "!=" }] })).status).toBe(400);
  expect((await call("GET", "/kv/k?history=1")).status).toBe(400);
  for (const path of ["/kv/k?prefix=a", "/kv?prefix=a&k=k"]) expect((await call("GET", path)).status).toBe(400);
});

it("an instance ends with its lease, however the id is written", async () => {
  const { id } = (await request<{ id: number }>(nodes[0]!, "POST", "/lease", { ttlMs: 60_000 })).body.data;
  await call("POST", "/service", [{ name: "leased", instances: [{ id: "a", checks: [], lease: `0${id}` }] }]);
  expect((await call("GET", "/service?name=leased")).status).toBe(200);
  await call("DELETE", "/lease", [id]);
  expect((await call("GET", "/service?name=leased")).status).toBe(404);
});

describe("conditions of POST /kv and DELETE /kv", () => {
  it("ifAbsent writes a key only once", async () => {
    expect(await call("POST", "/kv?ifAbsent=1", { once: "a" })).toMatchObject({ status: 200 });
    expect(await call("POST", "/kv?ifAbsent=1", { once: "b" }, 1)).toMatchObject({
      status: 409,
      code: "DISTER_ERR_CONFLICT",
      message: "condition not met: key 'once' has version 1, expected 0",
    });
    expect(await call("GET", "/kv?k=once")).toMatchObject({ data: "a" });
  });

  it("ifVersion and ifModifyIndex write only the state that the client has read", async () => {
    await call("POST", "/kv", { v: "1" });
    const { data } = await call("GET", "/kv?k=v&meta=1");
    expect(await call("POST", `/kv?ifModifyIndex=${data.modifyIndex}`, { v: "2" })).toMatchObject({ status: 200 });
    expect(await call("POST", `/kv?ifModifyIndex=${data.modifyIndex}`, { v: "3" })).toMatchObject({ status: 409 });
    expect(await call("DELETE", "/kv?ifVersion=1", ["v"])).toMatchObject({ status: 409 });
    expect(await call("DELETE", "/kv?ifVersion=2", ["v"])).toMatchObject({ status: 200, data: { changed: 1 } });
  });

  it("one false condition leaves all keys unchanged", async () => {
    await call("POST", "/kv", { here: "1" });
    expect(await call("POST", "/kv?ifAbsent=1", { free: "2", here: "2" })).toMatchObject({ status: 409 });
    expect(await call("GET", "/kv?k=free")).toMatchObject({ status: 404 });
  });

  it("of concurrent increments with ifVersion, each counts once", async () => {
    await call("POST", "/kv", { count: "0" });
    const increment = async (at: number): Promise<void> => {
      for (;;) {
        const { data } = await call("GET", "/kv?k=count&meta=1", undefined, at);
        const next = String(Number(data.value) + 1);
        const { status } = await call("POST", `/kv?ifVersion=${data.version}`, { count: next }, at);
        if (status === 200) return;
        expect(status).toBe(409);
      }
    };
    await Promise.all(Array.from({ length: 12 }, (_, at) => increment(at % 3)));
    expect(await call("GET", "/kv?k=count")).toMatchObject({ data: "12" });
  });
});

describe("POST /txn", () => {
  it("runs `then` or `else` atomically and returns the read records", async () => {
    await call("POST", "/kv", { "t/a": "1", "t/b": "2" });
    const body = {
      compare: [
        { key: "t/a", value: "1" },
        { key: "t/b", version: 1, is: "=" },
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
    const first = await call("POST", "/txn", body);
    expect(first.data).toMatchObject({ succeeded: true, changed: 2, results: [{ key: "t/c", value: "3" }] });
    const second = await call("POST", "/txn", body, 1);
    expect(second).toMatchObject({ status: 200, data: { succeeded: false, changed: 0 } });
    expect(second.data.results).toMatchObject([{ key: "t/c", value: "3", version: 1 }, null]);
  });

  it("repeated with the same request id returns the first result", async () => {
    const body = {
      then: [
        { op: "get", key: "r" },
        { op: "put", key: "r", value: "1" },
      ],
    };
    const headers = { "idempotency-key": "txn-1" };
    const first = await request(nodes[0]!, "POST", "/txn", body, headers);
    const second = await request(nodes[1]!, "POST", "/txn", body, headers);
    expect(first.body.data).toMatchObject({ results: [null] });
    expect(second.body).toEqual(first.body);
  });

  it("deletePrefix deletes only keys with the prefix", async () => {
    await call("POST", "/kv", { "p/1": "1", "p/2": "2", p0: "3" });
    expect(await call("POST", "/txn", { then: [{ op: "deletePrefix", prefix: "p/" }] })).toMatchObject({
      data: { changed: 2 },
    });
    expect(await call("GET", "/kv?k=p0")).toMatchObject({ data: "3" });
  });

  it.each([
    [{ compare: [{ key: "a" }] }, "compare.0", "a key with value, version"],
    [{ compare: [{ key: "a", version: 1, value: "1" }] }, "compare.0", "a key with value, version"],
    [{ compare: [{ lock: "a" }] }, "compare.0", "a lock with its token"],
    [{ then: [{ op: "move", key: "a" }] }, "then.0", "put, delete, deletePrefix, or get"],
    [{ then: [{ op: "put", key: "a" }] }, "then.0.value", "string"],
    [{ then: [{ op: "put", key: "a", value: "?", encoding: "base64" }] }, "then.0.value", "base64"],
    [{ then: "a" }, "then", "array"],
    [{ ttlMs: 10 }, "ttl", ">=1000"],
    [{ otherwise: [] }, "otherwise", "a known field"],
  ])("an invalid body is rejected with its field: %j", async (body, field, expected) => {
    const { status, message } = await call("POST", "/txn", body);
    expect([status, message]).toEqual([400, expect.stringContaining(`invalid ${field}`)]);
    expect(message).toContain(expected);
  });

  it("results beyond their limit are rejected without any change", async () => {
    await call("POST", "/kv", { big: "x".repeat(70_000) });
    const then = [
      { op: "put", key: "after", value: "1" },
      { op: "get", key: "big" },
    ];
    expect(await call("POST", "/txn", { then })).toMatchObject({ status: 413, code: "DISTER_ERR_TOO_LARGE" });
    expect(await call("GET", "/kv?k=after")).toMatchObject({ status: 404 });
  });
});

it("a value of bytes keeps its encoding", async () => {
  expect(await call("POST", "/kv?encoding=base64", { bytes: "AP8=" })).toMatchObject({ status: 200 });
  expect(await call("GET", "/kv?k=bytes&meta=1")).toMatchObject({ data: { value: "AP8=", encoding: "base64" } });
  expect(await call("POST", "/kv?encoding=base64", { bytes: "A" })).toMatchObject({
    status: 400,
    message: "invalid value of bytes: got [redacted], expected base64 of at most 1048576 bytes",
  });
});

it("the history of a key has its earlier versions, also after it was deleted", async () => {
  for (const value of ["1", "2", "3"]) await call("POST", "/kv", { h: value });
  await call("DELETE", "/kv", ["h"]);
  const { data } = await call("GET", "/kv?k=h&history=2", undefined, 1);
  const until = expect.stringMatching(/^20..-..-..T.*Z$/);
  expect(data).toMatchObject({ current: null, versions: [{ value: "3", version: 3, until }, { value: "2" }] });
});

describe("POST /counter", () => {
  const add = (key: string, by?: number, at = 0) => call("POST", "/counter", { key, by }, at);

  it("gives every concurrent caller of every node a number of its own", async () => {
    const replies = await Promise.all(Array.from({ length: 60 }, (_, at) => add("n/all", undefined, at % 3)));
    expect(new Set(replies.map(({ data }) => data.value))).toEqual(new Set(replies.map((_, at) => at + 1)));
    expect((await add("n/all", -61)).data.value).toBe(-1);
    expect((await call("GET", "/kv?k=n/all")).data).toBe("-1");
  });

  it("adds once for a repeated request, and returns its first sum", async () => {
    const repeat = (at: number) =>
      request(nodes[at]!, "POST", "/counter", { key: "n/once" }, { "idempotency-key": "add-1" });
    const first = await repeat(0);
    await add("n/once", 10);
    expect((await repeat(1)).body).toEqual(first.body);
    expect((await call("GET", "/kv?k=n/once")).data).toBe("11");
  });

  it("keeps the lease of the key", async () => {
    await call("POST", "/kv?ttl=60000", { leased: "1" });
    await add("leased");
    expect((await call("GET", "/kv?k=leased&meta=1")).data).toMatchObject({ value: "2", lease: expect.any(Number) });
  });

  it.each(["", "1.5", "1e3", " 1", "blue", "9007199254740991", "-9007199254740992"])(
    "leaves %j as it is",
    async (value) => {
      await call("POST", "/kv", { other: value });
      expect(await add("other")).toMatchObject({ status: 409, code: "DISTER_ERR_CONFLICT" });
      expect((await call("GET", "/kv?k=other")).data).toBe(value);
    },
  );
});
