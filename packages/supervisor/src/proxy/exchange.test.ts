import { once } from "node:events";
import type { RequestListener } from "node:http";
import { connect } from "node:net";
import { until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { echo, get, post, setUp, setUpCanary } from "../../test/proxy-stage.ts";
import { CALLER_IDLE_MS } from "./capacity.ts";

const UPGRADE = "Connection: Upgrade\r\nUpgrade: websocket\r\n";

/** A program that writes these bytes, and closes its connection. */
function rawReply(bytes: string): RequestListener {
  return ({ socket }) => void socket.end(bytes, "latin1");
}

test.for([
  ["breaks off in its headers", "HTTP/1.1 200 OK\r\nA"],
  ["has an unknown coding", "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\nabc"],
  ["switches the protocol unasked", "HTTP/1.1 101 Switching\r\n\r\n"],
  ["switches to a WebSocket unasked", `HTTP/1.1 101 Switching\r\n${UPGRADE}\r\n`],
  ["has endless headers", `HTTP/1.1 200 OK\r\nA: ${"a".repeat(70_000)}`],
  ["has endless interim replies", "HTTP/1.1 100 Continue\r\n\r\n".repeat(100)],
  ["has a status text that cannot be passed on", "HTTP/1.1 200 O\rK\r\nContent-Length: 0\r\n\r\n"],
] as const)("a reply that %s is logged and gives 502, and its GET is not repeated", async ([, bytes]) => {
  const { call, requests, logged, programPort } = await setUp(rawReply(bytes));
  const text = await call(get()).gets("502 Bad Gateway\n");
  expect(text).toMatch(/Content-Type: text\/plain.*Content-Length: 16.*Cache-Control: no-store.*keep-alive/s);
  expect([requests.length, logged]).toEqual([1, [expect.stringContaining(`port ${programPort}`)]]);
});

test.for([
  ["the same length twice", "HTTP/1.1 200 OK\r\nContent-Length: 3\r\nContent-Length: 3\r\n\r\nall"],
  ["two lengths", "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nall"],
  ["an empty length", "HTTP/1.1 200 OK\r\nContent-Length:\r\n\r\nall"],
  [
    "a length and chunks",
    "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nall\r\n0\r\n\r\n",
  ],
  ["the coding identity", "HTTP/1.1 200 OK\r\nTransfer-Encoding: identity\r\n\r\nall"],
  ["the version 2.0", "HTTP/2.0 200 OK\r\n\r\nall"],
  ["odd headers", "HTTP/1.1 200 OK\r\nX-A/\xf6: \x01\r\n\r\nall"],
  ["lines that end without CR", "HTTP/1.0 200 OK\nA: 1\n\nall"],
] as const)("a sloppy reply with %s is delivered with a clean framing", async ([, bytes]) => {
  const { call } = await setUp(rawReply(bytes));
  const caller = call("GET / HTTP/1.0\r\n\r\n");
  await caller.closed;
  expect(caller.text).toMatch(/^HTTP\/1.1 200 OK\r\n.*Connection: close\r\n\r\nall$/s);
  expect(caller.text).not.toMatch(/Content-Length: [^3]|Transfer-Encoding|[^\r]\n/);
});

test("an upgrade of HTTP/1.0 gets a tunnel, which has a time limit once the program has closed it", async () => {
  const { program, options, clock } = await setUp();
  program.on("upgrade", (_, socket) =>
    socket
      .on("error", () => {})
      .resume()
      .end(`HTTP/1.1 101 Switching\r\n${UPGRADE}\r\n`),
  );
  const socket = connect({ port: options.port, host: "127.0.0.1", allowHalfOpen: true }).on("error", () => {});
  onTestFinished(() => void socket.destroy());
  socket.write(`GET / HTTP/1.0\r\n${UPGRADE}\r\n`);
  expect(String((await once(socket, "data"))[0])).toContain("101 Switching");
  await until(() => socket.resume().readableEnded);
  clock.advance(CALLER_IDLE_MS);
  // The timer ends with the last connection.
  expect(clock.pending).toBe(0);
});

test("the log names the method and the cause of a request without a reply", async () => {
  const { call, logged } = await setUp(rawReply("nonsense\r\n\r\n"));
  await call(post()).gets("502");
  expect(logged).toEqual([expect.stringMatching(/POST.*status line/)]);
});

test.for([
  ["has a malformed chunk", "xyz\r\n"],
  ["ends before its last chunk", "1\r\nb\r\n"],
])("a reply that %s never looks complete", async ([, rest]) => {
  const head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n@\r\n";
  const { call, requests, logged } = await setUp(({ socket }) => void socket.write(head));
  const caller = call(get());
  await caller.gets("@");
  requests[0]!.socket.end(rest!);
  await caller.closed;
  expect(caller.text).not.toContain("\r\n0\r\n");
  expect(logged).toEqual([expect.stringContaining("broke off its reply")]);
});

test.for([
  { version: "1.1", end: "keep-alive\r\n\r\n3\r\nall\r\n0\r\n\r\n" },
  { version: "1.0", end: "close\r\n\r\nall" },
])("a reply that ends with its connection reaches a caller with HTTP/$version", async ({ version, end }) => {
  const { call } = await setUp(rawReply("HTTP/1.0 200 OK\r\n\r\nall"));
  await call(`GET / HTTP/${version}\r\nHost: shop\r\nConnection: keep-alive\r\n\r\n`).gets(end);
});

test("a stream of events holds up no drain, and each of its parts shows that the process is alive", async () => {
  const head = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n";
  const { call, requests, proxy, programPort } = await setUp(({ socket }) => void socket.write(head));
  const caller = call(get());
  await caller.gets("200 OK");
  proxy.route({ kind: "hold" });
  await proxy.drain(programPort, 1_000);
  const answerCount = proxy.answerCount(programPort);
  requests[0]!.socket.write("data: goodbye");
  await caller.gets("goodbye");
  expect(proxy.answerCount(programPort)).toBeGreaterThan(answerCount);
});

test("a reply keeps its status text, and many large headers pass in both directions", async () => {
  const headers = `${"A: 1\r\n".repeat(1_000)}B: ${"x".repeat(40_000)}\r\n`;
  const { call, requests } = await setUp(rawReply(`HTTP/1.1 201 Made\r\n${headers}Content-Length: 4\r\n\r\ndone`));
  const text = await call(get("/", headers)).gets("\r\n\r\n");
  expect(text.startsWith(`HTTP/1.1 201 Made\r\n${headers}`)).toBe(true);
  expect(requests[0]!.headers["b"]).toHaveLength(40_000);
});

test.for([
  { version: "1.1", statuses: ["103", "200"] },
  { version: "1.0", statuses: ["200"] },
])("of the statuses 100, 103, and 200, a caller with HTTP/$version gets $statuses", async ({ version, statuses }) => {
  const interim = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\n\r\n";
  const { call } = await setUp(rawReply(`${interim}HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ndone`));
  const text = await call(`GET / HTTP/${version}\r\nHost: shop\r\n\r\n`).gets("done");
  expect(text.match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(statuses);
});

test("a streamed reply keeps its header bytes and its trailers, and is no failure", async () => {
  const head = "HTTP/1.1 200 OK\r\nA: \xe9\r\nTransfer-Encoding: chunked\r\n\r\n";
  const { call, canary, judged } = await setUpCanary(({ socket }) => void socket.write(head, "latin1"));
  const caller = call(get());
  expect(await caller.gets("\r\n\r\n")).toContain("A: \xe9\r\n");
  canary.requests[0]!.socket.write("1\r\nb\r\n0\r\nX-Sum: 7\r\n\r\n");
  expect(await caller.gets("0\r\n")).toContain("X-Sum: 7");
  expect(judged().new).toEqual({ requests: 1, errors: 0 });
});

test("a body that breaks off counts against the canary", async () => {
  const { call, canary, judged } = await setUpCanary((_request, response) => void response.write("part"));
  const caller = call(get());
  await caller.gets("part");
  canary.requests[0]!.socket.destroy();
  await caller.closed;
  expect(judged().new).toEqual({ requests: 1, errors: 1 });
});

test("a caller that leaves before its reply is not blamed on the process", async () => {
  const { call, requests, logged } = await setUp(() => {});
  const caller = call(post());
  await until(() => requests.length > 0);
  caller.socket.destroy();
  await until(() => requests[0]!.socket.destroyed);
  expect(logged).toEqual([]);
});

test("a tunnel counts as an answer, and passes a half-close on", async () => {
  const { call, program, proxy, programPort } = await setUp();
  program.on("upgrade", ({ headers }, socket) => {
    socket.write(`HTTP/1.1 101 Switching\r\n${UPGRADE}\r\n`);
    socket.resume().on("end", () => socket.end(`goodbye to ${headers.upgrade}`));
  });
  const caller = call(get("/", UPGRADE));
  await caller.gets("101 Switching");
  caller.socket.end();
  await caller.closed;
  expect([caller.text, proxy.answerCount(programPort)]).toEqual([expect.stringContaining("goodbye to websocket"), 1]);
});

test("a declined upgrade is the last request of its connection, however large its reply", async () => {
  const { call } = await setUp((_request, response) => response.end(`${"x".repeat(1_000_000)}no`));
  const caller = call(get("/", UPGRADE));
  await caller.closed;
  expect([caller.text.includes("Connection: close"), caller.text.slice(-3)]).toEqual([true, "xno"]);
});

test("a caller that half-closes before its tunnel is open counts as gone", async () => {
  const { call, requests } = await setUp(() => {});
  const caller = call(get("/", UPGRADE));
  await until(() => requests.length > 0);
  caller.socket.end();
  await until(() => requests[0]!.socket.destroyed);
  expect(caller.text).toBe("");
});

test.for([
  ["an upgrade to H2C", get("/", "Connection: Upgrade\r\nUpgrade: H2C\r\n")],
  ["an Upgrade header that Connection does not name", get("/", "Upgrade: websocket\r\n")],
  ["an unknown expectation", get("/", "Expect: more\r\n")],
] as const)("a request with %s is forwarded as an ordinary one", async ([, bytes]) => {
  const { call, requests } = await setUp(echo);
  expect(await call(bytes).gets("\r\n")).toContain("200 OK");
  expect(requests[0]!.headers.upgrade).toBeUndefined();
});
