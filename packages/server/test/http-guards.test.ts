import { ROUTES } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ALL_CALLS, type RouteCall } from "./all-calls.ts";
import { MemoryCluster, type TestNode } from "./memory-cluster.ts";
import { errorOf } from "./raw-error.ts";
import { exchange, type RawReply } from "./raw-http.ts";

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

/** Sends a request with these headers to every route of both APIs. */
async function sendAll(
  headers: string[],
  calls: readonly Pick<RouteCall, "method" | "path">[] = ALL_CALLS,
): Promise<RawReply[]> {
  const replies: RawReply[] = [];
  for (const { method, path } of calls) replies.push(await send(method, path, headers));
  return replies;
}

function expectForbidden(reply: RawReply, message: RegExp): void {
  expect(reply.status).toBe(403);
  expect(errorOf(reply)).toEqual({
    detail: expect.stringMatching(message),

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
    expect((await send("GET", "/health/ready", [`Host: ${host}`])).status).toBe(200);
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
    for (const reply of await sendAll([`Host: ${host}`], [...ALL_CALLS, { method: "GET", path: "/no/such/call" }])) {
      expectForbidden(reply, /^refused: host .* is not in Api\.hosts$/);
    }
  });

  it("is required", async () => {
    expectForbidden(await send("GET", "/health/ready", []), /^refused: host "" /);
  });

  it("is not replaced by the host of an absolute URL", async () => {
    const reply = await send("GET", "http://localhost/health/ready", ["Host: evil.example"]);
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
        await send("POST", "/api/v1/batch/set-keys", headers, '{"page":"1"}'),
        await send("PUT", "/api/v1/keys/page", headers, "1", "text/plain"),
        await send("POST", "/kv", headers, '{"page":"1"}'),
        await send("DELETE", "/kv", headers, '["page"]'),
        ...(await sendAll(headers)),
        await send("OPTIONS", "/kv", [...headers, "Access-Control-Request-Method: POST"]),
        await send("OPTIONS", "/api/v1/batch/set-keys", [...headers, "Access-Control-Request-Method: POST"]),
      ]) {
        expectForbidden(reply, /^refused: origin .* is not in Api\.origins$/);
        expect(Object.keys(reply.headers).filter((name) => name.startsWith("access-control"))).toEqual([]);
      }
      expect(node.state.kv("page")).toBeUndefined();
    },
  );

  it.each([
    ["/api/v1/batch/set-keys", "/api/v1/keys/nothing"],
    ["/kv", "/kv?k=nothing"],
  ])("with an allowed origin is accepted at %s with CORS headers", async (path, missing) => {
    const headers = [host, "Origin: http://console.test"];
    const preflight = await send("OPTIONS", path, [
      ...headers,
      "Access-Control-Request-Method: POST",
      "Access-Control-Request-Headers: content-type",
    ]);
    expect([preflight.status, preflight.body]).toEqual([204, ""]);
    expect(preflight.headers).toMatchObject({
      "access-control-allow-origin": "http://console.test",
      "access-control-allow-methods": "GET, HEAD, POST, PUT, DELETE",
      "access-control-allow-headers": "authorization, content-type, idempotency-key, x-dister-numbered-id",
      vary: "origin",
    });
    const written = await send("POST", path, headers, '{"console":"1"}');
    expect([written.status, written.headers["access-control-allow-origin"]]).toEqual([200, "http://console.test"]);
    const read = await send("GET", missing, headers);
    expect([read.status, read.headers["access-control-allow-origin"]]).toEqual([404, "http://console.test"]);
  });

  it("without an origin gets no CORS headers", async () => {
    const reply = await send("GET", "/health/ready", [host]);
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
    const reads = ["/api/v1/values/still", "/kv?k=still", "/kv?k=none", "/uindex.html"].map((path) => ({
      method: "GET",
      path,
    }));
    for (const reply of await sendAll(["Host: localhost", ...fetched(site, dest)], [...reads, ...ALL_CALLS])) {
      expectForbidden(reply, /^refused: a web page of another origin sent the request$/);
    }
  });

  it("is accepted from the console, the address bar, and allowed origins", async () => {
    for (const headers of [fetched("same-origin", "empty"), fetched("none", "document")]) {
      expect((await send("GET", "/health/ready", ["Host: localhost", ...headers])).status).toBe(200);
    }
    const named = ["Host: localhost", "Origin: http://console.test", ...fetched("cross-site", "empty")];
    expect((await send("GET", "/health/ready", named)).status).toBe(200);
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
    // The value of a key can have any type, but no form can send PUT.
    const writes = ALL_CALLS.filter(({ operation }) => ROUTES[operation].effect !== "read" && operation !== "kv.set");
    for (const { method, path } of writes) {
      const reply = await send(method, path, ["Host: localhost"], body, type);
      expect(reply.status).toBe(415);
      expect(errorOf(reply)).toMatchObject({ code: "DISTER_ERR_MEDIA_TYPE" });
      expect(errorOf(reply).detail).toMatch(/^invalid content-type: got .*, expected application\/json$/);
    }
    expect(node.state.kv("typed")).toBeUndefined();
  });

  it.each(["application/json", "application/json; charset=utf-8", "Application/JSON"])(
    "%s is accepted",
    async (type) => {
      const body = '{"typed":"1"}';
      for (const path of ["/api/v1/batch/set-keys", "/kv"])
        expect((await send("POST", path, ["Host: localhost"], body, type)).status).toBe(200);
    },
  );
});

describe("a GET request", () => {
  it("with a body has no effect (X7)", async () => {
    const { lastIndex } = node.node.status!;
    for (const { path } of ALL_CALLS.filter(
      ({ method, operation }) => method === "GET" && operation !== "cluster.snapshot",
    )) {
      await send("GET", path, ["Host: localhost"], '{"k":"v"}');
    }
    expect(node.node.status!.lastIndex).toBe(lastIndex);
  });
});
