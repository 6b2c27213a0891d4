// When the proxy uses a connection to the program again: never by default, and for GETs with `keepalive`.

import type { RequestListener } from "node:http";
import { until } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { IDLE_MS_MAX } from "../src/proxy/idle-pool.ts";
import { get, post, setUp } from "./proxy-stage.ts";

const KEPT = "HTTP/1.1 200 OK\r\nConnection: keep-alive\r\nContent-Length: 3\r\n\r\n";
const STRAY = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nstray";

/** Starts a program that answers `/odd` in its own way. The proxy has one idle connection to it. */
async function withIdleConnection(odd: RequestListener = () => {}) {
  const stage = await setUp((request, response) =>
    request.url === "/odd" ? odd(request, response) : void response.end("own"),
  );
  const send = (bytes: string, end = "own") => stage.call(bytes).gets(end);
  const keepalivePorts = [stage.programPort];
  const forward = () => stage.proxy.route({ kind: "forward", ports: keepalivePorts, keepalivePorts });
  const hold = () => stage.proxy.route({ kind: "hold", keepalivePorts });
  forward();
  await send(get());
  const idle = stage.requests[0]!.socket;
  /** Sends a request, and returns whether it has come over the connection of the request before it. */
  const isReusedBy = async (bytes: string): Promise<boolean> => {
    await send(bytes);
    return stage.requests.at(-1)!.socket === stage.requests.at(-2)!.socket;
  };
  return { ...stage, forward, hold, send, idle, isReusedBy };
}

test("a GET uses a connection again, and a POST never does", async () => {
  const { isReusedBy, requests } = await withIdleConnection();
  expect([await isReusedBy(get()), await isReusedBy(post())]).toEqual([true, false]);
  expect(requests.map(({ headers }) => headers.connection)).toEqual(["keep-alive", "keep-alive", "close"]);
});

test("without keepalive, each request has its own connection under any load", async () => {
  const { call, requests } = await setUp(({ socket }) => void socket.write(`${KEPT}own`));
  // The clock stands still, so the rate of these requests is infinite.
  for (let round = 0; round < 3; round++) await Promise.all(Array.from({ length: 30 }, () => call(get()).gets("own")));
  expect(new Set(requests.map(({ socket }) => socket)).size).toBe(90);
  expect(requests.filter(({ headers }) => headers.connection !== "close")).toEqual([]);
});

test("a reply of HTTP/1.1 need not say keep-alive", async () => {
  const { send, isReusedBy } = await withIdleConnection((_, response) => {
    response.removeHeader("connection");
    response.end("own");
  });
  await send(get("/odd"));
  expect(await isReusedBy(get())).toBe(true);
});

test("an idle connection is closed within a second", async () => {
  const { clock, idle } = await withIdleConnection();
  clock.advance(IDLE_MS_MAX);
  await until(() => idle.destroyed);
});

test("a drain closes the idle connections", async () => {
  const { proxy, hold, programPort, idle } = await withIdleConnection();
  hold();
  await proxy.drain(programPort, 1_000);
  await until(() => idle.destroyed);
});

test.for([
  ["the reply to a HEAD", "HEAD", KEPT],
  ["a 304", "GET", KEPT.replace("200", "304")],
  ["a 204", "GET", KEPT.replace("200", "204")],
  ["a reply that says close", "GET", `${KEPT.replace("keep-alive", "close")}own`],
  ["a reply of HTTP/1.0", "GET", STRAY.replace("1.1", "1.0")],
])("a connection is closed after %s, so that no late bytes can follow", async ([, method, reply]) => {
  const { send, requests } = await withIdleConnection(({ socket }) => void socket.write(reply!));
  await send(get("/odd").replace("GET", method!), "\r\n\r\n");
  await until(() => requests.at(-1)!.socket.destroyed);
});

test("after bytes beyond the end of a reply, that connection is not used again", async () => {
  const { send, isReusedBy } = await withIdleConnection(({ socket }) => void socket.write(`${KEPT}own${STRAY}`));
  expect(await send(get("/odd"))).not.toContain("stray");
  expect(await isReusedBy(get())).toBe(false);
});

test("after bytes on an idle connection, that connection is not used again", async () => {
  const { idle, isReusedBy } = await withIdleConnection();
  idle.write(STRAY);
  await until(() => idle.destroyed);
  expect(await isReusedBy(get())).toBe(false);
});

test("a GET that meets the late rest of another reply gets 502", async () => {
  const stage = await withIdleConnection(({ socket }, response) =>
    socket === stage.idle ? void socket.write(`the rest${STRAY}`) : void response.end("own"),
  );
  expect(await stage.send(get("/odd"), "502")).not.toContain("stray");
});

test.runIf(process.platform === "linux")("a GET that crosses the closing of its connection is repeated", async () => {
  const { hold, call, idle, forward, clock, logged } = await withIdleConnection();
  hold();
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
