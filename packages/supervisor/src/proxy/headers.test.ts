import type { IncomingMessage } from "node:http";
import { expect, test } from "vitest";
import {
  hasBody,
  interimReply,
  refusalOf,
  replyHeaders,
  requestHeaders,
  trailersOf,
  trustedAddresses,
} from "./headers.ts";

/** Returns a message of HTTP/1.1, by default a GET, with headers of the form `Name: value`. */
function message(lines: readonly string[], more: Partial<IncomingMessage> = {}): IncomingMessage {
  const pairs = lines.map((line) => line.split(": "));
  const headers = Object.fromEntries(pairs.map(([name, value]) => [name!.toLowerCase(), value]));
  const version = { httpVersionMajor: 1, httpVersionMinor: 1 };
  return { method: "GET", ...version, headers, rawHeaders: pairs.flat(), ...more } as IncomingMessage;
}

const raw = (lines: readonly string[]): string[] => message(lines).rawHeaders;
const HOST = "Host: shop";
const CHUNKED = "Transfer-Encoding: chunked";

test.for([
  ["127.0.0.1", true],
  ["127.9.9.9", true],
  ["::1", true],
  ["192.0.2.1", true],
  ["192.0.2.2", false],
  ["2001:db8::7", true],
  ["2001:db9::7", false],
  ["fd00::1", true],
] as const)("loopback and the named peers are trusted, so %s gives %s", ([address, isTrusted]) => {
  expect(trustedAddresses(["192.0.2.1", "2001:db8::/32", "fd00::1"])(address)).toBe(isTrusted);
});

test.for<[string[], Partial<IncomingMessage>, number | undefined]>([
  [[HOST, "X-Role: host", "Date: now"], {}, undefined],
  [[], { httpVersionMinor: 0 }, undefined],
  [[HOST, "Transfer-Encoding: Chunked"], {}, undefined],
  [[HOST], { httpVersionMajor: 2 }, 505],
  [[HOST], { httpVersionMajor: 0 }, 505],
  [[HOST, "hOST: other"], {}, 400],
  [["Host: a b"], {}, 400],
  [["Host: a/b"], {}, 400],
  [["Host: a\\b"], {}, 400],
  [[HOST, CHUNKED], { httpVersionMinor: 0 }, 400],
])("the refusal of a request with %j and %j is %s", ([lines, more, status]) => {
  expect(refusalOf(message(lines, more))).toBe(status);
});

test("a request has a body if it is chunked or its length is above 0", () => {
  const headers = [HOST, "Content-Length: 0", "Content-Length: 1", CHUNKED];
  expect(headers.map((line) => hasBody(message([line])))).toEqual([false, false, true, true]);
});

test.for(["Connection", "Keep-Alive", "Proxy-Connection", "TE", "Upgrade", "HTTP2-Settings", "Expect", "Trailer"])(
  "the header %s does not reach the program",
  (name) => {
    expect(requestHeaders(message([HOST, `${name}: x`]), undefined)).toEqual(raw([HOST]));
  },
);

test("Connection removes the headers that it names, except Host and those of a trusted balancer", () => {
  const kept = [HOST, "X-Forwarded-For: a"];
  const lines = [...kept, "A: 1", "b: 2", "Connection: a , B,Host, X-Forwarded-For"];
  expect(requestHeaders(message(lines), undefined)).toEqual(raw(kept));
});

test.for<[string, string[], string[]]>([
  ...["GET", "HEAD", "DELETE", "OPTIONS", "TRACE"].map((method): [string, [], []] => [method, [], []]),
  ["POST", [], ["Content-Length: 0"]],
  ["GET", ["content-length: 4"], ["Content-Length: 4"]],
  ["POST", ["transfer-encoding: CHUNKED"], [CHUNKED]],
  ["POST", ["trailer: X-Sum", CHUNKED], [CHUNKED, "Trailer: X-Sum"]],
])("a %s with %j reaches the program with the framing %j", ([method, sent, received]) => {
  expect(requestHeaders(message([HOST, ...sent], { method }), undefined)).toEqual(raw([HOST, ...received]));
});

test.for([
  { peer: "192.0.2.1", node: "192.0.2.1", sent: [HOST], host: HOST, last: ["X-Forwarded-Host: shop"] },
  { peer: "2001:db8::1", node: '"[2001:db8::1]"', sent: [], host: "Host: localhost", last: [] },
])("the untrusted caller $peer is named in each forwarding header", ({ peer, node, sent, host, last }) => {
  const lies = ["X_Forwarded_Host: lie", "X-Real-IP: lie", "x_real_ip: lie", "Forwarded: lie"];
  const harmless = ["Not-Forwarded: 1", "Forwarded-By: 1"];
  const own = [`X-Forwarded-For: ${peer}`, `X-Real-IP: ${peer}`, "X-Forwarded-Proto: http"];
  expect(requestHeaders(message([...lies, ...harmless, ...sent]), peer)).toEqual(
    raw([...harmless, host, ...own, `Forwarded: for=${node};proto=http`, ...last]),
  );
});

test("a reply loses its hop-by-hop headers, and has its length last", () => {
  const reply = message(["Content-Length: 4", "Connection: X-Hop", "X-Hop: 1", "Forwarded: a", "Trailer: X-Sum"]);
  expect(replyHeaders(reply, message([]))).toEqual(raw(["Forwarded: a", "Content-Length: 4"]));
});

test.for<[number, Partial<IncomingMessage>, string[]]>([
  [200, {}, [CHUNKED, "Trailer: X-Sum"]],
  [204, {}, []],
  [304, {}, []],
  [200, { method: "HEAD" }, []],
  [200, { httpVersionMinor: 0 }, []],
])("a reply with trailers and the status %s to a request with %j gets %j", ([statusCode, request, expected]) => {
  const reply = message([CHUNKED, "Trailer: X-Sum"], { statusCode });
  expect(replyHeaders(reply, message([], request))).toEqual(raw(expected));
});

test("the framing of a reply without a length and without trailers is left to the server", () => {
  expect(replyHeaders(message([CHUNKED], { statusCode: 200 }), message([]))).toEqual([]);
});

test("trailers cannot smuggle a host, a caller, or a length", () => {
  const rawTrailers = raw(["HOST: other", "X-Forwarded-For: lie", "Content-Length: 1", "X-Sum: 7"]);
  expect(trailersOf(message([], { rawTrailers }))).toEqual([["X-Sum", "7"]]);
});

test("an interim reply keeps the bytes of its headers", () => {
  const bytes = interimReply({ statusCode: 103, statusMessage: "Hints", rawHeaders: raw(["A: \xe9", "B: 2"]) });
  expect(bytes.toString("latin1")).toBe("HTTP/1.1 103 Hints\r\nA: \xe9\r\nB: 2\r\n\r\n");
});
