import { once } from "node:events";
import { connect } from "node:net";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { SOCKET_PROTOCOL } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket as NodeSocket } from "ws";
import { MemoryCluster, ready, request, type TestClient, type TestNode } from "./memory-cluster.ts";
import { exchange } from "./raw-http.ts";
import { Connection } from "./socket-connection.ts";

let cluster: MemoryCluster;
let nodes: TestNode[];
let client: TestClient;
beforeAll(async () => {
  cluster = new MemoryCluster();
  nodes = await cluster.bootstrap(3);
  client = await cluster.startClient(9, { peers: [1, 2, 3] });
  await ready(client);
});
afterAll(() => cluster.close());

for (const role of ["member", "client node"]) {
  describe(`a WebSocket of a ${role}`, () => {
    let socket: Connection;
    beforeAll(async () => {
      socket = await Connection.open(role === "member" ? nodes[0]!.url : client.url);
    });
    afterAll(() => socket.close());

    it("answers pipelined calls like the HTTP API", async () => {
      socket.send({ id: 1, method: "POST", path: "/api/v1/batch/set-keys", body: { [`s/${role}`]: "1" } });
      expect(await socket.of(1)).toMatchObject([{ status: 200, data: { changed: 1 } }]);
      socket.send({ id: "a", method: "GET", path: `/api/v1/values/${encodeURIComponent(`s/${role}`)}` });
      socket.send({ id: "b", method: "GET", path: "/api/v1/values/missing" });
      socket.send({
        id: "c",
        method: "POST",
        path: "/api/v1/transactions",
        body: { then: [{ op: "get", key: "missing" }] },
      });
      socket.send({ id: "d", method: "GET", path: "/nothing" });
      expect(await socket.of("a")).toMatchObject([{ status: 200, data: "1", logId: expect.any(Number) }]);
      expect(await socket.of("b")).toMatchObject([{ status: 404, code: "DISTER_ERR_KEY_NOT_FOUND" }]);
      expect(await socket.of("c")).toMatchObject([{ status: 200, data: { succeeded: true, results: [null] } }]);
      expect(await socket.of("d")).toMatchObject([{ status: 404, code: "DISTER_ERR_ROUTE" }]);
    });

    it("follows keys until the watch is cancelled", async () => {
      const key = `w/${role}`;
      socket.send({ id: "w", method: "GET", path: `/api/v1/watch?key=${encodeURIComponent(key)}` });
      expect(await socket.of("w")).toMatchObject([{ events: [{ type: "progress" }], logId: expect.any(Number) }]);
      await request(nodes[1]!, "POST", "/api/v1/batch/set-keys", { [key]: "1" });
      const [, change] = await socket.of("w", 2);
      expect(change).toMatchObject({ events: [{ type: "put", key, value: "1" }] });
      socket.send({ id: "w", method: "CANCEL" });
      socket.send({ id: "after", method: "GET", path: "/health/live" });
      await socket.of("after");
      await request(nodes[1]!, "POST", "/api/v1/batch/set-keys", { [key]: "2" });
      // The same id can be used again, and gets no events of the former watch.
      socket.send({ id: "w", method: "GET", path: `/api/v1/watch?key=${encodeURIComponent(key)}` });
      const [, , state, progress, ...others] = await socket.of("w", 4);
      expect([state, progress, others]).toMatchObject([{ events: [{ value: "2" }] }, { events: { length: 1 } }, []]);
    });

    it("refuses the id of an open call, and answers under another id", async () => {
      const call = { method: "GET", path: "/health/live" };
      socket.send({ id: "open", method: "GET", path: "/api/v1/watch?key=quiet" });
      await socket.of("open");
      socket.send({ id: "open", ...call });
      await expect.poll(() => JSON.stringify(socket.messages)).toContain("Use another id");
      socket.send({ id: "another", ...call });
      expect(await socket.of("another")).toMatchObject([{ status: 200 }]);
    });

    it("watches over HTTP work as well", async () => {
      const url = role === "member" ? nodes[2]!.url : client.url;
      const response = await fetch(`${url}/api/v1/watch?members=true`);
      const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
      expect((await reader.read()).value).toContain('"type":"members"');
      await reader.cancel();
    });
  });
}

describe("a WebSocket", () => {
  it("answers invalid messages and stays open", async () => {
    const socket = await Connection.open(nodes[0]!.url);
    for (const message of ["{", "[]", '{"id":1}', '{"id":1,"method":"GET","path":"kv"}', '{"id":{},"method":"GET"}']) {
      socket.send(message);
    }
    socket.send({ id: 2, method: "GET", path: "/api/v1/cluster/snapshot" });
    socket.send({ id: 3, method: "GET", path: "/api/v1/values/none" });
    await Promise.all([socket.of(2), socket.of(3)]);
    const replies = socket.messages.toSorted((a, b) => Number(a.id) - Number(b.id));
    expect(replies.map(({ status, code }) => [status, code].join(" "))).toEqual([
      ...["400 DISTER_ERR_BODY", "400 DISTER_ERR_INVALID", "400 DISTER_ERR_INVALID", "400 DISTER_ERR_INVALID"],
      ...["400 DISTER_ERR_INVALID", "404 DISTER_ERR_ROUTE", "404 DISTER_ERR_KEY_NOT_FOUND"],
    ]);
    socket.close();
  });

  it.each(['{"id":01}', '{"id":00,"op":', '{"id":"a",}'])("answers %s, which only begins like a call", async (text) => {
    const socket = await Connection.open(nodes[0]!.url);
    socket.send(text);
    await until(() => socket.messages.length > 0);
    expect(socket.messages).toMatchObject([{ status: 400, code: "DISTER_ERR_BODY" }]);
    socket.close();
  });

  it("is closed after a message that is too large", async () => {
    const socket = await Connection.open(nodes[0]!.url);
    socket.send("x".repeat(LIMITS.socketMessageBytesMax + 1));
    await until(() => socket.closed !== undefined);
    expect(socket.closed?.code).toBe(1009);
  });

  it.each([
    ["/api/v1/ws", ["Host: evil.invalid"], 403],
    ["/api/v1/ws", ["Host: localhost", "Origin: http://evil.invalid"], 403],
    ["/api/v1/keys", ["Host: localhost"], 404],
    ["/kv", ["Host: localhost"], 404],
  ])("is refused for %s with %j", async (path, headers, status) => {
    const upgrade = ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13"];
    const key = "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
    const reply = await exchange(nodes[0]!.url, [`GET ${path} HTTP/1.1`, ...headers, ...upgrade, key, "", ""]);
    expect(reply.status).toBe(status);
  });

  it("ends when its node stops, so that the client connects to another one", async () => {
    const socket = await Connection.open(nodes[2]!.url);
    socket.send({ id: "w", method: "GET", path: "/api/v1/watch?prefix=" });
    await socket.of("w");
    await nodes[2]!.stop();
    await until(() => socket.closed !== undefined);
    expect(socket.closed?.code).toBe(1001);
    // The stopped node may have been the leader, or the server of the client node. The later tests need both.
    await until(() =>
      nodes.slice(0, 2).every(({ node }) => cluster.leader && node.status?.leader === cluster.leader.id),
    );
    await ready(nodes[0]!, nodes[1]!, client);
  });
});

it("a connection that is reset after a refused upgrade does not end the node", async () => {
  const socket = connect({ port: Number(new URL(nodes[0]!.url).port), host: "127.0.0.1", allowHalfOpen: true });
  socket.write("GET /other HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n", () =>
    socket.resetAndDestroy(),
  );
  await once(socket, "close");
  expect((await request(nodes[0]!, "GET", "/health/ready")).status).toBe(200);
});

it("a long poll without `waitMs` at a client node outlasts the time limit of other requests", {
  tags: "slow",
}, async () => {
  const { body } = await request<{ logId: number }>(client, "POST", "/api/v1/batch/set-keys?ttlMs=3000", {
    polled: "1",
  });
  expect((await request(client, "GET", `/api/v1/values/polled?from=${body.logId}`)).status).toBe(404);
});

it("a request that offers an upgrade to HTTP/2 gets its ordinary reply", async () => {
  const lines = ["GET /health/ready HTTP/1.1", "host: localhost", "connection: upgrade, close", "upgrade: h2c", "", ""];
  expect((await exchange(nodes[0]!.url, lines)).status).toBe(200);
});

it("calls on a WebSocket do not start while its client receives nothing", { tags: "slow" }, async () => {
  const started = vi.spyOn(nodes[1]!.node.metrics, "request");
  const socket = new NodeSocket(`${nodes[1]!.url}/api/v1/ws`);
  await once(socket, "open");
  socket.pause();
  for (let id = 0; id < 800; id++) socket.send(JSON.stringify({ id, method: "GET", path: "/openapi.json" }));
  await until(() => started.mock.calls.length > 0);
  for (let turn = 0; turn < 2_000; turn++) await new Promise(setImmediate);
  expect(started.mock.calls.length).toBeLessThan(600);
  socket.resume();
  await until(() => started.mock.calls.length >= 800);
  socket.close();
});

describe("a WebSocket with the subprotocol", () => {
  async function open() {
    const socket = new NodeSocket(`${nodes[1]!.url}/api/v1/ws`, [SOCKET_PROTOCOL]);
    const frames: { id: unknown }[][] = [];
    socket.on("message", (frame: Buffer) =>
      frames.push(
        frame
          .toString()
          .split("\n")
          .map((line) => JSON.parse(line)),
      ),
    );
    onTestFinished(() => socket.close());
    await once(socket, "open");
    const send = (...messages: unknown[]): void => socket.send(messages.map((one) => JSON.stringify(one)).join("\n"));
    return { frames, send };
  }

  it("has the replies of a turn in one frame", async () => {
    const { frames, send } = await open();
    // A process that was paused between the two has used the budget of its turn.
    await until(async () => {
      frames.length = 0;
      send({ id: 1, op: "node.live" }, { id: 2, op: "node.live" });
      await until(() => frames.flat().length === 2);
      return frames.length === 1;
    });
  });

  it("answers each invalid message of a frame, and runs the others", async () => {
    const { frames, send } = await open();
    send(
      null,
      { id: 1, op: "constructor" },
      { id: 2, op: "kv.value", query: 7 },
      { id: 3, op: "kv.value" },
      { id: 4, op: "node.live" },
    );
    await until(() => frames.flat().length === 5);
    expect(frames.flat().toSorted((a, b) => Number(a.id) - Number(b.id))).toMatchObject([
      { id: null, status: 400 },
      { id: 1, status: 404, code: "DISTER_ERR_ROUTE" },
      { id: 2, status: 400, details: { field: "query" } },
      { id: 3, status: 400, details: { field: "key" } },
      { id: 4, status: 200 },
    ]);
  });

  it("ends a wait at CANCEL, without a reply", async () => {
    const { frames, send } = await open();
    const counted = vi.spyOn(nodes[1]!.node.metrics, "request");
    const from = nodes[1]!.state.appliedLogId();
    send({ id: 1, op: "kv.value", query: { key: "quiet", from, waitMs: 600_000 } }, { id: 1, method: "CANCEL" });
    await until(() =>
      counted.mock.calls.some(([{ route, status }]) => route === "GET /api/v1/values/{key}" && status === 499),
    );
    send({ id: 2, op: "node.live" });
    await until(() => frames.length > 0);
    expect(frames).toMatchObject([[{ id: 2 }]]);
  });
});
