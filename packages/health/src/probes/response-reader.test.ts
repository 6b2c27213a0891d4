import { expect, test } from "vitest";
import { ResponseReader } from "./response-reader.ts";

const OK = "HTTP/1.1 200 OK\r\n";
const CHUNKED = `${OK}transfer-encoding: chunked\r\n\r\n`;
const REST = "content-length: 2\r\n\r\nok";
const INVALID = "not a valid HTTP response";

/** Returns the outcome, which must be the same for a whole response and for single bytes. */
function read(text: string, { method = "GET", closes = false } = {}): string {
  const bytes = Buffer.from(text);
  const [whole, single] = [[bytes], [...bytes].map((byte) => Buffer.of(byte))].map((parts) => {
    let received = "";
    let outcome = "waiting";
    const reader = new ResponseReader(method, {
      onStatus: (status) => (received += `${status} `),
      onBody: (body) => (received += body.toString()),
      onEnd: () => (outcome = received),
      onFailure: (reason) => (outcome = reason),
    });
    for (const part of parts) reader.read(part);
    if (closes) reader.close();
    return outcome;
  });
  expect(single).toBe(whole);
  return whole!;
}

// curl 7.88 accepts each of these.
test.each([
  ["the same length twice", `${OK}content-length: 2\r\n${REST}`],
  ["two lengths", `${OK}content-length: 9\r\n${REST}`],
  ["a list of lengths", `${OK}Content-Length: 2, 2\r\n\r\nok`],
  ["a length with a sign and a unit", `${OK}content-length: +2 bytes\r\n\r\nok`],
  ["chunks with LF", `${CHUNKED}1\no\n1\nk\n0\n\n`],
  ["chunks with blanks, extensions, and a trailer", `${CHUNKED}1  \r\no\r\n1;a=b c\r\nk\r\n0\r\nx: y\r\n\r\n`],
  ["invalid names of headers", `${OK}a b: c\r\nä: c\r\n: c\r\n${REST}`],
  ["CR in a header", `${OK}a: b\rc\r\n${REST}`],
  ["a long header", `${OK}a: ${"x".repeat(60_000)}\r\n${REST}`],
  ["two blanks before the status", `HTTP/1.1  200  OK\r\n${REST}`],
  ["no blank after the status", `HTTP/1.1 200OK\r\n${REST}`],
  ["another spelling of the version", `http/2 200\r\n${REST}`],
  [
    "informational responses before it",
    `HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nlink: x\r\n\r\n${OK}${REST}`,
  ],
])("a response with %s is complete before its connection closes", (_what, text) => {
  expect(read(text)).toBe("200 ok");
});

test.each([
  ["HEAD", `${OK}content-length: 9\r\n\r\n`, "200 "],
  ["GET", "HTTP/1.1 204 No Content\r\n\r\n", "204 "],
  ["GET", "HTTP/1.1 304 Not Modified\r\ncontent-length: 9\r\n\r\n", "304 "],
  ["GET", `${OK}content-length: 0\r\n\r\n`, "200 "],
  ["GET", `${OK}\r\nok`, "waiting"],
  ["GET", "\u0015\u0003", INVALID],
  ["GET", "HTTP/1.1 2000\r\n", INVALID],
  ["GET", `${OK}content-length: -1\r\n`, INVALID],
  ["GET", `${OK}content-length: x\r\n`, INVALID],
  ["GET", `${CHUNKED}zz\r\n`, INVALID],
  ["GET", `${CHUNKED}2\r\nokay\r\n`, INVALID],
])("after %s, the response %j on an open connection is %j", (method, text, outcome) => {
  expect(read(text, { method })).toBe(outcome);
});

test.each([
  [OK, "200 "],
  [`${OK}content-length: 99999999999999999999999\r\n\r\nok`, "200 ok"],
  ["HTTP/1.1 200", "closed without a reply"],
  ["HTTP/1.1 100 Continue\r\n", "closed without a reply"],
  [`${OK}content-length: 2\r\n`, "closed during the body"],
  [`${CHUNKED}2\r\nok\r\n0\r\n`, "closed during the body"],
])("the response %j on a closed connection is %j", (text, outcome) => {
  expect(read(text, { closes: true })).toBe(outcome);
});
