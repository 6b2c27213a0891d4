import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { operationNamed } from "@dister/types/internal/api";
import { describe, expect, it, vi } from "vitest";
import { ALL_CALLS } from "./all-calls.ts";
import { expectError, HEAD, node, send, useAttackedNode } from "./attacked-node.ts";
import { request } from "./memory-cluster.ts";
import { errorOf } from "./raw-error.ts";
import { exchange, exchangeAll, jsonOf, RawConnection, type RawReply } from "./raw-http.ts";

useAttackedNode();

const ODD_ESCAPES = ["%00", "%ff", "%ed%a0%80", "%", "%zz"];

/** For each API, the path that writes keys, the start of a path that reads a key, and the path that lists keys. */
const KEY_PATHS = [
  ["/api/v1/batch/set-keys", "/api/v1/keys/", "/api/v1/keys"],
  ["/kv", "/kv?k=", "/kv"],
];

describe.each(KEY_PATHS)("the size of a request to %s (X3)", (keys, read) => {
  const allowed = LIMITS.httpBodyBytesMax;

  it("a body with a length above the limit is rejected before it is read, and the connection closes", async () => {
    const head = [`POST ${keys} HTTP/1.1`, ...HEAD, `Content-Length: ${allowed + 1}`, "", '{"k":'];
    const reply = await exchange(node.url, head);
    expectError(reply, 413, "DISTER_ERR_TOO_LARGE", /^body too large: 4194305 bytes, expected at most 4194304$/);
    expect(reply.headers["connection"]).toBe("close");
  });

  it("a chunked body is rejected when it exceeds the limit", async () => {
    const chunk = Buffer.from(`10000\r\n${"x".repeat(0x10000)}\r\n`);
    const head = [`POST ${keys} HTTP/1.1`, ...HEAD, "Transfer-Encoding: chunked", "", ""].join("\r\n");
    const reply = await exchange(
      node.url,
      Buffer.concat([Buffer.from(head), ...Array.from({ length: 70 }, () => chunk)]),
    );
    expectError(reply, 413, "DISTER_ERR_TOO_LARGE", /^body too large: /);
  });

  it("a body with the maximum size is validated", async () => {
    const body = `{"k":"${"v".repeat(allowed - 8)}"}`;
    expect(body.length).toBe(allowed);
    expectError(await send("POST", keys, body), 400, "DISTER_ERR_INVALID", /^invalid value of k: /);
  });

  it("a write with maximum values succeeds", async () => {
    const value = "v".repeat(LIMITS.valueBytesMax);
    expect((await request(node, "POST", keys, { a: value, b: value, c: value })).status).toBe(200);
    expect((await request(node, "POST", "/api/v1/batch/delete-keys", ["a", "b", "c"])).status).toBe(200);
  });

  it.each([
    ["a header", [`GET ${read}a HTTP/1.1`, "Host: localhost", `X-Large: ${"x".repeat(20_000)}`, "", ""]],
    ["a URL", [`GET ${read}${"x".repeat(20_000)} HTTP/1.1`, "Host: localhost", "", ""]],
  ])("%s of 20,000 characters is rejected", async (_name, lines) => {
    expectError(await exchange(node.url, lines), 431, "DISTER_ERR_INVALID");
  });

  it("a read with a key of 8,000 characters returns 404", async () => {
    expect((await request(node, "GET", `${read}${"x".repeat(8_000)}`)).status).toBe(404);
  });
});

describe("the shape of a body (X3)", () => {
  const brackets = "[".repeat(100_000) + "]".repeat(100_000);
  const braces = `${'{"a":'.repeat(100_000)}1${"}".repeat(100_000)}`;
  const calls = ALL_CALLS.filter(({ jsonBytesMax }) => jsonBytesMax > 0);

  it.each(calls)("$route rejects every invalid body", async ({ method, path, operation, jsonBytesMax }) => {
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
    const isOptional = operationNamed(operation).body?.schema.safeParse(undefined).success;
    for (const body of [...nested, ...plain, ...broken]) {
      if ((body === "" && isOptional) || (body === "[5]" && operation === "lease.renewMany")) continue;
      const reply = await send(method, path, body);
      const { code, detail } = errorOf(reply);
      const isLarge = body.length > jsonBytesMax;
      expectError(reply, isLarge ? 413 : 400, code);
      expect(["DISTER_ERR_INVALID", "DISTER_ERR_BODY", "DISTER_ERR_TOO_LARGE"], detail).toContain(code);
    }
  });

  it.each(calls)("$route rejects a list of a million numbers", async ({ method, path, jsonBytesMax }) => {
    const reply = await send(method, path, `[${"1,".repeat(1_000_000)}1]`);
    if (jsonBytesMax === LIMITS.httpBodyBytesMax) expectError(reply, 400, "DISTER_ERR_BODY", /more than \d+ values/);
    else expectError(reply, 413, "DISTER_ERR_TOO_LARGE");
  });

  it.each(ALL_CALLS.filter(({ route }) => route.startsWith("DELETE /api/v1/")))(
    "$route rejects any body",
    async ({ path }) => {
      expectError(await send("DELETE", path, '{"dryRun":true}'), 400, "DISTER_ERR_BODY", /DELETE takes none/);
    },
  );

  it.each([
    ["/api/v1/batch/set-services?replace=true", "instances"],
    ["/api/v1/batch/set-services", "instances"],
    ["/service", "node"],
  ])("%s rejects too many invalid instances without validating all of them", async (path, field) => {
    const many = Array.from({ length: 2 }, (_, i) => ({
      name: `s${i}`,
      [field]: Array.from({ length: 9_999 }, () => 1),
    }));
    expectError(await send("POST", path, JSON.stringify(many)), 400, "DISTER_ERR_INVALID", /10000 instances in all/);
  });

  it.each(KEY_PATHS)("%s rejects a value that is not a string with the name of its key", async (keys) => {
    for (const value of ["1", "true", "null", "[]", "{}", "1e400"]) {
      expectError(await send("POST", keys, `{"k":${value}}`), 400, "DISTER_ERR_INVALID", /^invalid value of k: got /);
    }
  });

  it.each(KEY_PATHS)("a duplicate key has its last value at %s", async (keys) => {
    await request(node, "DELETE", "/api/v1/keys/twice");
    expect((await send("POST", keys, '{"twice":"1","twice":"2"}')).status).toBe(200);
    expect((await request(node, "GET", "/api/v1/values/twice")).body).toBe("2");
  });
});

describe.each(KEY_PATHS)("invalid and special text at %s (X3)", (keys, read, list) => {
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
    const reply = await send("POST", keys, body);
    expect(codes.split("|")).toContain(jsonOf(reply).code);
    expectError(reply, 400, jsonOf(reply).code!);
    expect((await request(node, "GET", "/api/v1/values/k")).status).toBe(404);
  });

  it("invalid UTF-8 is also rejected in a chunked body", async () => {
    const body = Buffer.from([...Buffer.from('{"k":"'), 0xff, ...Buffer.from('"}')]);
    const head = [`POST ${keys} HTTP/1.1`, ...HEAD, "Transfer-Encoding: chunked", "Connection: close", "", ""].join(
      "\r\n",
    );
    const chunked = Buffer.concat([
      Buffer.from(`${head}${body.length.toString(16)}\r\n`),
      body,
      Buffer.from("\r\n0\r\n\r\n"),
    ]);
    expectError(await exchange(node.url, chunked), 400, "DISTER_ERR_BODY", /not UTF-8$/);
  });

  it("a value can include NUL", async () => {
    expect((await request(node, "POST", keys, { nul: "a\u0000b" })).status).toBe(200);
    expect((await request(node, "GET", "/api/v1/values/nul")).body).toBe("a\u0000b");
  });

  it.each([...ODD_ESCAPES.map((key) => read + key), `${list}?prefix=%00`, `${list}?prefix=%ff&after=%ff`])(
    "GET %s returns a regular reply",
    async (path) => {
      const reply = await send("GET", path, "");
      expect([200, 400, 404]).toContain(reply.status);
      if (reply.status === 200) expect(jsonOf(reply)).toEqual({ items: [], next: null });
      else expectError(reply, reply.status, errorOf(reply).code);
    },
  );
});

describe.each(ALL_CALLS)("$route (X3)", ({ method, route, path }) => {
  it("rejects an unknown parameter", async () => {
    for (const name of ["cas", "__proto__", "%ff"])
      expectError(await send(method, `${path}?${name}=1`, ""), 400, "DISTER_ERR_INVALID");
  });

  if (route.includes("{"))
    it("does not fail on an invalid name", async () => {
      for (const name of [...ODD_ESCAPES, "x".repeat(4_000)]) {
        const reply = await send(method, route.split(" ")[1]!.replaceAll(/\{\w+\}/g, name), "");
        expect([200, 400, 404], reply.body).toContain(reply.status);
      }
    });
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
    "GET /kv/a",
    "GET /health",
    "GET /api/v1",
    "GET /api/v2/keys",
    "GET /api/v1/KEYS",
    "GET /api/v1//keys",
    "GET /api/v1/__proto__",
    "GET /__proto__",
    "GET /constructor",
  ])("%s returns 404", async (call) => {
    expectError(await raw(`${call} HTTP/1.1`), 404, "DISTER_ERR_ROUTE", /^unknown endpoint: [A-Z]+ /);
  });

  it.each([
    ["POST /health/ready", "GET, HEAD"],
    ["DELETE /metrics", "GET, HEAD"],
    ["POST /api/v1/cluster/snapshot", "GET"],
    ["PATCH /api/v1/keys/a", "GET, HEAD, PUT, DELETE"],
    ["TRACE /api/v1/keys", "GET, HEAD"],
    ["OPTIONS /api/v1/keys", "GET, HEAD"],
    ["POST /balance", "GET, HEAD"],
    ["PATCH /kv", "GET, HEAD, POST, PUT, DELETE"],
    ["TRACE /kv", "GET, HEAD, POST, PUT, DELETE"],
    ["OPTIONS /kv", "GET, HEAD, POST, PUT, DELETE"],
    ["GET /api/v1/services/a/instances/b/mode", "PUT"],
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

  it.each([
    ["POST /api/v1/keys", "PUT /api/v1/keys/{key}. To write several, use POST /api/v1/batch/set-keys"],
    ["POST /api/v1/services", "PUT /api/v1/services/{name}. To write several, use POST /api/v1/batch/set-services"],
    ["POST /api/v1/members", "POST /api/v1/batch/add-members"],
    ["PUT /api/v1/locks/a/b", "POST /api/v1/locks/{name}"],
  ])("%s returns 405, and names the right call", async (call, advice) => {
    const [method, path] = call.split(" ") as [string, string];
    const reply = await send(method, path, '{"key":"color","value":"blue"}');
    expectError(reply, 405, "DISTER_ERR_METHOD");
    expect(reply.body).toContain(advice);
  });

  it("a path with an invalid escape returns a regular error", async () => {
    for (const path of ["/%", "/%zz", "/api/v1/values/%ff"]) {
      const reply = await raw(`GET ${path} HTTP/1.1`);
      expect([400, 404]).toContain(reply.status);
      expectError(reply, reply.status, jsonOf(reply).code!);
    }
  });

  it.each([
    ["/api/v1/values/", "v"],
    ["/kv?k=", '{"result":1,"message":"ok","data":"v"}'],
  ])("HEAD %s returns the headers of GET without a body", async (read, body) => {
    await request(node, "POST", "/api/v1/batch/set-keys", { headed: "v" });
    const found = await raw(`HEAD ${read}headed HTTP/1.1`);
    expect([found.status, Number(found.headers["content-length"])]).toEqual([200, body.length]);
    const missing = await fetch(`${node.url}${read}missing`, { method: "HEAD" });
    expect(missing.status).toBe(404);
  });

  it("a trailing slash in the path is ignored only by routes of 2018", async () => {
    for (const path of ["/service/", "/node/"]) expect((await raw(`GET ${path} HTTP/1.1`)).status).toBe(200);
    expectError(await raw("GET /health/ready/ HTTP/1.1"), 404, "DISTER_ERR_ROUTE");
  });

  it.each(ALL_CALLS.map(({ route }) => route).filter((route) => route.endsWith("}")))(
    "%s with an empty name is refused, and does not act on other keys",
    async (route) => {
      const [method, path] = route
        .replace(/\{\w+\}$/, "")
        .replace("{name}", "other")
        .split(" ") as [string, string];
      const body = { PUT: '{"other":"changed"}', DELETE: '["other"]' }[method] ?? "";
      await request(node, "POST", "/api/v1/batch/set-keys", { other: "kept" });
      expectError(await send(method, path, body), 400, "DISTER_ERR_INVALID");
      expect((await request(node, "GET", "/api/v1/values/other")).body).toBe("kept");
    },
  );

  it("a trailing slash is part of a key, so an empty last segment does not name the key above", async () => {
    await send("PUT", "/api/v1/keys/app", "above");
    await send("PUT", "/api/v1/keys/app/", "below");
    expect((await request(node, "GET", "/api/v1/values/app/")).body).toBe("below");
    await send("DELETE", "/api/v1/keys/app/", "");
    expect((await request(node, "GET", "/api/v1/values/app")).body).toBe("above");
  });

  it("/kv/ is no route, because a key can be missing from its end", async () => {
    expectError(await send("PUT", "/kv/", '{"still":"changed"}'), 404, "DISTER_ERR_ROUTE");
    expectError(await send("DELETE", "/kv/", '["still"]'), 404, "DISTER_ERR_ROUTE");
    expectError(await send("GET", "/kv/", ""), 404, "DISTER_ERR_ROUTE");
  });

  it("duplicate and unknown parameters are rejected", async () => {
    for (const path of [
      "/api/v1/keys/-?key=a&key=b",
      "/api/v1/keys/a?key=b",
      "/api/v1/keys?k=a",
      "/api/v1/services?nme=a",
      "/api/v1/services/-/balance?name=a&name=b",
      "/kv?k=a&k=b",
      "/kv?key=a",
      "/service?nme=a",
      "/balance?name=a&name=b",
    ]) {
      expectError(await raw(`GET ${path} HTTP/1.1`), 400, "DISTER_ERR_INVALID");
    }
  });
});

describe("ambiguous requests (X14)", () => {
  it.each<[string, string]>([
    [
      "both lengths",
      "POST /api/v1/batch/set-keys HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    ],
    [
      "two different lengths",
      "POST /api/v1/batch/set-keys HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nhello!",
    ],
    ["a negative length", "POST /api/v1/batch/set-keys HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\n"],
    [
      "an invalid length",
      "POST /api/v1/batch/set-keys HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0x5\r\n\r\nhello",
    ],
    [
      "an invalid chunk length",
      "POST /api/v1/batch/set-keys HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
    ],
    ["a header without a colon", "GET /api/v1/keys HTTP/1.1\r\nHost: localhost\r\nnonsense\r\n\r\n"],
    ["a space before the colon", "GET /api/v1/keys HTTP/1.1\r\nHost : localhost\r\n\r\n"],
    ["a folded header", "GET /api/v1/keys HTTP/1.1\r\nHost: localhost\r\nX-A: 1\r\n 2\r\n\r\n"],
    ["a bare line feed", "GET /api/v1/keys HTTP/1.1\nHost: localhost\n\n"],
    ["an invalid method", "STEAL /api/v1/keys HTTP/1.1\r\nHost: localhost\r\n\r\n"],
    ["an invalid version", "GET /api/v1/keys HTTP/9.9\r\nHost: localhost\r\n\r\n"],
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
      "POST /api/v1/batch/set-keys HTTP/1.1",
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
      "POST /api/v1/batch/set-keys HTTP/1.1",
      ...HEAD,
      "Expect: 100-continue",
      `Content-Length: ${body.length}`,
      "Connection: close",
      "",
      body,
    ]);
    expect(replies.map(({ status }) => status)).toEqual([100, 200]);
  });

  it("HTTP/1.0 is supported, also without a host, as load balancers send it", async () => {
    expect((await exchange(node.url, ["GET /health/live HTTP/1.0", "", ""])).status).toBe(200);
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
        [
          "POST /api/v1/batch/set-keys HTTP/1.1",
          ...HEAD,
          "Expect: 100-continue",
          "Content-Length: 100",
          "",
          '{"left":"',
        ].join("\r\n"),
      );
      await once(socket, "data");
      // A busy node would drop the request before its turn, without counting it.
      await until(() => callBytes.used > 0);
      if (client % 2 === 0) socket.destroy();
      else socket.resetAndDestroy();
    }
    await until(() => counted.mock.calls.filter(([{ status }]) => status === 499).length === 20);
    expect((await request(node, "GET", "/api/v1/values/left")).status).toBe(404);
  });

  it("only on its own side gets its reply", async () => {
    const socket = connect(Number(new URL(node.url).port), "127.0.0.1");
    socket.end(["POST /api/v1/batch/set-keys HTTP/1.1", ...HEAD, "Content-Length: 9", "", '{"a":"1"}'].join("\r\n"));
    expect(await text(socket)).toMatch(/^HTTP\/1.1 200 /);
  });
});

it("a path with invalid escapes is invalid, not unknown", async () => {
  expectError(await send("GET", "/api/v1/values/%ff", ""), 400, "DISTER_ERR_INVALID", /^invalid path: /);
});

it.each(["/api/v1/values/a?from=CURRENT&waitMs=600000", "/api/v1/watch?key=a"])(
  "%s ends with a caller that sent a body",
  async (path) => {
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
  },
);
