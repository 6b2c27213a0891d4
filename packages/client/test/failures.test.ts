import { getEventListeners } from "node:events";
import { ManualClock } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { type DisterError, ERRORS, type ErrorCode, isDisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import { type Client, connect, ReplyError } from "../src/index.ts";
import { deadUrl, fakeNode, fastClient } from "./fake-node.ts";

const write = { logId: 10_001, changed: 1 };

/** Returns the error of a rejected promise. */
async function errorOf(promise: Promise<unknown>): Promise<DisterError> {
  try {
    await promise;
  } catch (error) {
    if (isDisterError(error)) return error;
    throw error;
  }
  throw new Error("expected an error");
}

describe("retries", () => {
  const codes = Object.keys(ERRORS) as ErrorCode[];
  const lasting: ErrorCode[] = ["DISTER_ERR_NO_HEALTHY_INSTANCE", "DISTER_ERR_STATE_FULL"];
  const retryable = codes.filter((code) => ERRORS[code].retryable && !lasting.includes(code));

  test.each(retryable)("%s is retried, a write with the same request id", async (code) => {
    const node = await fakeNode({ code }, { code }, { data: write });
    const { client } = fastClient(node.url);
    expect(await client.kv.set("a", "1")).toEqual(write);
    const ids = node.requests.map(({ headers }) => headers["x-dister-numbered-id"]);
    expect(ids).toEqual([ids[0], ids[0], ids[0]]);
    expect(new Set(node.requests.map(({ body }) => body))).toEqual(new Set(['{"a":"1"}']));
  });

  const final = codes.filter((code) => !retryable.includes(code));

  test.each(final.filter((code) => code !== "DISTER_ERR_KEY_NOT_FOUND"))(
    "%s is not retried, and its code and message are returned",
    async (code) => {
      const node = await fakeNode({ code, detail: "in the node's words", status: ERRORS[code].status });
      const error = await errorOf(fastClient(node.url).client.kv.get("a"));
      expect([error.code, error.message]).toEqual([code, "in the node's words"]);
      expect(node.requests).toHaveLength(1);
    },
  );

  test.each(["toString", "__proto__", ""])(
    "an error with the code %j is not from dister, and is not retried",
    async (code) => {
      const node = await fakeNode({ code, status: 400 });
      expect((await errorOf(fastClient(node.url).client.kv.set("a", "1"))).code).toBe("DISTER_ERR_MESSAGE");
      expect(node.requests).toHaveLength(1);
    },
  );

  test.each(["DISTER_ERR_OF_THE_FUTURE", "DISTER_"])(
    "the unknown code %j becomes an internal error with the message, and is not retried",
    async (code) => {
      const node = await fakeNode({ code, detail: "something new" });
      const error = await errorOf(fastClient(node.url).client.kv.set("a", "1"));
      expect([error.code, error.message]).toEqual(["DISTER_ERR_INTERNAL", "something new"]);
      expect(node.requests).toHaveLength(1);
    },
  );

  test("a connection that breaks without a reply is retried with the same request id", async () => {
    const node = await fakeNode("disconnect", { data: write });
    expect(await fastClient(node.url).client.kv.delete("a")).toEqual(write);
    expect(node.requests[1]!.headers["x-dister-numbered-id"]).toBe(node.requests[0]!.headers["x-dister-numbered-id"]);
  });

  test("delays double up to one second, then the call fails with the last error", async () => {
    const node = await fakeNode({ code: "DISTER_ERR_NO_LEADER", detail: "no leader" });
    const { client, pausesMs } = fastClient(node.url, { retries: 7 });
    const error = await errorOf(client.kv.get("a"));
    expect([error.code, error.message]).toEqual(["DISTER_ERR_NO_LEADER", "no leader"]);
    expect(node.requests).toHaveLength(8);
    expect(pausesMs).toEqual([25, 50, 100, 200, 400, 500, 500]);
  });

  test("no attempt starts after the time limit has passed in a pause of the process", async () => {
    const node = await fakeNode({ code: "DISTER_ERR_BUSY" });
    let nowMs = 0;
    const delaysMs: number[] = [];
    const setTimer = (delayMs: number, fire: () => void) => {
      delaysMs.push(delayMs);
      if (delayMs === 25) nowMs += 60_000;
      if (delayMs === 25) setImmediate(fire);
      return { cancel: () => {} };
    };
    const components = { clock: { nowMs: () => nowMs, wallMs: () => nowMs, setTimer }, rng: { next: () => 0 } };
    expect((await errorOf(connect({ transport: "http", urls: node.url, platform: components }).kv.get("a"))).code).toBe(
      "DISTER_ERR_BUSY",
    );
    expect(delaysMs).toEqual([10_000, 25]);
  });

  test("a call fails at once if the next delay would exceed its time limit", async () => {
    const node = await fakeNode({ code: "DISTER_ERR_BUSY" });
    const { client, pausesMs } = fastClient(node.url, { retries: 1_000, timeoutMs: 3_000 });
    expect((await errorOf(client.kv.get("a"))).code).toBe("DISTER_ERR_BUSY");
    const sumMs = pausesMs.reduce((sum, pauseMs) => sum + pauseMs, 0);
    expect(sumMs).toBeLessThan(3_000);
    expect(sumMs).toBeGreaterThan(2_000);
  });

  test("a call with retries 0 has one attempt", async () => {
    const node = await fakeNode({ code: "DISTER_ERR_NO_LEADER" });
    await errorOf(fastClient(node.url, { retries: 0 }).client.kv.get("a"));
    expect(node.requests).toHaveLength(1);
  });
});

describe("effects", () => {
  const once: [string, (client: Client) => Promise<unknown>][] = [
    ["tokens.bootstrap", (client) => client.tokens.bootstrap()],
    ["tokens.create", (client) => client.tokens.create({ name: "shop", rules: ["operate"] })],
    ["nodes.add", (client) => client.nodes.add("h:1")],
    ["nodes.remove", (client) => client.nodes.remove("x")],
    ["transferLeadership", (client) => client.transferLeadership()],
  ];

  test.each(once)("%s is repeated only until an attempt can have taken effect", async (_name, call) => {
    for (const answer of ["disconnect", { code: "DISTER_ERR_TIMEOUT" }] as const) {
      const node = await fakeNode({ code: "DISTER_ERR_NO_LEADER" }, answer, { data: {} });
      const error = await errorOf(call(fastClient([await deadUrl(), node.url]).client));
      expect([error.code, error.details]).toEqual(["DISTER_ERR_UNKNOWN_OUTCOME", {}]);
      expect(error.message).not.toContain("safe");
      expect(node.requests).toHaveLength(2);
    }
  });

  test("a call that is not repeated after a timeout has the whole time limit", async () => {
    const node = await fakeNode("never");
    const clock = new ManualClock();
    const client = connect({
      transport: "http",
      urls: [node.url, await deadUrl()],
      timeoutMs: 4_000,
      platform: { clock },
    });
    const adding = errorOf(client.nodes.add("h:1"));
    await node.got(1);
    clock.advance(4_000);
    expect((await adding).message).toContain("POST /api/v1/batch/add-members took longer than 4000 ms");
  });

  test("a report is repeated after a broken connection, without a request id", async () => {
    const node = await fakeNode("disconnect", { data: null });
    await fastClient(node.url).client.services.report({ name: "worker", id: "w1" });
    expect(node.requests.map(({ headers }) => headers["x-dister-numbered-id"] ?? headers["idempotency-key"])).toEqual([
      undefined,
      undefined,
    ]);
  });

  test("an error of a node has its details, and differs from an error of the client", async () => {
    const details = { field: "ttlMs", got: "1", allowed: "more" };
    const { client } = fastClient((await fakeNode({ code: "DISTER_ERR_INVALID", status: 400, details })).url);
    const error = await errorOf(client.kv.set("a", "1"));
    expect(error.details).toEqual(details);
    expect(error).toBeInstanceOf(ReplyError);
    expect(await errorOf(client.kv.set("", "1"))).not.toBeInstanceOf(ReplyError);
  });
});

describe("fail-over", () => {
  test("the URL that replied last is tried first in the next call", async () => {
    const first = await fakeNode({ code: "DISTER_ERR_NO_LEADER" });
    const second = await fakeNode({ data: "v" });
    const { client } = fastClient([first.url, second.url]);
    await client.kv.get("a");
    await client.kv.get("b");
    expect([first.requests.length, second.requests.length]).toEqual([1, 2]);
  });

  test("a refused connection is followed at once by an attempt at the next URL", async () => {
    const node = await fakeNode({ data: "v" });
    const dead = await deadUrl();
    const { client, pausesMs } = fastClient([dead, node.url]);
    expect(await client.kv.get("a")).toBe("v");
    expect(await client.kv.get("b")).toBe("v");
    expect(pausesMs).toEqual([]);
    expect(node.requests.map(({ url }) => url)).toEqual(["/api/v1/values/a", "/api/v1/values/b"]);
  });

  test("a node that is unavailable is followed by the next one, with the same request id for a write", async () => {
    const first = await fakeNode({ code: "DISTER_ERR_NOT_FORMED" });
    const second = await fakeNode({ data: write });
    await fastClient([first.url, second.url]).client.kv.set("a", "1");
    expect(second.requests[0]!.headers["x-dister-numbered-id"]).toBe(
      first.requests[0]!.headers["x-dister-numbered-id"],
    );
  });

  test("a delay occurs only after all URLs have been tried", async () => {
    const nodes = await Promise.all([1, 2, 3].map(() => fakeNode({ code: "DISTER_ERR_NO_LEADER" })));
    const { client, pausesMs } = fastClient(
      nodes.map(({ url }) => url),
      { retries: 8 },
    );
    await errorOf(client.kv.get("a"));
    expect(nodes.map(({ requests }) => requests.length)).toEqual([3, 3, 3]);
    expect(pausesMs).toEqual([25, 50]);
  });

  test("an unresponsive node uses only its share of the time limit", async () => {
    const silent = await fakeNode("never");
    const node = await fakeNode({ data: "v" });
    const clock = new ManualClock();
    const client = connect({ transport: "http", urls: [silent.url, node.url], timeoutMs: 4_000, platform: { clock } });
    const asking = client.kv.get("a");
    await silent.got(1);
    clock.advance(1_999);
    expect(node.requests).toHaveLength(0);
    clock.advance(1);
    expect(await asking).toBe("v");
    expect(clock.pending).toBe(0);
  });

  test("an error of a gateway is retried at the next URL, and other replies that are not from dister are rejected", async () => {
    const proxy = await fakeNode({ raw: "<h1>Bad Gateway</h1>", status: 502 });
    const node = await fakeNode({ data: "v" });
    expect(await fastClient([proxy.url, node.url]).client.kv.get("a")).toBe("v");

    for (const raw of ["<html>", "null", "[]", "{}", '{"result":2}', ""]) {
      const other = await fakeNode({ raw, status: 200 });
      expect((await errorOf(fastClient(other.url).client.kv.get("a"))).code).toBe("DISTER_ERR_MESSAGE");
      expect(other.requests).toHaveLength(1);
    }
  });

  test("a reply with data of a wrong type is rejected", async () => {
    const node = await fakeNode({ data: 7 });
    const { client } = fastClient(node.url);
    for (const call of [client.kv.record("a"), client.kv.page(), client.services.list(), client.status()]) {
      expect((await errorOf(call)).code).toBe("DISTER_ERR_MESSAGE");
    }
  });

  test("a redirect is not followed: nodes never redirect, and a write must not reach another server", async () => {
    const target = await fakeNode({ data: write });
    const node = await fakeNode({ raw: "", status: 307, location: `${target.url}/api/v1/keys` });
    const error = await errorOf(fastClient(node.url, { retries: 1 }).client.kv.set("a", "1"));
    expect(error.code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
    expect(target.requests).toHaveLength(0);
  });
});

describe("time limits", () => {
  test("a call without a reply ends at its time limit", async () => {
    const node = await fakeNode("never");
    const clock = new ManualClock();
    const asking = errorOf(
      connect({ transport: "http", urls: node.url, timeoutMs: 700, platform: { clock } }).kv.get("a"),
    );
    await node.got(1);
    clock.advance(700);
    const error = await asking;
    expect([error.code, error.message]).toEqual([
      "DISTER_ERR_TIMEOUT",
      "GET /api/v1/values/{key} took longer than 700 ms",
    ]);
    expect(clock.pending).toBe(0);
  });

  test.each([
    ["get", "DISTER_ERR_NO_SERVER"],
    ["delete", "DISTER_ERR_UNKNOWN_OUTCOME"],
  ] as const)("after a node has said why it fails, a %s that runs out of time ends with %s", async (method, code) => {
    const node = await fakeNode({ code: "DISTER_ERR_NO_SERVER" }, "never");
    const clock = new ManualClock();
    const { kv } = connect({ transport: "http", urls: node.url, platform: { clock } });
    const asking = errorOf(kv[method]("a"));
    await until(() => {
      if (node.requests.length === 1) clock.advance(5);
      return node.requests.length === 2;
    });
    clock.advance(10_000);
    expect((await asking).code).toBe(code);
  });

  test("the time limit includes the body, and a call can override it", async () => {
    const clock = new ManualClock();
    const half: typeof fetch = async (_input, init) =>
      new Response(
        new ReadableStream({
          start(controller) {
            controller.enqueue(new TextEncoder().encode("half of a val"));
            init!.signal!.addEventListener("abort", () => controller.error(init!.signal!.reason));
          },
        }),
      );
    const client = connect({ fetch: half, platform: { clock } });
    const asking = errorOf(client.kv.get("a", { timeoutMs: 50 }));
    clock.advance(50);
    expect((await asking).code).toBe("DISTER_ERR_TIMEOUT");
  });
});

describe("C2: the outcome of a failed write", () => {
  test.each([
    ["a broken connection", "disconnect"],
    ["a timeout of the node", { code: "DISTER_ERR_TIMEOUT" }],
    ["an unknown outcome", { code: "DISTER_ERR_UNKNOWN_OUTCOME" }],
    ["an error of a gateway", { raw: "bad gateway", status: 502 }],
  ] as const)("C2: %s leaves the outcome unknown, and the error has the request id", async (_what, answer) => {
    const node = await fakeNode(answer);
    const error = await errorOf(fastClient(node.url, { retries: 2 }).client.kv.set("a", "1"));
    expect(error.code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
    expect(error.details["requestId"]).toBe(node.requests[0]!.headers["x-dister-numbered-id"]);
    expect(error.cause).toBeInstanceOf(Error);
  });

  test.each(["DISTER_ERR_NO_LEADER", "DISTER_ERR_FORBIDDEN"])(
    "C2: one attempt with an unknown outcome is decisive, even if a later one fails with %s",
    async (code) => {
      const node = await fakeNode("disconnect", { code });
      const error = await errorOf(fastClient(node.url, { retries: 3 }).client.kv.set("a", "1"));
      expect(error.code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
      expect(error.cause).toMatchObject({ code });
    },
  );

  test.each([
    ["disconnect", "DISTER_ERR_PEER_UNREACHABLE"],
    [{ code: "DISTER_ERR_TIMEOUT" }, "DISTER_ERR_TIMEOUT"],
  ] as const)("a transaction that only reads has no unknown outcome after %j", async (answer, code) => {
    const { client } = fastClient((await fakeNode(answer)).url, { retries: 2 });
    const get = { op: "get", key: "a" } as const;
    const remove = { op: "delete", key: "a" } as const;
    expect((await errorOf(client.txn({ then: [get] }))).code).toBe(code);
    expect((await errorOf(client.txn({ then: [get], else: [remove] }))).code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
  });

  test("C2: a node without a reply leaves the outcome unknown", async () => {
    const node = await fakeNode("never");
    const clock = new ManualClock();
    const writing = errorOf(
      connect({ transport: "http", urls: node.url, timeoutMs: 500, platform: { clock } }).kv.set("a", "1"),
    );
    await node.got(1);
    clock.advance(500);
    expect((await writing).code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
  });

  test("C2: without a connection the write was not applied, and the code of the error shows it", async () => {
    const error = await errorOf(fastClient([await deadUrl(), await deadUrl()], { retries: 3 }).client.kv.set("a", "1"));
    expect(error.code).toBe("DISTER_ERR_PEER_UNREACHABLE");
    expect(error.details["reason"]).toBe("ECONNREFUSED");
  });

  test.each(["DISTER_ERR_LOCK_HELD", "DISTER_ERR_CONFLICT", "DISTER_ERR_LEASE_NOT_FOUND"])(
    "%s remains a definite answer after a broken attempt",
    async (code) => {
      const node = await fakeNode("disconnect", { code });
      expect((await errorOf(fastClient(node.url).client.kv.set("a", "1"))).code).toBe(code);
    },
  );

  test("C2: with a port that fetch blocks the write was not applied, and the message names the reason", async () => {
    const error = await errorOf(fastClient(["http://127.0.0.1:6000"], { retries: 1, fetch }).client.kv.set("a", "1"));
    expect(error.code).toBe("DISTER_ERR_PEER_UNREACHABLE");
    expect(error.message).toContain("fetch() refuses to connect to this port");
    expect(error.message).toContain("127.0.0.1:6000");
  });

  test.each(["DISTER_ERR_NO_LEADER", "DISTER_ERR_NO_SERVER", "DISTER_ERR_BUSY", "DISTER_ERR_TRANSFERRING"])(
    "C2: after only %s the write was not applied",
    async (code) => {
      const node = await fakeNode({ code });
      const error = await errorOf(fastClient(node.url, { retries: 2 }).client.kv.set("a", "1"));
      expect(error.code).toBe(code);
    },
  );

  test("C2: a read never has an unknown outcome", async () => {
    const node = await fakeNode("disconnect");
    const error = await errorOf(fastClient(node.url, { retries: 1 }).client.kv.get("a"));
    expect(error.code).toBe("DISTER_ERR_PEER_UNREACHABLE");
  });
});

describe("abort", () => {
  test("a call that waits for an answer rejects with the signal's reason, without another attempt", async () => {
    const node = await fakeNode("never");
    const controller = new AbortController();
    const reason = new Error("canceled");
    const clock = new ManualClock();
    const client = connect({ transport: "http", urls: [node.url, await deadUrl()], platform: { clock } });
    const asking = client.kv.set("a", "1", { signal: controller.signal });
    await node.got(1);
    controller.abort(reason);
    await expect(asking).rejects.toBe(reason);
    expect(clock.pending).toBe(0);
    expect(node.requests).toHaveLength(1);
  });

  test("an abort ends a call during its delay at once", async () => {
    const node = await fakeNode({ code: "DISTER_ERR_NO_LEADER" });
    const controller = new AbortController();
    const clock = new ManualClock();
    const pausing = Promise.withResolvers<void>();
    const timer = clock.setTimer.bind(clock);
    clock.setTimer = (delayMs, fire) => {
      if (delayMs <= 50) pausing.resolve();
      return timer(delayMs, fire);
    };
    const asking = connect({ transport: "http", urls: node.url, platform: { clock } }).kv.get("a", {
      signal: controller.signal,
    });
    const rejected = expect(asking).rejects.toBe("later");
    await pausing.promise;
    controller.abort("later");
    await rejected;
    expect(clock.pending).toBe(0);
    expect(node.requests).toHaveLength(1);
  });

  test("a signal shared by many calls has no listeners afterwards", async () => {
    const node = await fakeNode({ code: "DISTER_ERR_NO_LEADER" }, { data: "v" });
    const { signal } = new AbortController();
    const { client } = fastClient(node.url);
    for (let n = 0; n < 3; n++) await client.kv.get("a", { signal });
    expect(getEventListeners(signal, "abort")).toHaveLength(0);
  });

  test("an aborted signal sends no request", async () => {
    const node = await fakeNode({ data: "v" });
    const signal = AbortSignal.abort("no");
    await expect(fastClient(node.url).client.kv.get("a", { signal })).rejects.toBe("no");
    expect(node.requests).toHaveLength(0);
  });
});
