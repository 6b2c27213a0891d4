import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { until } from "@dister/testing/system";
import { expect, onTestFinished, test } from "vitest";
import { get, post, setUp } from "../../test/proxy-stage.ts";
import { CALLER_IDLE_MS, HEALTH_PATH, HttpFront } from "./http-front.ts";
import { IdlePool } from "./idle-pool.ts";
import { Router } from "./router.ts";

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
  expect(clock.pending).toBe(0);
  finishes[0]!();
  await caller.gets("done");
  clock.advance(CALLER_IDLE_MS - 1);
  expect(clock.pending).toBe(1);
  clock.advance(1);
  await caller.closed;
});

test.runIf(process.platform === "linux")("a request that arrives just as the idle time ends is served", async () => {
  const { call, clock } = await setUp();
  const caller = call(get(HEALTH_PATH));
  await caller.gets("200 OK\n");
  // From here, the sockets are read once before the next immediate runs.
  await nextTurn();
  caller.socket.write(post());
  clock.advance(CALLER_IDLE_MS);
  await Promise.race([caller.gets("body"), caller.closed]);
  expect(caller.text).toContain("body");
});

test("a caller that leaves takes its timer with it", async () => {
  const { call, clock } = await setUp();
  const caller = call(get(HEALTH_PATH));
  await caller.gets("200 OK\n");
  caller.socket.destroy();
  await expect.poll(() => clock.pending).toBe(0);
});

test("a connection can have 100 pipelined requests, and is closed for more", async () => {
  const { call } = await setUp();
  const most = call(get(HEALTH_PATH).repeat(99) + post());
  await Promise.race([most.gets("body"), most.closed]);
  const tooMany = call(post() + get(HEALTH_PATH).repeat(100));
  await Promise.race([once(tooMany.socket, "data").catch(() => {}), tooMany.closed]);
  expect([most.text.includes("body"), tooMany.text]).toEqual([true, ""]);
});

test("an upgrade that is pipelined behind an open request closes the connection", async () => {
  const { call } = await setUp(() => {});
  const caller = call(get() + get("/", "Connection: Upgrade\r\nUpgrade: websocket\r\n"));
  await caller.closed;
  expect(caller.text).toBe("");
});

test("the rest of an upload is dropped after an early reply, so that its connection carries the next request", async () => {
  const { call } = await setUp((_request, response) => response.writeHead(413).end("too large"));
  const caller = call(post("Content-Length: 1000001\r\n", "x"));
  await caller.gets("too large");
  caller.socket.write("x".repeat(1_000_000) + get(HEALTH_PATH));
  expect(await caller.gets("200 OK")).toContain("413");
});

test("an untrusted caller is named to the program by its IPv4 address, also on a socket of IPv6", async () => {
  const { programPort, requests } = await setUp();
  const clock = new ManualClock();
  const router = new Router(clock, { holdMs: 0, atDrainLimit: "cut", rng: { next: () => 0 } });
  router.route({ kind: "forward", ports: [programPort] });
  const parts = { clock, router, pool: new IdlePool(clock), log() {} };
  const front = new HttpFront({ ...parts, isHealthy: () => true, isTrusted: () => false });
  const server = createServer((socket) => {
    front.accept(Object.defineProperty(socket, "remoteAddress", { value: "::ffff:192.0.2.1" }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const caller = connect((server.address() as AddressInfo).port, "127.0.0.1");
  caller.write(post("X-Forwarded-For: lie\r\nConnection: close\r\n", ""));
  await once(caller.resume(), "close");
  expect(requests[0]!.headers["x-forwarded-for"]).toBe("192.0.2.1");
});
