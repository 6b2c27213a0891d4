// When the proxy uses a connection to the program again, and why no caller can be harmed by that.

import type { RequestListener } from "node:http";
import { until } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { BUSY_GET_COUNT, REUSE_PERIOD_MS } from "../src/proxy/idle-pool.ts";
import { get, post, setUp } from "./proxy-stage.ts";

const KEPT = "HTTP/1.1 200 OK\r\nConnection: keep-alive\r\nContent-Length: 3\r\n\r\n";
const STRAY = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nstray";

/** Starts a program that answers `/odd` in its own way. The proxy has one idle connection to it. */
async function withIdleConnection(odd: RequestListener = () => {}) {
  const stage = await setUp((request, response) =>
    request.url === "/odd" ? odd(request, response) : void response.end("own"),
  );
  const send = (bytes: string, end = "own") => stage.call(bytes).gets(end);
  await Promise.all(Array.from({ length: BUSY_GET_COUNT }, () => send(get())));
  await send(get());
  stage.requests.splice(0, BUSY_GET_COUNT - 1);
  const idle = stage.requests[1]!.socket;
  /** Sends a request, and returns whether it has come over the connection of the request before it. */
  const isReusedBy = async (bytes: string): Promise<boolean> => {
    await send(bytes);
    return stage.requests.at(-1)!.socket === stage.requests.at(-2)!.socket;
  };
  return { ...stage, send, idle, isReusedBy };
}

test("a GET uses a connection again, and a POST never does", async () => {
  const { isReusedBy, requests } = await withIdleConnection();
  expect([await isReusedBy(get()), await isReusedBy(post())]).toEqual([true, false]);
  expect(requests.map(({ headers }) => headers.connection)).toEqual(["close", "keep-alive", "keep-alive", "close"]);
});

test("a program that never names Connection is always asked to close, because its reply may have no other end", async () => {
  const { call, requests } = await setUp(({ socket }) => void socket.write(STRAY));
  await Promise.all(Array.from({ length: BUSY_GET_COUNT }, () => call(get()).gets("stray")));
  await call(get()).gets("stray");
  expect(requests.at(-1)!.headers.connection).toBe("close");
});

test("connections are used again only while many GETs arrive", async () => {
  const { clock, isReusedBy } = await withIdleConnection();
  const reuses: boolean[] = [];
  for (let period = 0; period < 2; period++) {
    clock.advance(REUSE_PERIOD_MS);
    reuses.push(await isReusedBy(get()), await isReusedBy(get()));
  }
  expect(reuses).toEqual([false, true, false, false]);
});

test("an idle connection is closed at the end of its period, and a busy one after its reply", async () => {
  const finishes: (() => void)[] = [];
  const { clock, idle, send, requests } = await withIdleConnection((_, response) => {
    finishes.push(() => response.end("own"));
  });
  const slow = send(get("/odd"));
  await until(() => finishes.length > 0);
  await send(get());
  clock.advance(REUSE_PERIOD_MS);
  await until(() => requests.at(-1)!.socket.destroyed);
  finishes[0]!();
  await Promise.all([slow, until(() => idle.destroyed)]);
});

test("a drain closes the idle connections", async () => {
  const { proxy, programPort, idle } = await withIdleConnection();
  proxy.route({ kind: "hold" });
  await proxy.drain(programPort, 1_000);
  await until(() => idle.destroyed);
});

test.for([
  ["the reply to a HEAD", "HEAD", KEPT],
  ["a 304", "GET", KEPT.replace("200", "304")],
  ["a 204", "GET", KEPT.replace("200", "204")],
  ["a reply that does not say keep-alive", "GET", STRAY],
])("a connection is closed after %s, so that no late bytes can follow", async ([, method, reply]) => {
  const { send, requests } = await withIdleConnection(({ socket }) => void socket.write(reply!));
  await send(get("/odd").replace("GET", method!), "\r\n\r\n");
  await until(() => requests.at(-1)!.socket.destroyed);
});

test("after bytes beyond the end of a reply, no connection to that process is used again", async () => {
  const { send, isReusedBy } = await withIdleConnection(({ socket }) => void socket.write(`${KEPT}own${STRAY}`));
  expect(await send(get("/odd"))).not.toContain("stray");
  expect([await isReusedBy(get()), await isReusedBy(get())]).toEqual([false, false]);
});

test("after bytes on an idle connection, no connection to that process is used again", async () => {
  const { idle, isReusedBy } = await withIdleConnection();
  idle.write(STRAY);
  await until(() => idle.destroyed);
  expect([await isReusedBy(get()), await isReusedBy(get())]).toEqual([false, false]);
});

test("a GET that meets the late rest of another reply is repeated on a new connection", async () => {
  const stage = await withIdleConnection(({ socket }, response) =>
    socket === stage.idle ? void socket.write(`the rest${STRAY}`) : void response.end("own"),
  );
  expect(await stage.send(get("/odd"))).not.toContain("stray");
});

test.runIf(process.platform === "linux")("a GET that crosses the closing of its connection is repeated", async () => {
  const { proxy, call, idle, forward, clock, logged } = await withIdleConnection();
  proxy.route({ kind: "hold" });
  const pendingCount = clock.pending;
  const caller = call(get());
  await until(() => clock.pending > pendingCount);
  idle.destroy();
  forward();
  await caller.gets("own");
  expect(logged).toEqual([]);
});

test("a GET that its process has read on a used connection is not repeated", async () => {
  const { send, requests } = await withIdleConnection(({ socket }) => void socket.destroy());
  await send(get("/odd"), "502");
  expect(requests.filter(({ url }) => url === "/odd")).toHaveLength(1);
});
