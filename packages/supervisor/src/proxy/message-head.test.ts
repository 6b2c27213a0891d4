import { expect, test } from "vitest";
import { type BadMessage, fieldValue, parseReply, parseRequest } from "./message-head.ts";

const GET = "GET / HTTP/1.1";
const HOST = "Host: shop";
const CHUNKED = "Transfer-Encoding: chunked";

function refusalOf(lines: readonly string[]): number | undefined {
  try {
    return void parseRequest(lines);
  } catch (error) {
    return (error as BadMessage).status;
  }
}

test.for<[string[], number | undefined]>([
  [[GET, HOST, "X-Role: host", "Empty:", "Cookie: \x01"], undefined],
  [["GET / HTTP/1.0"], undefined],
  [["M-SEARCH * HTTP/1.1", HOST], undefined],
  [["GET http://shop/\xe9 HTTP/1.1", HOST], undefined],
  [[GET, HOST, "Transfer-Encoding:\tChunked "], undefined],
  [["GET / HTTP/2.0", HOST], 505],
  [["GET / HTTP/0.9", HOST], 505],
  [["CONNECT shop:443 HTTP/1.1", HOST], 405],
  [["get / HTTP/1.1", HOST], 400],
  [["GET  / HTTP/1.1", HOST], 400],
  [["GET a HTTP/1.1", HOST], 400],
  [["GET /\r HTTP/1.1", HOST], 400],
  [[GET], 400],
  [[GET, HOST, "hOST: other"], 400],
  [[GET, "Host: a b"], 400],
  [[GET, "Host: a/b"], 400],
  [[GET, "Host: a\\b"], 400],
  [[GET, HOST, "A : 1"], 400],
  [[GET, HOST, ": 1"], 400],
  [[GET, HOST, " folded: 1"], 400],
  [[GET, HOST, "A: 1\rB: 2"], 400],
  [[GET, HOST, "A: \0"], 400],
  [["GET / HTTP/1.0", CHUNKED], 400],
  [[GET, HOST, CHUNKED, "Content-Length: 0"], 400],
  [[GET, HOST, CHUNKED, CHUNKED], 501],
  [[GET, HOST, `${CHUNKED}\xa0`], 501],
  [[GET, HOST, "Transfer-Encoding:"], 501],
  ...["", "+1", "-1", "0x1", "1e1", "1 1", "1, 1", "1\xa0", "9".repeat(16)].map((length): [string[], number] => [
    [GET, HOST, `Content-Length: ${length}`],
    400,
  ]),
])("the refusal of the request %j is %s", ([lines, status]) => {
  expect(refusalOf(lines)).toBe(status);
});

test("the values of a repeated header are joined, without the spaces around them", () => {
  expect(fieldValue(parseRequest([GET, HOST, "A: \t1 ", "a:2"]).fields, "a")).toBe("1, 2");
});

test.for<[string, string[], number | string]>([
  ["GET", ["HTTP/1.1 200", "Content-Length: 4"], 4],
  ["GET", ["HTTP/1.1 200 OK", CHUNKED], "chunked"],
  ["GET", ["HTTP/1.0 200 OK"], "close"],
  ["HEAD", ["HTTP/1.1 200 OK", "Content-Length: 4"], 0],
  ["GET", ["HTTP/1.1 103 Hints"], 0],
  ["GET", ["HTTP/1.1 204 No Content", CHUNKED], 0],
  ["GET", ["HTTP/1.1 304 Not Modified", "Content-Length: 4"], 0],
])("after a %s, the reply %j has the framing %s", ([method, lines, framing]) => {
  expect(parseReply(lines, method).framing).toBe(framing);
});
