/** Compares what the program gets through nginx and through the proxy, and puts the proxy behind the cache of nginx. */
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, get as httpGet, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { Child, reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type LocalProxy, startProxy } from "../src/proxy/proxy.ts";
import { setUp } from "./proxy-stage.ts";
import { JUDGING } from "./stage.ts";

const NGINX = "/usr/sbin/nginx";
const raw = (line: string, headers = "", body = "") => `${line}\r\nHost: shop\r\n${headers}\r\n${body}`;
const get = (headers: string) => raw("GET / HTTP/1.1", headers);
const post = (headers: string, body: string) => raw("POST / HTTP/1.1", headers, body);
const CHUNKED = "Transfer-Encoding: chunked\r\n";
const CHUNKS = "2\r\nab\r\n0\r\n\r\n";

/** A row with a difference has the status from nginx, the status from the proxy, and the reason. */
const CASES: readonly (readonly [name: string, bytes: string, difference?: readonly [number, number, string]])[] = [
  ["a path that is not normalized", raw("GET //a/../b%2f?c=%zz HTTP/1.1")],
  ["bytes above 127 in the path", raw("GET /\xc3\xa9 HTTP/1.1")],
  ["a space in the path", raw("GET /a b HTTP/1.1")],
  ["a path above the root", raw("GET /../a HTTP/1.1"), [400, 200, "The proxy does not interpret paths."]],
  ["an invalid escape", raw("GET /%zz HTTP/1.1"), [400, 200, "The proxy does not interpret paths."]],
  ["an absolute URL", raw("GET http://shop/a HTTP/1.1"), [200, 200, "nginx reduces it to its path."]],
  ["OPTIONS *", raw("OPTIONS * HTTP/1.1"), [400, 200, "The request is valid, so the program decides."]],
  ["TRACE", raw("TRACE / HTTP/1.1"), [405, 200, "The request is valid, so the program decides."]],
  // Both pass this request on, and the program of this test refuses it.
  ["an unknown method", raw("BREW / HTTP/1.1")],
  ["CONNECT", raw("CONNECT shop:443 HTTP/1.1"), [400, 405, "Both refuse it."]],
  ["HTTP/1.0", raw("GET / HTTP/1.0")],
  ["HTTP/2.0 as text", raw("GET / HTTP/2.0")],
  ["no Host", "GET / HTTP/1.1\r\n\r\n"],
  ["two Hosts", get("Host: other\r\n")],
  ["a slash in the Host", "GET / HTTP/1.1\r\nHost: a/b\r\n\r\n"],
  ["repeated, empty, and Latin-1 headers", get("X-A: 1\r\nx-a: \xe9\r\nX-B:\r\nX-Forwarded-For: a, b\r\n")],
  ["900 headers", get("X-A: 1\r\n".repeat(900))],
  ["28 kB of headers", get(`X-A: ${"a".repeat(7_000)}\r\n`.repeat(4))],
  ["a header of 20 kB", get(`X-A: ${"a".repeat(20_000)}\r\n`), [400, 200, "The proxy limits only the sum."]],
  ["a space before a colon", get("X-A : 1\r\n")],
  ["a folded header", get("X-A: 1\r\n 2\r\n")],
  ["a zero byte in a header", get("X-A: 1\x002\r\n")],
  ["lines that end without CR", "GET / HTTP/1.1\nHost: shop\n\n", [200, 400, "The proxy is stricter."]],
  ["an underscore in a name", get("X_A: 1\r\n"), [200, 200, "nginx drops the header."]],
  ["a header named in Connection", get("Connection: X-A\r\nX-A: 1\r\n"), [200, 200, "nginx passes the header on."]],
  ["a length named in Connection", post("Connection: Content-Length\r\nContent-Length: 2\r\n", "ab")],
  ["an upgrade to h2c", get("Connection: Upgrade\r\nUpgrade: h2c\r\n")],
  ["an upgrade with a body", post("Connection: Upgrade\r\nUpgrade: websocket\r\nContent-Length: 2\r\n", "ab")],
  ["an unknown expectation", post("Expect: much\r\nContent-Length: 2\r\n", "ab")],
  ["a POST without a length", post("", "")],
  ["a GET with chunks", raw("GET / HTTP/1.1", CHUNKED, CHUNKS)],
  ["chunk extensions and trailers", post(CHUNKED, "2;a=b\r\nab\r\n0\r\nX-A: 1\r\n\r\n")],
  ["an invalid chunk size", post(CHUNKED, "zz\r\nab\r\n0\r\n\r\n")],
  ["chunks in HTTP/1.0", raw("POST / HTTP/1.0", CHUNKED, CHUNKS)],
  ["a length and chunks", post(`Content-Length: 3\r\n${CHUNKED}`, CHUNKS)],
  ["two lengths", post("Content-Length: 2\r\nContent-Length: 1\r\n", "ab")],
  ["a length with a sign", post("Content-Length: +2\r\n", "ab")],
  ["chunked twice", post(CHUNKED + CHUNKED, CHUNKS), [400, 501, "Both refuse it."]],
  ["an unknown coding", post("Transfer-Encoding: gzip, chunked\r\n", CHUNKS)],
];

/** Returns the function that stops nginx. */
async function startNginx(port: number, location: string): Promise<() => Promise<void>> {
  const directory = mkdtempSync(join(tmpdir(), "dister-nginx-"));
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`);
  writeFileSync(
    join(directory, "nginx.conf"),
    `daemon off; master_process off; pid pid; error_log stderr; events {}
    http { access_log off; ${paths.join(" ")} proxy_cache_path cache keys_zone=pages:1m;
      server { listen 127.0.0.1:${port}; location / { ${location} } } }`,
  );
  const nginx = new Child([NGINX, "-p", directory, "-c", "nginx.conf"]);
  await until(() => existsSync(join(directory, "pid")));
  return async () => {
    await nginx.signal("SIGKILL");
    rmSync(directory, { recursive: true });
  };
}

describe.skipIf(!existsSync(NGINX))("the proxy and nginx", () => {
  let received: unknown[] = [];
  const program = createServer({ maxHeaderSize: 100_000 }, (request, response) => {
    const { method, url, headersDistinct } = request;
    // Each proxy chooses its own framing.
    const framing = ["connection", "content-length", "transfer-encoding"];
    const headers = Object.entries(headersDistinct).filter(([name]) => !framing.includes(name));
    const reply = (body: string): void => {
      received.push({ method, url, headers, body });
      response.end();
    };
    text(request).then(reply, () => {});
  });
  let ports: number[];
  let stopNginx: () => Promise<void>;
  let proxy: LocalProxy;

  async function send(port: number, bytes: string) {
    received = [];
    const socket = connect(port, "127.0.0.1");
    socket.write(bytes, "latin1");
    const [reply] = await once(socket, "data");
    socket.destroy();
    return { status: Number(String(reply).split(" ")[1]), received };
  }

  beforeAll(async () => {
    ports = await reservePorts(3);
    const [nginxPort, port, programPort] = ports as [number, number, number];
    await once(program.listen(programPort, "127.0.0.1"), "listening");
    const options = { hosts: ["127.0.0.1"], port, trustedPeers: [], holdMs: 0, isHealthy: () => true, log() {} };
    proxy = await startProxy({ protocol: "http", ...options });
    proxy.route({ kind: "forward", ports: [programPort] });
    const location = `proxy_pass http://127.0.0.1:${programPort}; proxy_set_header Host $http_host;`;
    stopNginx = await startNginx(nginxPort, location);
  });

  afterAll(async () => {
    await Promise.all([stopNginx(), proxy.close(0)]);
    program.close();
  });

  test.for(CASES)("agree on a request with %s, or differ as listed", async ([, bytes, difference]) => {
    const theirs = await send(ports[0]!, bytes);
    const ours = await send(ports[1]!, bytes);
    if (difference === undefined) return expect(ours).toEqual(theirs);
    expect([theirs.status, ours.status]).toEqual(difference.slice(0, 2));
    expect(ours).not.toEqual(theirs);
  });
});

test.skipIf(!existsSync(NGINX)).for([
  ["that obeys the program", ""],
  ["that stores every page", "proxy_ignore_headers Cache-Control Expires Set-Cookie; proxy_cache_valid 200 1m;"],
])("a cache %s hands nobody another visitor's cookie, and keeps the assets", async ([, rules]) => {
  const { proxy, options, programPort, requests, forward } = await setUp(({ url }, response) => {
    const type = url === "/a.js" ? "text/javascript" : "text/html";
    response.writeHead(200, { "content-type": type, "cache-control": "public, s-maxage=600", "x-accel-expires": 600 });
    response.end("content");
  });
  const ports = [programPort];
  const pair = { ...JUDGING, newPorts: ports, judgedPorts: ports, oldPorts: [], share: 1 };
  proxy.route({ kind: "forward", ports, pair });
  const [port] = (await reservePorts(1)) as [number];
  onTestFinished(await startNginx(port, `proxy_pass http://127.0.0.1:${options.port}; proxy_cache pages; ${rules}`));
  /** Returns the cookies of three visitors. */
  const visit = async (path: string, accept: string) => {
    const cookies: (string | undefined)[] = [];
    for (let visitor = 0; visitor < 3; visitor++) {
      const request = httpGet({ host: "127.0.0.1", port, path, headers: { accept }, agent: false });
      const [reply] = (await once(request, "response")) as [IncomingMessage];
      expect(await text(reply)).toBe("content");
      cookies.push(reply.headers["set-cookie"]?.[0]);
    }
    return cookies;
  };
  const none = [undefined, undefined, undefined];
  expect(new Set((await visit("/", "text/html")).filter(Boolean)).size).toBe(3);
  expect(await visit("/a.js", "*/*")).toEqual(none);
  forward();
  expect(await visit("/", "text/html")).toEqual(none);
  expect(requests.map(({ url }) => url)).toEqual(["/", "/", "/", "/a.js", "/"]);
});
