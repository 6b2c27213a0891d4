import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, type TestNode } from "./memory-cluster.ts";
import { exchange, jsonOf, type RawReply } from "./raw-http.ts";

let cluster: MemoryCluster;
let node: TestNode;
beforeAll(async () => {
  cluster = new MemoryCluster();
  [node] = (await cluster.bootstrap(1)) as [TestNode];
});
afterAll(() => cluster.close());

const send = (
  method: string,
  path: string,
  headers: string[],
  body = "",
  type = "application/json",
): Promise<RawReply> =>
  exchange(node.url, [
    `${method} ${path} HTTP/1.1`,
    ...headers,
    ...(body === "" ? [] : [`Content-Type: ${type}`, `Content-Length: ${Buffer.byteLength(body)}`]),
    "Connection: close",
    "",
    body,
  ]);

function expectForbidden(reply: RawReply, message: RegExp): void {
  expect(reply.status).toBe(403);
  expect(jsonOf(reply)).toEqual({
    result: 0,
    message: expect.stringMatching(message),
    data: null,
    code: "DISTER_ERR_FORBIDDEN",
    details: { reason: expect.any(String) },
  });
}

describe("the Host header (X7)", () => {
  it.each([
    "localhost",
    "LOCALHOST:4168",
    "127.0.0.1",
    "127.0.0.1:80",
    "[::1]",
    "[::1]:4168",
    "10.1.2.3",
    "api.test",
    "API.test:1",
  ])("%s is accepted", async (host) => {
    expect((await send("GET", "/health", [`Host: ${host}`])).status).toBe(200);
  });

  it.each([
    "evil.example",
    "localhost.evil.example",
    "127.0.0.1.evil.example",
    "api.test.evil.example",
    "[::1]evil.example",
    "[evil]",
    "::1",
    "127.1.evil",
    "localhost.",
  ])("%s is rejected, also for reads, because any name can resolve to this node", async (host) => {
    for (const path of ["/health", "/kv?k=a", "/metrics", "/no/such/call"]) {
      expectForbidden(await send("GET", path, [`Host: ${host}`]), /^refused: host .* is not in Api\.hosts$/);
    }
  });

  it("is required", async () => {
    expectForbidden(await send("GET", "/health", []), /^refused: host "" /);
  });

  it("is not replaced by the host of an absolute URL", async () => {
    const reply = await send("GET", "http://localhost/health", ["Host: evil.example"]);
    expectForbidden(reply, /evil\.example/);
  });
});

describe("a request of a web page (X7)", () => {
  const host = "Host: localhost";

  it.each(["http://evil.example", "null", "http://console.test.evil.example", "https://console.test", "file://", ""])(
    "with origin %j can neither write nor read, and gets no CORS headers",
    async (origin) => {
      const headers = [host, `Origin: ${origin}`];
      for (const reply of [
        await send("POST", "/kv", headers, '{"page":"1"}'),
        await send("DELETE", "/kv", headers, '["page"]'),
        await send("GET", "/kv", headers),
        await send("OPTIONS", "/kv", [...headers, "Access-Control-Request-Method: POST"]),
      ]) {
        expectForbidden(reply, /^refused: origin .* is not in Api\.origins$/);
        expect(Object.keys(reply.headers).filter((name) => name.startsWith("access-control"))).toEqual([]);
      }
      expect(node.state.kv("page")).toBeUndefined();
    },
  );

  it("with an allowed origin is accepted with CORS headers", async () => {
    const headers = [host, "Origin: http://console.test"];
    const preflight = await send("OPTIONS", "/kv", [
      ...headers,
      "Access-Control-Request-Method: POST",
      "Access-Control-Request-Headers: content-type",
    ]);
    expect([preflight.status, preflight.body]).toEqual([204, ""]);
    expect(preflight.headers).toMatchObject({
      "access-control-allow-origin": "http://console.test",
      "access-control-allow-methods": "GET, HEAD, POST, PUT, DELETE",
      "access-control-allow-headers": "authorization, content-type, idempotency-key",
      vary: "origin",
    });
    const written = await send("POST", "/kv", headers, '{"console":"1"}');
    expect([written.status, written.headers["access-control-allow-origin"]]).toEqual([200, "http://console.test"]);
    const read = await send("GET", "/kv?k=nothing", headers);
    expect([read.status, read.headers["access-control-allow-origin"]]).toEqual([404, "http://console.test"]);
  });

  it("without an origin gets no CORS headers", async () => {
    const reply = await send("GET", "/health", [host]);
    expect(Object.keys(reply.headers).filter((name) => name.startsWith("access-control"))).toEqual([]);
  });
});

describe("a resource of a web page", () => {
  const fetched = (site: string, dest: string): string[] => [`Sec-Fetch-Site: ${site}`, `Sec-Fetch-Dest: ${dest}`];

  it.each([
    ["cross-site", "object"],
    ["cross-site", "image"],
    ["cross-site", "document"],
    ["same-site", "script"],
  ])("on another origin (%s, %s) does not reveal whether a key exists", async (site, dest) => {
    for (const path of ["/kv?k=still", "/kv?k=none", "/health", "/uindex.html"]) {
      const reply = await send("GET", path, ["Host: localhost", ...fetched(site, dest)]);
      expectForbidden(reply, /^refused: a web page of another origin sent the request$/);
    }
  });

  it("is accepted from the console, the address bar, and allowed origins", async () => {
    for (const headers of [fetched("same-origin", "empty"), fetched("none", "document")]) {
      expect((await send("GET", "/health", ["Host: localhost", ...headers])).status).toBe(200);
    }
    const named = ["Host: localhost", "Origin: http://console.test", ...fetched("cross-site", "empty")];
    expect((await send("GET", "/health", named)).status).toBe(200);
  });
});

describe("the content type of a body (X7)", () => {
  it.each([
    "text/plain",
    "application/x-www-form-urlencoded",
    "multipart/form-data; boundary=x",
    "text/json",
    "application/jsonp",
    "nonsense",
  ])("%s is rejected, because forms can send it without a preflight request", async (type) => {
    const body = '{"typed":"1"}';
    for (const [method, path] of [
      ["POST", "/kv"],
      ["PUT", "/kv"],
      ["POST", "/service"],
      ["POST", "/node"],
      ["POST", "/cluster/transfer"],
    ]) {
      const reply = await send(`${method}`, `${path}`, ["Host: localhost"], body, type);
      expect(reply.status).toBe(415);
      expect(jsonOf(reply)).toMatchObject({ result: 0, code: "DISTER_ERR_MEDIA_TYPE" });
      expect(jsonOf(reply).message).toMatch(/^invalid content-type: got .*, expected application\/json$/);
    }
    expect(node.state.kv("typed")).toBeUndefined();
  });

  it.each(["application/json", "application/json; charset=utf-8", "Application/JSON"])(
    "%s is accepted",
    async (type) => {
      const body = '{"typed":"1"}';
      expect((await send("POST", "/kv", ["Host: localhost"], body, type)).status).toBe(200);
    },
  );
});

describe("a GET request", () => {
  it("with a body has no effect (X7)", async () => {
    const { lastIndex } = node.node.status!;
    for (const path of ["/kv", "/service", "/node", "/cluster/status", "/balance?name=x"]) {
      await send("GET", path, ["Host: localhost"], '{"k":"v"}');
    }
    expect(node.node.status!.lastIndex).toBe(lastIndex);
  });
});
