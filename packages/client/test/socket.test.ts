import { type AddressInfo, createServer, type Socket } from "node:net";
import { ManualClock } from "@dister/testing";
import { isDisterError, LIMITS } from "@dister/types";
import { SOCKET_PROTOCOL } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { connect } from "../src/index.ts";
import { deadUrl } from "./fake-node.ts";
import { fakeSocketNode, ok, type Respond } from "./fake-socket-node.ts";

const written = { logId: 7, changed: 1 };
const echoKey: Respond = ({ query }) => ok(query?.["key"]);

const sockets: Socket[] = [];
/** A node that is paused: the system accepts connections, but nothing replies. */
const paused = createServer((socket) => sockets.push(socket.on("error", () => {})));
beforeAll(() => new Promise<void>((resolve) => paused.listen(0, "127.0.0.1", resolve)));
afterAll(() => {
  for (const socket of sockets) socket.destroy();
  return new Promise((resolve) => paused.close(resolve));
});

test("a call over a WebSocket to a node that does not reply ends at its time limit", async () => {
  await using client = connect({
    urls: `http://127.0.0.1:${(paused.address() as AddressInfo).port}`,
    timeoutMs: 50,
    retries: 0,
  });
  const error = await client.kv.get("a").catch((thrown: unknown) => thrown);
  expect(isDisterError(error, "DISTER_ERR_TIMEOUT")).toBe(true);
});

test("a write that times out before its connection is open has no effect", async () => {
  const urls = `http://127.0.0.1:${(paused.address() as AddressInfo).port}`;
  await using client = connect({ urls, timeoutMs: 50, retries: 0 });
  await expect(client.kv.set("a", "1")).rejects.toMatchObject({ code: "DISTER_ERR_TIMEOUT", effect: "none" });
});

describe("frames", () => {
  test("a call has the name of its operation, its input, and a request id only for a command", async () => {
    const node = await fakeSocketNode(({ op }) => ok(op === "kv.value" ? "v" : written));
    await using client = connect({ urls: `${node.url}/dister` });
    expect(await client.kv.get("app/a")).toBe("v");
    expect(await client.kv.set("app/a", "line\nbreak", { ttlMs: 5_000, requestId: "mine" })).toEqual(written);
    expect(node.connections).toEqual([`/dister/api/v1/ws ${SOCKET_PROTOCOL}`]);
    expect(node.frames).toEqual([
      [{ id: 1, op: "kv.value", query: { key: "app/a" } }],
      [{ id: 2, op: "kv.setMany", query: { ttlMs: 5_000 }, body: { "app/a": "line\nbreak" }, requestId: "mine" }],
    ]);
    expect(node.frames.flat().map((message) => Object.keys(message)[0])).toEqual(["id", "id"]);
  });

  test("the calls of one turn share a frame, and each gets its own reply", async () => {
    const node = await fakeSocketNode(echoKey);
    await using client = connect({ urls: node.url });
    await client.kv.get("first");
    const early = ["a", "b"].map((key) => client.kv.get(key));
    for (let step = 0; step < 20; step++) await Promise.resolve();
    expect(await Promise.all([...early, client.kv.get("c")])).toEqual(["a", "b", "c"]);
    expect(node.frames.map(({ length }) => length)).toEqual([1, 3]);
  });

  test("calls that exceed the limit of a frame in bytes are split, and keep their order", async () => {
    const node = await fakeSocketNode(() => ok(written));
    await using client = connect({ urls: node.url, retries: 0 });
    const keys = Array.from({ length: 12 }, (_, at) => `k${at}`);
    const tenthOfFrame = "€".repeat(LIMITS.socketMessageBytesMax / 30);
    await Promise.all(keys.map((key) => client.kv.set(key, tenthOfFrame)));
    expect(node.frames.map(({ length }) => length)).toEqual([9, 3]);
    expect(node.frames.flat().flatMap(({ body }) => Object.keys(body as object))).toEqual(keys);
  });

  test("a call that exceeds a frame, and a snapshot, use HTTP", async () => {
    const node = await fakeSocketNode(() => ok(written));
    await using client = connect({ urls: node.url, retries: 0 });
    await client.kv.set("a", "€".repeat(LIMITS.socketMessageBytesMax / 3));
    await client.snapshot().catch(() => undefined);
    expect(node.httpRequests).toEqual(["POST /api/v1/batch/set-keys", "GET /api/v1/cluster/snapshot"]);
    expect(node.frames).toEqual([]);
  });

  test("a token is sent before the first call that has it", async () => {
    const node = await fakeSocketNode(echoKey);
    let token = "";
    await using client = connect({ urls: node.url, token: () => token });
    const calls = ["", "one", "one", "two", ""].map((next) => {
      token = next;
      return client.kv.get("a");
    });
    await Promise.all(calls);
    const sent = node.frames.flat().map((message) => message.op ?? `${message.method} ${message.token}`);
    expect(sent).toEqual(["kv.value", "AUTH one", "kv.value", "kv.value", "AUTH two", "kv.value", "AUTH ", "kv.value"]);
  });
});

describe("cancellation", () => {
  test("an aborted call is canceled at the node", async () => {
    const node = await fakeSocketNode(() => undefined);
    await using client = connect({ urls: node.url });
    const controller = new AbortController();
    const call = client.kv.get("a", { signal: controller.signal });
    await node.received(1);
    controller.abort("enough");
    await expect(call).rejects.toBe("enough");
    await node.received(2);
    expect(node.frames[1]).toEqual([{ id: 1, method: "CANCEL" }]);
  });

  test("a write that times out is canceled at the node, and its outcome is unknown", async () => {
    const node = await fakeSocketNode(() => undefined);
    const clock = new ManualClock();
    await using client = connect({ urls: node.url, timeoutMs: 500, platform: { clock } });
    const call = client.kv.set("a", "1");
    await node.received(1);
    clock.advance(500);
    await expect(call).rejects.toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME" });
    await node.received(2);
    expect(node.frames[1]).toEqual([{ id: 1, method: "CANCEL" }]);
  });

  test("a call that is aborted before its frame leaves is never sent", async () => {
    const node = await fakeSocketNode(echoKey);
    await using client = connect({ urls: node.url });
    const controller = new AbortController();
    const call = client.kv.set("a", "1", { signal: controller.signal });
    controller.abort("enough");
    await expect(call).rejects.toBe("enough");
    await client.kv.get("b");
    expect(node.frames.flat().map(({ op }) => op)).toEqual(["kv.value"]);
  });

  test("close fails open and later calls, without a new connection", async () => {
    const node = await fakeSocketNode(() => undefined);
    const client = connect({ urls: node.url, retries: 0 });
    const call = client.kv.get("a");
    await node.received(1);
    const failed = expect(call).rejects.toThrow("the client is closed");
    await client.close();
    await failed;
    await expect(client.kv.set("a", "1")).rejects.toMatchObject({ code: "DISTER_ERR_CLOSED", effect: "none" });
    expect(node.connections).toHaveLength(1);
  });
});

describe("failures", () => {
  const disconnect: Respond = (_call, socket) => {
    socket.terminate();
    return undefined;
  };

  test("a command is repeated on a new connection with its request id and its token", async () => {
    const node = await fakeSocketNode((call, socket) => (call.id === 1 ? disconnect(call, socket) : ok(written)));
    await using client = connect({ urls: node.url, token: "secret" });
    expect(await client.kv.set("a", "1")).toEqual(written);
    const [first, second] = node.frames.map((frame) => frame.map(({ token, numberedId }) => token ?? numberedId));
    expect(first).toEqual(["secret", expect.stringContaining("~")]);
    expect(second).toEqual(first);
    expect(node.connections).toHaveLength(2);
  });

  test("a new token is requested at the next node without a connection, but not after a broken one", async () => {
    const node = await fakeSocketNode(disconnect);
    await using client = connect({ urls: [await deadUrl(), node.url] });
    const call = client.tokens.create({ name: "shop", rules: ["operate"] });
    await expect(call).rejects.toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME" });
    expect(node.frames.flat().map(({ op }) => op)).toEqual(["token.create"]);
  });

  test("an error has the code, message, and details of the reply", async () => {
    const error = { code: "DISTER_ERR_CONFLICT", details: { reason: "a exists" } };
    const node = await fakeSocketNode(() => ({ status: 409, detail: "not met", ...error }));
    await using client = connect({ urls: node.url });
    await expect(client.kv.set("a", "1")).rejects.toMatchObject({ ...error, message: "not met" });
  });
});

test("metadata has a log id only for a cached or stale value, as over HTTP", async () => {
  const node = await fakeSocketNode(({ id }) => ({ ...ok("v"), ...(id === 2 && { stale: true, ageMs: 5 }) }));
  await using client = connect({ urls: node.url });
  const received: object[] = [];
  for (const key of ["a", "b"]) await client.kv.get(key, { onMetadata: (metadata) => received.push(metadata) });
  expect(received).toEqual([{}, { stale: true, ageMs: 5, logId: 7 }]);
});
