import { expect, test } from "vitest";
import { interimText, nextBytes, replyText, requestText, trustedAddresses, wantsKeepAlive } from "./headers.ts";
import { parseReply, parseRequest } from "./message-head.ts";
import { MessageReader } from "./message-reader.ts";

const HOST = "Host: shop";
const CHUNKED = "Transfer-Encoding: chunked";

/** Returns the headers that a program gets, apart from `Connection`. */
function forwarded(headers: readonly string[], method = "GET", peer?: string): string[] {
  const version = headers.includes(HOST) ? "1.1" : "1.0";
  return requestText(parseRequest([`${method} / HTTP/${version}`, ...headers]), peer)
    .split("\r\n")
    .slice(1, -1);
}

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

test.for(["Connection", "Keep-Alive", "Proxy-Connection", "TE", "Upgrade", "HTTP2-Settings", "Expect", "Trailer"])(
  "the header %s does not reach the program",
  (name) => {
    expect(forwarded([HOST, `${name}: x`])).toEqual([HOST]);
  },
);

test("Connection removes the headers that it names, except Host and those of a trusted balancer", () => {
  const kept = [HOST, "X-Forwarded-For: a"];
  expect(forwarded([...kept, "A: 1", "b: 2", "Connection: a , B,Host, X-Forwarded-For"])).toEqual(kept);
});

test.for<[string, string[], string[]]>([
  ...["GET", "HEAD", "DELETE", "OPTIONS", "TRACE"].map((method): [string, [], []] => [method, [], []]),
  ["POST", [], []],
  ["DELETE", ["Content-Length: 0"], ["Content-Length: 0"]],
  ["GET", ["content-length: 004"], ["Content-Length: 4"]],
  ["POST", ["transfer-encoding: CHUNKED"], [CHUNKED]],
  ["POST", ["trailer: X-Sum", CHUNKED], [CHUNKED, "Trailer: X-Sum"]],
])("a %s with %j reaches the program with the framing %j", ([method, sent, received]) => {
  expect(forwarded([HOST, ...sent], method)).toEqual([HOST, ...received]);
});

test.for([
  { peer: "192.0.2.1", node: "192.0.2.1", sent: [HOST], host: HOST, last: ["X-Forwarded-Host: shop"] },
  { peer: "2001:db8::1", node: '"[2001:db8::1]"', sent: [], host: "Host: localhost", last: [] },
])("the untrusted caller $peer is named in each forwarding header", ({ peer, node, sent, host, last }) => {
  const lies = ["X_Forwarded_Host: lie", "X-Real-IP: lie", "x_real_ip: lie", "Forwarded: lie"];
  const harmless = ["Not-Forwarded: 1", "Forwarded-By: 1"];
  const own = [`X-Forwarded-For: ${peer}`, `X-Real-IP: ${peer}`, "X-Forwarded-Proto: http"];
  const expected = [...harmless, host, ...own, `Forwarded: for=${node};proto=http`, ...last];
  expect(forwarded([...lies, ...harmless, ...sent], "GET", peer)).toEqual(expected);
});

test.for([
  ["1.1", "A: 1", true],
  ["1.1", "Connection: a, Close", false],
  ["1.0", "A: 1", false],
  ["1.0", "Connection: Keep-Alive", true],
] as const)("HTTP/%s with %s keeps its connection: %s", ([version, header, expected]) => {
  expect(wantsKeepAlive(parseRequest([`GET / HTTP/${version}`, HOST, header]))).toBe(expected);
});

test("a reply loses its hop-by-hop headers, and gets the framing of the proxy", () => {
  const text = (headers: string[], isChunked: boolean) =>
    replyText(parseReply(["HTTP/1.0 200 Fine", ...headers], "GET"), { isChunked, keepsAlive: isChunked });
  expect(text(["Content-Length: 4", "Connection: X-Hop", "X-Hop: 1", "Forwarded: a", "Trailer: X-Sum"], false)).toBe(
    "HTTP/1.1 200 Fine\r\nForwarded: a\r\nContent-Length: 4\r\nConnection: close\r\n\r\n",
  );
  expect(text([CHUNKED, "Trailer: X-Sum"], true)).toBe(
    `HTTP/1.1 200 Fine\r\n${CHUNKED}\r\nTrailer: X-Sum\r\nConnection: keep-alive\r\n\r\n`,
  );
});

test("chunks lose their extensions, and trailers cannot smuggle a host, a caller, or a length", () => {
  const reader = new MessageReader("strict");
  reader.startBody("chunked");
  const trailers = "HOST: other\r\nX-Forwarded-For: lie\r\nContent-Length: 1\r\nX-Sum: 7\r\n";
  reader.push(Buffer.from(`01;a=b\r\nx\r\n9\r\n123456789\r\n0\r\n${trailers}\r\n`));
  expect(String(nextBytes("head ", reader, true))).toBe("head a\r\nx123456789\r\n0\r\nX-Sum: 7\r\n\r\n");
});

test("the bytes for a caller keep no larger block of memory alive", () => {
  for (const [head, isChunked] of [
    ["head", true],
    ["", false],
  ] as const) {
    const reader = new MessageReader("lenient");
    reader.startBody("chunked");
    reader.push(Buffer.from("1\r\na\r\n1\r\nb\r\n"));
    const bytes = nextBytes(head, reader, isChunked);
    expect(bytes.buffer.byteLength).toBe(bytes.length);
  }
});

test("an interim reply keeps the bytes of its headers", () => {
  const lines = ["HTTP/1.1 103 Hints", "A: \xe9", "B: 2"];
  expect(interimText(parseReply(lines, "GET"))).toBe(`${lines.join("\r\n")}\r\n\r\n`);
});
