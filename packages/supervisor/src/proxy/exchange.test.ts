import type { RequestListener, ServerResponse } from "node:http";
import { until } from "@dister/testing/system";
import { expect, test } from "vitest";
import { echo, get, post, setUp, setUpCanary } from "../../test/proxy-stage.ts";
import { Exchange, type ExchangeContext } from "./exchange.ts";

const ASSET_TYPES = "js mjs css map wasm woff woff2 otf ttf eot svg png jpg jpeg gif webp avif ico mp3 mp4 webm";
const UPGRADE = "Connection: Upgrade\r\nUpgrade: websocket\r\n";

function kindOf(url: string, { method = "GET", headers = {}, isUpgrade = false } = {}) {
  const response = { req: { url, method, headers }, on() {} } as unknown as ServerResponse;
  return new Exchange({} as ExchangeContext, response, { headers: [], isUpgrade }).kind;
}

/** A program that writes these bytes, and closes its connection. */
function rawReply(bytes: string): RequestListener {
  return ({ socket }) => void socket.end(bytes, "latin1");
}

test("scripts, styles, fonts, images, and media are assets", () => {
  expect(ASSET_TYPES.split(" ").filter((type) => kindOf(`/a.${type}`) !== "asset")).toEqual([]);
});

test.for<[string, Parameters<typeof kindOf>[1], string | undefined]>([
  ["/A.PNG?v=1", {}, "asset"],
  ["/a.js", { method: "HEAD" }, "asset"],
  ["/_next/data/a.json?b", {}, "asset"],
  ["/api/a.json", {}, "repeatable"],
  ["/api/_next/a.json", {}, "repeatable"],
  ["/_next/a?b.json", {}, "repeatable"],
  ["/_next/a.jsonl", {}, "repeatable"],
  ["/search?q=a.js", {}, "repeatable"],
  ["/a.js/edit", {}, "repeatable"],
  ["/a.js", { method: "DELETE" }, "single"],
  ["/a.js", { headers: { "content-length": "1" } }, "single"],
  ["/", { isUpgrade: true }, undefined],
  ["/io?a=1&EIO=4", { method: "POST" }, undefined],
  ["/io?VIDEIO=4", {}, "repeatable"],
])("the kind of a request for %s with %j is %s", ([url, request, kind]) => {
  expect(kindOf(url, request)).toBe(kind);
});

test.for([
  ["breaks off in its headers", "HTTP/1.1 200 OK\r\nA"],
  ["has an unknown coding", "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\nabc"],
  ["switches the protocol unasked", "HTTP/1.1 101 Switching\r\n\r\n"],
  ["switches to a WebSocket unasked", `HTTP/1.1 101 Switching\r\n${UPGRADE}\r\n`],
  ["has a status text that cannot be passed on", "HTTP/1.1 200 O\x01K\r\nContent-Length: 0\r\n\r\n"],
] as const)("a reply that %s is logged and gives 502, and its GET is not repeated", async ([, bytes]) => {
  const { call, requests, logged, programPort } = await setUp(rawReply(bytes));
  const text = await call(get()).gets("502 Bad Gateway\n");
  expect(text).toMatch(/Content-Type: text\/plain.*Content-Length: 16.*Cache-Control: no-store.*keep-alive/s);
  expect([requests.length, logged]).toEqual([1, [expect.stringContaining(`port ${programPort}`)]]);
});

test("the log names the method and the cause of a request without a reply", async () => {
  const { call, logged } = await setUp(rawReply("nonsense\r\n\r\n"));
  await call(post()).gets("502");
  expect(logged).toEqual([expect.stringMatching(/POST.*Parse Error/)]);
});

test("a reply with a malformed chunk never looks complete", async () => {
  const { call } = await setUp(rawReply("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n"));
  const caller = call(get());
  await caller.closed;
  expect(caller.text).not.toContain("\r\n0\r\n");
});

test("a GET whose kept-alive connection closes is repeated on a fresh one", async () => {
  const { call, requests } = await setUp((request, response) => {
    if (requests.length === 1) request.socket.destroy();
    else response.end("done");
  });
  await call(get()).gets("done");
  expect(await call(get()).gets("\r\n")).toContain("200 OK");
  expect(requests.map(({ headers }) => headers.connection)).toEqual(["keep-alive", "keep-alive", "close"]);
});

test("a reply keeps its status text, and many large headers pass in both directions", async () => {
  const headers = `${"A: 1\r\n".repeat(2_500)}B: ${"x".repeat(40_000)}\r\n`;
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
  const { call, canary, proxy } = await setUpCanary(({ socket }) => void socket.write(head, "latin1"));
  const caller = call(get());
  expect(await caller.gets("\r\n\r\n")).toContain("A: \xe9\r\n");
  canary.requests[0]!.socket.write("1\r\nb\r\n0\r\nX-Sum: 7\r\n\r\n");
  expect(await caller.gets("0\r\n")).toContain("X-Sum: 7");
  expect(proxy.observed("t").comparison!.canary).toMatchObject({ requests: 1, failures: 0, unfinished: 0 });
});

test("a body that breaks off counts against the canary", async () => {
  const { call, canary, proxy } = await setUpCanary((_request, response) => void response.write("part"));
  const caller = call(get());
  await caller.gets("part");
  canary.requests[0]!.socket.destroy();
  await caller.closed;
  expect(proxy.observed("t").comparison!.canary).toMatchObject({ failures: 1, unfinished: 0 });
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
  ["an upgrade of HTTP/1.0", `GET / HTTP/1.0\r\n${UPGRADE}\r\n`],
  ["an upgrade to H2C", get("/", "Connection: Upgrade\r\nUpgrade: H2C\r\n")],
  ["an Upgrade header that Connection does not name", get("/", "Upgrade: websocket\r\n")],
  ["an unknown expectation", get("/", "Expect: more\r\n")],
] as const)("a request with %s is forwarded as an ordinary one", async ([, bytes]) => {
  const { call, requests } = await setUp(echo);
  expect(await call(bytes).gets("\r\n")).toContain("200 OK");
  expect(requests[0]!.headers.upgrade).toBeUndefined();
});
