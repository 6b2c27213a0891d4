import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { until } from "@dister/testing/internal";
import { LIMITS, type Logger, NO_LOGGER, operationsByRoute } from "@dister/types/internal";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";
import { exchange, exchangeAll, jsonOf, RawConnection, type RawReply } from "./raw-http.ts";

let cluster: MemoryCluster;
let node: TestNode;
const errors: string[] = [];
const logger: Logger = { ...NO_LOGGER, error: (message) => void errors.push(message) };
beforeAll(async () => {
  cluster = new MemoryCluster({ loggerOf: () => logger });
  [node] = (await cluster.bootstrap(1)) as [TestNode];
});
afterAll(() => cluster.close());

afterEach(async () => {
  // The node still accepts writes and reads, and has not stopped.
  expect((await request(node, "POST", "/kv", { still: "here" })).status).toBe(200);
  expect((await request(node, "GET", "/kv?k=still")).body.data).toBe("here");
  expect([node.fatal, errors]).toEqual([[], []]);
});

const HEAD = ["Host: localhost", "Content-Type: application/json"];

/** Sends a raw body with its length. */
function send(method: string, path: string, body: string | Buffer): Promise<RawReply> {
  const bytes = Buffer.from(body);
  const head = [`${method} ${path} HTTP/1.1`, ...HEAD, `Content-Length: ${bytes.length}`, "Connection: close", "", ""];
  return exchange(node.url, Buffer.concat([Buffer.from(head.join("\r\n")), bytes]));
}

/** Expects an error reply without internal details. */
function expectError(reply: RawReply, status: number, code: string, message: RegExp = /./): void {
  const body = jsonOf(reply);
  expect([reply.status, body.code]).toEqual([status, code]);
  expect(body).toEqual({
    result: 0,
    message: expect.stringMatching(message),
    data: null,
    code,
    details: expect.any(Object),
  });
  expect(body.message).not.toMatch(/\bat .*[:/]\d+|node_modules|\.ts\b|Error:|undefined|\[object/);
  expect(body.message.length).toBeLessThan(600);
}

describe("the size of a request (X3)", () => {
  const allowed = LIMITS.httpBodyBytesMax;

  it("a body with a length above the limit is rejected before it is read, and the connection closes", async () => {
    const head = ["POST /kv HTTP/1.1", ...HEAD, `Content-Length: ${allowed + 1}`, "", '{"k":'];
    const reply = await exchange(node.url, head);
    expectError(reply, 413, "DISTER_ERR_TOO_LARGE", /^body too large: 4194305 bytes, expected at most 4194304$/);
    expect(reply.headers["connection"]).toBe("close");
  });

  it("a chunked body is rejected when it exceeds the limit", async () => {
    const chunk = Buffer.from(`10000\r\n${"x".repeat(0x10000)}\r\n`);
    const head = ["POST /kv HTTP/1.1", ...HEAD, "Transfer-Encoding: chunked", "", ""].join("\r\n");
    const reply = await exchange(
      node.url,
      Buffer.concat([Buffer.from(head), ...Array.from({ length: 70 }, () => chunk)]),
    );
    expectError(reply, 413, "DISTER_ERR_TOO_LARGE", /^body too large: /);
  });

  it("a body with the maximum size is validated", async () => {
    const body = `{"k":"${"v".repeat(allowed - 8)}"}`;
    expect(body.length).toBe(allowed);
    expectError(await send("POST", "/kv", body), 400, "DISTER_ERR_INVALID", /^invalid value of k: /);
  });

  it("a write with maximum values succeeds", async () => {
    const value = "v".repeat(LIMITS.valueBytesMax);
    expect((await request(node, "POST", "/kv", { a: value, b: value, c: value })).status).toBe(200);
    expect((await request(node, "DELETE", "/kv", ["a", "b", "c"])).status).toBe(200);
  });

  it.each([
    ["a header", ["GET /kv?k=a HTTP/1.1", "Host: localhost", `X-Large: ${"x".repeat(20_000)}`, "", ""]],
    ["a URL", [`GET /kv?k=${"x".repeat(20_000)} HTTP/1.1`, "Host: localhost", "", ""]],
  ])("%s of 20,000 characters is rejected", async (_name, lines) => {
    expectError(await exchange(node.url, lines), 431, "DISTER_ERR_INVALID");
  });

  it("a read with a key of 8,000 characters returns 404", async () => {
    expect((await request(node, "GET", `/kv?k=${"x".repeat(8_000)}`)).status).toBe(404);
  });
});

describe("the shape of a body (X3)", () => {
  const brackets = "[".repeat(100_000) + "]".repeat(100_000);
  const braces = `${'{"a":'.repeat(100_000)}1${"}".repeat(100_000)}`;
  const calls: [string, string][] = [
    ["POST", "/kv"],
    ["PUT", "/kv"],
    ["DELETE", "/kv"],
    ["POST", "/service"],
    ["DELETE", "/service"],
    ["POST", "/node"],
    ["DELETE", "/node"],
    ["POST", "/cluster/transfer"],
  ];

  it.each(calls)("%s %s rejects every invalid body", async (method, path) => {
    const nested = [
      brackets,
      `[${braces}]`,
      `[${brackets}]`,
      `[{"name":${brackets}}]`,
      `{"k":${braces}}`,
      `{"to":${brackets}}`,
    ];
    const plain = [
      "5",
      '"text"',
      "true",
      "[[]]",
      "[null]",
      "[{}]",
      "[5]",
      '{"__proto__":{"to":"x"}}',
      '[{"__proto__":null}]',
    ];
    const broken = ["{", "nul", "{'k':'v'}", '{"k":"v"}x', "\ufeff{}", "", " ", "NaN", '{"k":1e999}'];
    for (const body of [...nested, ...plain, ...broken]) {
      const reply = await send(method, path, body);
      const { code, message } = jsonOf(reply);
      const isLarge = body.length > LIMITS.httpSmallBodyBytesMax && !/^\/(?:kv|service)/.test(path);
      expectError(reply, isLarge ? 413 : 400, code!);
      expect(["DISTER_ERR_INVALID", "DISTER_ERR_BODY", "DISTER_ERR_TOO_LARGE"], message).toContain(code);
    }
  });

  it.each(calls)("%s %s rejects a list of a million numbers", async (method, path) => {
    const reply = await send(method, path, `[${"1,".repeat(1_000_000)}1]`);
    if (/^\/(?:kv|service)/.test(path)) expectError(reply, 400, "DISTER_ERR_BODY", /more than \d+ values/);
    else expectError(reply, 413, "DISTER_ERR_TOO_LARGE");
  });

  it("services with too many invalid instances are rejected without validating all of them", async () => {
    const many = Array.from({ length: 2 }, (_, i) => ({
      name: `s${i}`,
      type: "tcp",
      instances: Array.from({ length: 9_999 }, () => 1),
    }));
    expectError(await send("POST", "/service", JSON.stringify(many)), 400, "DISTER_ERR_INVALID", /10000 nodes in all/);
  });

  it("a value that is not a string is rejected with the name of its key", async () => {
    for (const value of ["1", "true", "null", "[]", "{}", "1e400"]) {
      expectError(await send("POST", "/kv", `{"k":${value}}`), 400, "DISTER_ERR_INVALID", /^invalid value of k: got /);
    }
  });

  it("a duplicate key has its last value", async () => {
    expect((await send("POST", "/kv", '{"twice":"1","twice":"2"}')).status).toBe(200);
    expect((await request(node, "GET", "/kv?k=twice")).body.data).toBe("2");
  });
});

describe("invalid and special text (X3)", () => {
  it.each<[string, string | Buffer, string]>([
    ["NUL in a key", '{"a\\u0000b":"v"}', "DISTER_ERR_INVALID"],
    ["half a surrogate pair in a key", '{"a\\ud800":"v"}', "DISTER_ERR_INVALID"],
    ["half a surrogate pair in a value", '{"k":"\\udc00"}', "DISTER_ERR_INVALID"],
    [
      "bytes that are not UTF-8 in a value",
      Buffer.from([...Buffer.from('{"k":"'), 0xff, ...Buffer.from('"}')]),
      "DISTER_ERR_BODY",
    ],
    [
      "an incomplete character",
      Buffer.from([...Buffer.from('{"k":"'), 0xf0, 0x9f, 0x98, ...Buffer.from('"}')]),
      "DISTER_ERR_BODY",
    ],
    [
      "a surrogate in UTF-8",
      Buffer.from([...Buffer.from('{"k":"'), 0xed, 0xa0, 0x80, ...Buffer.from('"}')]),
      "DISTER_ERR_BODY",
    ],
    [
      "an overlong slash in a key",
      Buffer.from([...Buffer.from('{"'), 0xc0, 0xaf, ...Buffer.from('":"v"}')]),
      "DISTER_ERR_BODY",
    ],
    ["UTF-16", Buffer.from('{"k":"v"}', "utf16le"), "DISTER_ERR_INVALID|DISTER_ERR_BODY"],
    ["a control character in JSON", '{"k":"\u0001"}', "DISTER_ERR_BODY"],
  ])("%s is rejected", async (_name, body, codes) => {
    const reply = await send("POST", "/kv", body);
    expect(codes.split("|")).toContain(jsonOf(reply).code);
    expectError(reply, 400, jsonOf(reply).code!);
    expect((await request(node, "GET", "/kv?k=k")).status).toBe(404);
  });

  it("invalid UTF-8 is also rejected in a chunked body", async () => {
    const body = Buffer.from([...Buffer.from('{"k":"'), 0xff, ...Buffer.from('"}')]);
    const head = ["POST /kv HTTP/1.1", ...HEAD, "Transfer-Encoding: chunked", "Connection: close", "", ""].join("\r\n");
    const chunked = Buffer.concat([
      Buffer.from(`${head}${body.length.toString(16)}\r\n`),
      body,
      Buffer.from("\r\n0\r\n\r\n"),
    ]);
    expectError(await exchange(node.url, chunked), 400, "DISTER_ERR_BODY", /not UTF-8$/);
  });

  it("a value can include NUL", async () => {
    expect((await request(node, "POST", "/kv", { nul: "a\u0000b" })).status).toBe(200);
    expect((await request(node, "GET", "/kv?k=nul")).body.data).toBe("a\u0000b");
  });

  it.each(["k=%00", "k=%ff", "k=%ed%a0%80", "k=%", "k=%zz", "prefix=%00", "prefix=%ff&after=%ff"])(
    "a read with %s returns a regular reply",
    async (query) => {
      const reply = await exchange(node.url, [
        `GET /kv?${query} HTTP/1.1`,
        "Host: localhost",
        "Connection: close",
        "",
        "",
      ]);
      expect([200, 400, 404]).toContain(reply.status);
      expect([0, 1]).toContain(jsonOf(reply).result);
    },
  );
});

describe("unknown calls (X3, X14)", () => {
  const raw = (line: string, ...headers: string[]): Promise<RawReply> =>
    exchange(node.url, [line, "Host: localhost", ...headers, "Connection: close", "", ""]);

  it.each([
    "GET /",
    "GET /nothing",
    "GET /kw/a",
    "OPTIONS *",
    "GET //kv",
    "GET /KV",
    "GET /__proto__",
    "GET /constructor",
  ])("%s returns 404", async (call) => {
    expectError(await raw(`${call} HTTP/1.1`), 404, "DISTER_ERR_ROUTE", /^unknown endpoint: [A-Z]+ /);
  });

  it.each([
    ["POST /health", "GET, HEAD"],
    ["DELETE /metrics/", "GET, HEAD"],
    ["POST /cluster/snapshot", "GET"],
    ["PATCH /kv", "GET, HEAD, POST, PUT, DELETE"],
    ["TRACE /kv", "GET, HEAD, POST, PUT, DELETE"],
    ["OPTIONS /kv", "GET, HEAD, POST, PUT, DELETE"],
    ["GET /service/mode", "POST"],
  ])("%s returns 405 with the allowed methods", async (call, allowed) => {
    const reply = await raw(`${call} HTTP/1.1`);
    expectError(
      reply,
      405,
      "DISTER_ERR_METHOD",
      new RegExp(`^invalid method: got [A-Z]+, expected ${allowed} for /.*$`),
    );
    expect(reply.headers["allow"]).toBe(allowed);
  });

  it("a path with an invalid escape returns a regular error", async () => {
    for (const path of ["/%", "/%zz", "/kv/%ff"]) {
      const reply = await raw(`GET ${path} HTTP/1.1`);
      expect([400, 404]).toContain(reply.status);
      expectError(reply, reply.status, jsonOf(reply).code!);
    }
  });

  it("HEAD returns the headers of GET without a body", async () => {
    await request(node, "POST", "/kv", { headed: "v" });
    const found = await raw("HEAD /kv?k=headed HTTP/1.1");
    expect([found.status, Number(found.headers["content-length"])]).toEqual([
      200,
      '{"result":1,"message":"ok","data":"v"}'.length,
    ]);
    const missing = await fetch(`${node.url}/kv?k=missing`, { method: "HEAD" });
    expect(missing.status).toBe(404);
  });

  it("a trailing slash in the path is ignored", async () => {
    expect((await raw("GET /health/ HTTP/1.1")).status).toBe(200);
  });

  it.each([...operationsByRoute().keys()].filter((route) => route.endsWith("*")))(
    "%s with an empty key is refused, and does not act on other keys",
    async (route) => {
      const [method, path] = route.slice(0, -1).split(" ") as [string, string];
      const body = { PUT: '{"other":"changed"}', DELETE: '["other"]' }[method] ?? "";
      await request(node, "POST", "/kv", { other: "kept" });
      expectError(await send(method, path, body), 400, "DISTER_ERR_INVALID");
      expect((await request(node, "GET", "/kv?k=other")).body.data).toBe("kept");
    },
  );

  it("a trailing slash is part of a key, so an empty last segment does not name the key above", async () => {
    await send("PUT", "/kv/app", "above");
    await send("PUT", "/kv/app/", "below");
    expect((await request(node, "GET", "/kv/app/")).body.data).toBe("below");
    await send("DELETE", "/kv/app/", "");
    expect((await request(node, "GET", "/kv/app")).body.data).toBe("above");
  });

  it("/kv/ is /kv where no key can be missing from the path", async () => {
    expect((await send("POST", "/kv/", '{"slash":"v"}')).status).toBe(200);
    expect(jsonOf(await raw("GET /kv/?k=slash HTTP/1.1"))).toMatchObject({ data: "v" });
  });

  it("duplicate and unknown parameters are rejected", async () => {
    for (const path of ["/kv?k=a&k=b", "/kv?key=a", "/service?nme=a", "/balance?name=a&name=b"]) {
      expectError(await raw(`GET ${path} HTTP/1.1`), 400, "DISTER_ERR_INVALID");
    }
  });
});

describe("ambiguous requests (X14)", () => {
  it.each<[string, string]>([
    [
      "both lengths",
      "POST /kv HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    ],
    [
      "two different lengths",
      "POST /kv HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nhello!",
    ],
    ["a negative length", "POST /kv HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\n"],
    ["an invalid length", "POST /kv HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0x5\r\n\r\nhello"],
    [
      "an invalid chunk length",
      "POST /kv HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
    ],
    ["a header without a colon", "GET /kv HTTP/1.1\r\nHost: localhost\r\nnonsense\r\n\r\n"],
    ["a space before the colon", "GET /kv HTTP/1.1\r\nHost : localhost\r\n\r\n"],
    ["a folded header", "GET /kv HTTP/1.1\r\nHost: localhost\r\nX-A: 1\r\n 2\r\n\r\n"],
    ["a bare line feed", "GET /kv HTTP/1.1\nHost: localhost\n\n"],
    ["an invalid method", "STEAL /kv HTTP/1.1\r\nHost: localhost\r\n\r\n"],
    ["an invalid version", "GET /kv HTTP/9.9\r\nHost: localhost\r\n\r\n"],
    ["a TLS hello", "\u0016\u0003\u0001\u0002\u0000\u0001"],
  ])("%s: the request is rejected and the connection closes", async (_name, text) => {
    const reply = await exchange(node.url, Buffer.from(text, "latin1"));
    expectError(
      reply,
      400,
      "DISTER_ERR_INVALID",
      /^invalid request: got malformed HTTP, expected an HTTP\/1\.1 request$/,
    );
    expect(reply.headers["connection"]).toBe("close");
  });

  it("two requests on one connection are handled in order, also if the first is rejected", async () => {
    const body = '{"first":5}';
    const replies = await exchangeAll(node.url, [
      "POST /kv HTTP/1.1",
      ...HEAD,
      `Content-Length: ${body.length}`,
      "",
      `${body}GET /health/live HTTP/1.1`,
      "Host: localhost",
      "Connection: close",
      "",
      "",
    ]);
    expect(replies.map(({ status }) => status)).toEqual([400, 200]);
  });

  it("Expect: 100-continue is supported", async () => {
    const body = '{"expected":"1"}';
    const replies = await exchangeAll(node.url, [
      "POST /kv HTTP/1.1",
      ...HEAD,
      "Expect: 100-continue",
      `Content-Length: ${body.length}`,
      "Connection: close",
      "",
      body,
    ]);
    expect(replies.map(({ status }) => status)).toEqual([100, 200]);
  });

  it("HTTP/1.0 is supported", async () => {
    expect((await exchange(node.url, ["GET /health/live HTTP/1.0", "Host: localhost", "", ""])).status).toBe(200);
  });
});

describe("a client that disconnects", () => {
  it("during a body has no effect, and is no error of the node", async () => {
    const counted = vi.spyOn(node.node.metrics, "request");
    const { callBytes } = node.node.accounts.budgets;
    for (let client = 0; client < 20; client++) {
      await until(() => callBytes.used === 0);
      const socket = connect(Number(new URL(node.url).port), "127.0.0.1");
      socket.write(
        ["POST /kv HTTP/1.1", ...HEAD, "Expect: 100-continue", "Content-Length: 100", "", '{"left":"'].join("\r\n"),
      );
      await once(socket, "data");
      // A busy node would drop the request before its turn, without counting it.
      await until(() => callBytes.used > 0);
      if (client % 2 === 0) socket.destroy();
      else socket.resetAndDestroy();
    }
    await until(() => counted.mock.calls.filter(([, status]) => status === 499).length === 20);
    expect((await request(node, "GET", "/kv?k=left")).status).toBe(404);
  });

  it("only on its own side gets its reply", async () => {
    const socket = connect(Number(new URL(node.url).port), "127.0.0.1");
    socket.end(["POST /kv HTTP/1.1", ...HEAD, "Content-Length: 9", "", '{"a":"1"}'].join("\r\n"));
    expect(await text(socket)).toMatch(/^HTTP\/1.1 200 /);
  });
});

describe("values at the limits of a command", () => {
  it.each(["l:9999999999999999", `${"l".repeat(1_100)}:1`, "free:0", "%00:1"])(
    "the fence %# is invalid",
    async (fence) => {
      for (const [method, path, body] of [
        ["POST", "/kv", '{"fenced":"1"}'],
        ["DELETE", "/kv", '["still"]'],
        ["PUT", "/kv/fenced", "1"],
        ["DELETE", "/kv/still", "{}"],
      ] as const) {
        expectError(await send(method, `${path}?fence=${fence}`, body), 400, "DISTER_ERR_INVALID", /^invalid fence: /);
      }
    },
  );

  it.each(["é".repeat(600), "\ud800"])("a prefix that no key can have is invalid", async (prefix) => {
    const body = JSON.stringify({ then: [{ op: "deletePrefix", prefix }] });
    expectError(await send("POST", "/txn", body), 400, "DISTER_ERR_INVALID", /^invalid then.0.prefix: /);
  });

  it.each([
    [LIMITS.valueBytesMax, [200, 200, 200]],
    [LIMITS.valueBytesMax + 1, [413, 400, 400]],
  ])("a value of %i real bytes gets %j", async (bytes, statuses) => {
    const value = Buffer.alloc(bytes, 0xff);
    const put = { op: "put", key: "b", value: value.toString("base64"), encoding: "base64" };
    const replies = [
      await send("PUT", "/kv/b", value),
      await send("POST", "/kv?encoding=base64", JSON.stringify({ b: put.value })),
      await send(
        "POST",
        "/txn",
        JSON.stringify({ compare: [{ key: "b", value: put.value, encoding: "base64" }], then: [put] }),
      ),
    ];
    expect(replies.map(({ status }) => status)).toEqual(statuses);
    expect((await (await fetch(`${node.url}/kv/b?raw=1`)).arrayBuffer()).byteLength).toBe(LIMITS.valueBytesMax);
  });
});

it("a path with invalid escapes is invalid, not unknown", async () => {
  expectError(await send("GET", "/kv/%ff", ""), 400, "DISTER_ERR_INVALID", /^invalid path: /);
});

it.each(["/kv?k=a&index=CURRENT&wait=600000", "/watch?k=a"])("%s ends with a caller that sent a body", async (path) => {
  // The request for the metrics counts itself.
  const open = async () =>
    Number(/^dister_requests_open (\d+)/m.exec(await (await fetch(`${node.url}/metrics`)).text())![1]) - 1;
  const { socket } = new RawConnection(node.url);
  const target = path.replace("CURRENT", String(node.state.appliedLogId()));
  socket.write([`GET ${target} HTTP/1.1`, ...HEAD, "Content-Length: 300000", "", "x".repeat(300_000)].join("\r\n"));
  await until(async () => (await open()) === 1);
  socket.end();
  await until(async () => (await open()) === 0);
  socket.destroy();
});
