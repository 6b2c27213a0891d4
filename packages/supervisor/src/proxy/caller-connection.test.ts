import { text } from "node:stream/consumers";
import { until } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { echo, get, post, setUp } from "../../test/proxy-stage.ts";
import { HEALTH_PATH } from "./caller-connection.ts";
import { CALLER_IDLE_MS } from "./capacity.ts";

const UPGRADE = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
const CHUNKED = "Transfer-Encoding: chunked\r\n";

test("the health path follows the health of the instance, also with a query, and longer paths are forwarded", async () => {
  const { call, health, requests } = await setUp();
  health.isHealthy = false;
  expect(await call(get(`${HEALTH_PATH}?a`)).gets("\r\n\r\n")).toMatch(/^HTTP\/1.1 503.*keep-alive/s);
  await call(get(`${HEALTH_PATH}y`)).gets("\r\n");
  expect(requests).toHaveLength(1);
});

test("a refused request is the last of its connection", async () => {
  const { call } = await setUp();
  expect(await call(get("/", "Host: other\r\n")).gets("\r\n\r\n")).toContain("Connection: close");
});

test("a connection has no time limit during a request, and is closed when it has then been idle for 130 s", async () => {
  const finishes: (() => void)[] = [];
  const { call, clock } = await setUp((_request, response) => void finishes.push(() => response.end("done")));
  const caller = call(post());
  await until(() => finishes.length > 0);
  clock.advance(10 * CALLER_IDLE_MS);
  finishes[0]!();
  await caller.gets("done");
  clock.advance(CALLER_IDLE_MS - 1);
  caller.socket.write(get(HEALTH_PATH));
  await caller.gets("200 OK\n");
  clock.advance(CALLER_IDLE_MS + 1_000);
  await caller.closed;
});

test.for([
  ["head", "GET / HTTP/1.1\r\n"],
  ["body", post("Content-Length: 9\r\n")],
])("a request whose %s never ends gets 408", async ([, bytes]) => {
  const { call, clock } = await setUp(() => {});
  const caller = call(get(HEALTH_PATH) + bytes);
  await caller.gets("200 OK\n");
  await call(get(HEALTH_PATH)).gets("200 OK\n");
  await call(get(HEALTH_PATH)).gets("200 OK\n");
  clock.advance(CALLER_IDLE_MS);
  await Promise.all([caller.gets("408 Request Timeout"), caller.closed]);
});

test("a caller that leaves takes its timer with it", async () => {
  const { call, clock } = await setUp();
  const caller = call(get(HEALTH_PATH));
  await caller.gets("200 OK\n");
  caller.socket.destroy();
  await expect.poll(() => clock.pending).toBe(0);
});

test("pipelined requests are served in their order, and the proxy reads no further ahead than it must", async () => {
  const finishes: (() => void)[] = [];
  const { call } = await setUp(
    ({ url }, response) => void (url === "/slow" ? finishes.push(() => response.end()) : response.end(url)),
  );
  const paths = Array.from({ length: 200 }, (_, at) => `/${at};`);
  const caller = call(get("/slow") + paths.map((path) => get(path, `A: ${"a".repeat(60_000)}\r\n`)).join(""));
  for (let count = 0; count < 50; count++) await call(get("/other")).gets("/other");
  expect(caller.socket.writableLength).toBeGreaterThan(0);
  finishes[0]!();
  expect((await caller.gets(paths.at(-1)!)).match(/\/\d+;/g)).toEqual(paths);
});

test("a body of many tiny chunks arrives whole, and an invalid chunk ends the request with 400", async () => {
  const { call } = await setUp(
    (request, response) =>
      void text(request).then(
        (body) => response.end(`${body.length} bytes`),
        () => {},
      ),
  );
  await call(post(CHUNKED, `${"1\r\na\r\n".repeat(20_000)}0\r\n\r\n`)).gets("20000 bytes");
  const caller = call(post(CHUNKED, `1\r\nab\r\n0\r\n\r\n${get()}`));
  await caller.closed;
  expect(caller.text.match(/HTTP\/1.1 \d+/g)).toEqual(["HTTP/1.1 400"]);
});

test("the rest of an upload is dropped after an early reply, so that its connection carries the next request", async () => {
  const { call } = await setUp((_request, response) => response.writeHead(413).end("too large"));
  const caller = call(post("Content-Length: 1000001\r\n", "x"));
  await caller.gets("too large");
  caller.socket.write("x".repeat(1_000_000) + get(HEALTH_PATH));
  expect(await caller.gets("200 OK")).toContain("413");
});

test("a flood of idle connections displaces only itself", async () => {
  const finishes: (() => void)[] = [];
  const limits = { connectionCount: 8, heldBytes: 1_000_000 };
  const { call, logged, clock } = await setUp(
    (_, response) => void finishes.push(() => response.end("done")),
    "http",
    limits,
  );
  const slow = call(get());
  await until(() => finishes.length > 0);
  const idle = Array.from({ length: 30 }, () => call(""));
  await Promise.all(idle.slice(0, 23).map(({ closed }) => closed));
  await call(get(HEALTH_PATH)).gets("200 OK");
  finishes[0]!();
  await slow.gets("done");
  clock.advance(1_000);
  expect(logged).toEqual([expect.stringMatching(/idle connections.* limit of 8/)]);
});

test("a trusted caller may pause its download for any time, and unfinished bodies do not displace it", async () => {
  const body = Buffer.alloc(16 << 20);
  const limits = { connectionCount: 8, heldBytes: 1_000_000 };
  const { call, clock } = await setUp(
    ({ url }, response) => void (url === "/file" && response.end(body)),
    "http",
    limits,
  );
  const { socket, closed } = call(get("/file", "Connection: close\r\n"));
  socket.removeAllListeners("data").pause();
  await until(() => socket.bytesRead > 0);
  const bodies = Array.from({ length: 30 }, () => call(post("Content-Length: 9\r\n")));
  await until(() => bodies.filter((caller) => caller.socket.closed).length >= 23);
  clock.advance(10 * CALLER_IDLE_MS);
  socket.resume();
  await closed;
  expect(socket.bytesRead).toBeGreaterThan(body.length);
});

test("when the buffers are full, the oldest unfinished head gets 503", async () => {
  const { call } = await setUp(echo, "http", { connectionCount: 100, heldBytes: 100_000 });
  const heads = Array.from({ length: 3 }, () => call(`GET / HTTP/1.1\r\nA: ${"a".repeat(40_000)}`));
  await heads[0]!.gets("503 Service Unavailable");
  await call(post()).gets("body");
});

test("long-lived connections leave room for requests, and further ones get 503", async () => {
  const { call, program } = await setUp(echo, "http", { connectionCount: 8, heldBytes: 1_000_000 });
  program.on("upgrade", (_, socket) => {
    socket.on("error", () => {}).write(`HTTP/1.1 101 Switching\r\n${UPGRADE}\r\n`);
    socket.resume().on("end", () => socket.end());
  });
  for (let count = 0; count < 7; count++) await call(get("/", UPGRADE)).gets("101 Switching");
  await call(get("/", UPGRADE)).gets("503 Service Unavailable");
  await call(post()).gets("body");
});
