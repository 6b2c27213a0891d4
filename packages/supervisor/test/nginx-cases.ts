// The requests and the replies with which the proxy is compared with nginx.

const raw = (line: string, headers = "", body = "") => `${line}\r\nHost: shop\r\n${headers}\r\n${body}`;
const get = (headers: string) => raw("GET / HTTP/1.1", headers);
const post = (headers: string, body: string) => raw("POST / HTTP/1.1", headers, body);
const CHUNKED = "Transfer-Encoding: chunked\r\n";
const CHUNKS = "2\r\nab\r\n0\r\n\r\n";

export const METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND"];

/** A case in which the proxy differs from nginx names a row of "Differences from nginx" in packages/supervisor/docs/proxy.md. */
export type Case = readonly [name: string, bytes: string, difference?: string];

export const REQUESTS: readonly Case[] = [
  ...METHODS.flatMap((method): Case[] => [
    [`${method} and no body`, raw(`${method} /a?b HTTP/1.1`)],
    [`${method} and an empty body`, raw(`${method} / HTTP/1.1`, "Content-Length: 0\r\n")],
    [`${method} and a body`, raw(`${method} / HTTP/1.1`, "Content-Length: 2\r\n", "ab")],
    [`${method} and chunks`, raw(`${method} / HTTP/1.1`, CHUNKED, CHUNKS), "bodies"],
  ]),
  ["a path that is not normalized", raw("GET //a/../b%2f?c=%zz HTTP/1.1")],
  ["bytes above 127 in the path", raw("GET /\xc3\xa9 HTTP/1.1")],
  ["a space in the path", raw("GET /a b HTTP/1.1")],
  ["a path above the root", raw("GET /../a HTTP/1.1"), "unusual requests"],
  ["an invalid escape", raw("GET /%zz HTTP/1.1"), "unusual requests"],
  ["an absolute URL", raw("GET http://shop/a HTTP/1.1"), "unusual requests"],
  ["OPTIONS *", raw("OPTIONS * HTTP/1.1"), "unusual requests"],
  ["TRACE", raw("TRACE / HTTP/1.1"), "unusual requests"],
  // Both pass this request on, and the program of this test refuses it.
  ["an unknown method", raw("BREW / HTTP/1.1")],
  ["CONNECT", raw("CONNECT shop:443 HTTP/1.1"), "invalid requests"],
  ["HTTP/1.0", raw("GET / HTTP/1.0")],
  ["HTTP/2.0 as text", raw("GET / HTTP/2.0")],
  ["no Host", "GET / HTTP/1.1\r\n\r\n"],
  ["two Hosts", get("Host: other\r\n")],
  ["a slash in the Host", "GET / HTTP/1.1\r\nHost: a/b\r\n\r\n"],
  ["repeated, empty, and Latin-1 headers", get("X-A: 1\r\nx-a: \xe9\r\nX-B:\r\nX-Forwarded-For: a, b\r\n")],
  ["900 headers", get("X-A: 1\r\n".repeat(900))],
  ["28 kB of headers", get(`X-A: ${"a".repeat(7_000)}\r\n`.repeat(4))],
  ["a header of 20 kB", get(`X-A: ${"a".repeat(20_000)}\r\n`), "headers"],
  ["a space before a colon", get("X-A : 1\r\n")],
  ["a folded header", get("X-A: 1\r\n 2\r\n")],
  ["a zero byte in a header", get("X-A: 1\x002\r\n")],
  ["lines that end without CR", "GET / HTTP/1.1\nHost: shop\n\n", "invalid requests"],
  ["an underscore in a name", get("X_A: 1\r\n"), "headers"],
  ["a header named in Connection", get("Connection: X-A\r\nX-A: 1\r\n"), "hop-by-hop headers"],
  ["a length named in Connection", post("Connection: Content-Length\r\nContent-Length: 2\r\n", "ab")],
  ["an upgrade to h2c", get("Connection: Upgrade\r\nUpgrade: h2c\r\n")],
  ["an upgrade with a body", post("Connection: Upgrade\r\nUpgrade: websocket\r\nContent-Length: 2\r\n", "ab")],
  ["an unknown expectation", post("Expect: much\r\nContent-Length: 2\r\n", "ab")],
  ["a POST without a length", post("", "")],
  ["chunk extensions and trailers", post(CHUNKED, "2;a=b\r\nab\r\n0\r\nX-A: 1\r\n\r\n"), "bodies"],
  ["an invalid chunk size", post(CHUNKED, "zz\r\nab\r\n0\r\n\r\n")],
  ["chunks in HTTP/1.0", raw("POST / HTTP/1.0", CHUNKED, CHUNKS)],
  ["a length and chunks", post(`Content-Length: 3\r\n${CHUNKED}`, CHUNKS)],
  ["two lengths", post("Content-Length: 2\r\nContent-Length: 1\r\n", "ab")],
  ["a length with a sign", post("Content-Length: +2\r\n", "ab")],
  ["chunked twice", post(CHUNKED + CHUNKED, CHUNKS), "invalid requests"],
  ["an unknown coding", post("Transfer-Encoding: gzip, chunked\r\n", CHUNKS)],
];

const reply = (headers: string, body = "ab", line = "HTTP/1.1 200 OK") => `${line}\r\n${headers}\r\n${body}`;
const LENGTH = "Content-Length: 2\r\n";
const withLine = (line: string) => reply(LENGTH, "ab", line);
const withSize = (size: string) => reply(CHUNKED, `${size}\r\nab\r\n0\r\n\r\n`);

/** The program closes its connection after these bytes. */
export const REPLIES: readonly Case[] = [
  ["a length", reply(LENGTH)],
  ["an empty body", reply("Content-Length: 0\r\n", "")],
  ["chunks", reply(CHUNKED, CHUNKS)],
  ["no length", reply("")],
  ["no length and no body", reply("", "")],
  ...[201, 204, 205, 206, 304, 404, 500, 599, 999].map(
    (status): Case => [`the status ${status}`, withLine(`HTTP/1.1 ${status} Text`)],
  ),
  ["204 and chunks", reply(CHUNKED, "0\r\n\r\n", "HTTP/1.1 204 None")],
  ["a redirect", reply(`Location: /a%20b\r\n${LENGTH}`, "ab", "HTTP/1.1 302 Found")],
  ["HTTP/1.0", withLine("HTTP/1.0 200 OK")],
  ["no status text", withLine("HTTP/1.1 200")],
  ["two spaces before the status", withLine("HTTP/1.1  200 OK")],
  ["no status line", "ab"],
  ["no bytes", ""],
  ["an interim reply", reply("Link: </a>\r\n", reply(LENGTH), "HTTP/1.1 103 Hints"), "interim replies and trailers"],
  ["lines that end without CR", "HTTP/1.1 200 OK\nContent-Length: 2\n\nab"],
  ["lines that end with two CRs", reply(`X-A: 1\r\r\n${LENGTH}`)],
  ["repeated, empty, and Latin-1 headers", reply(`Set-Cookie: a=1\r\nSet-Cookie: b=\xe9\r\nX_A:\r\n${LENGTH}`)],
  ["a header without a colon", reply(`X-A\r\n${LENGTH}`)],
  ["a space before a colon", reply(`X-A : 1\r\n${LENGTH}`)],
  ["a folded header", reply(`X-A: 1\r\n 2\r\n${LENGTH}`)],
  ["a header of 8 kB", reply(`X-A: ${"a".repeat(8_000)}\r\n${LENGTH}`), "headers"],
  ["a header for nginx", reply(`X-Accel-Buffering: no\r\n${LENGTH}`), "headers"],
  ["Keep-Alive", reply(`Connection: keep-alive\r\nKeep-Alive: timeout=5\r\n${LENGTH}`)],
  ["a header named in Connection", reply(`Connection: X-A\r\nX-A: 1\r\n${LENGTH}`), "hop-by-hop headers"],
  ["an offer to upgrade", reply(`Upgrade: h2c\r\n${LENGTH}`), "hop-by-hop headers"],
  ["bytes beyond its length", reply(LENGTH, `ab${reply(LENGTH)}`)],
  ["fewer bytes than its length", reply(LENGTH, "a")],
  ["a padded length", reply("Content-Length:  00000000000000000002 \r\n")],
  ["two lengths", reply(`Content-Length: 1\r\n${LENGTH}`), "replies with an unclear end"],
  ["an invalid length", reply("Content-Length: two\r\n")],
  ["a length and chunks", reply(LENGTH + CHUNKED, CHUNKS)],
  ["chunked twice", reply(CHUNKED + CHUNKED, CHUNKS)],
  ["an unknown coding", reply("Transfer-Encoding: gzip\r\n"), "replies with an unclear end"],
  ...["2 ", "2\t", "2 a", "2;a=b", "0000000000000002", " 2", "zz"].map(
    (size): Case => [`the chunk size ${JSON.stringify(size)}`, withSize(size)],
  ),
  ["chunk lines that end without CR", reply(CHUNKED, "2\nab\n0\n\n")],
  ["trailers", reply(CHUNKED, "2\r\nab\r\n0\r\nX-A: 1\r\n\r\n"), "interim replies and trailers"],
  ["an invalid trailer", reply(CHUNKED, "2\r\nab\r\n0\r\nX A\r\n\r\n")],
  ["no last chunk", reply(CHUNKED, "2\r\nab\r\n")],
];
