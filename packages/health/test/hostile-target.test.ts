import type { Socket } from "node:net";
import { SeededRng } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { describe, expect, test, vi } from "vitest";
import type { ProbeResult } from "../src/index.ts";
import { OUTPUT_CHARS_MAX, type ProbedType, probeFor, TARGET_BYTES_MAX } from "../src/internal.ts";
import { definedCheck } from "./defined-check.ts";
import { listen, type TestServer } from "./servers.ts";

const PASS = "p4ssw0rd";
const SECRETS = /p4ssw0rd|us3r|s3rver|127\.0\.0\.1/;

function probe(type: ProbedType, { port, url }: TestServer, timeoutMs: number): Promise<ProbeResult> {
  const fields = { host: "127.0.0.1", port, url, pass: PASS, ...(type !== "http" && { user: "us3r" }), timeoutMs };
  return probeFor(type, definedCheck(type, fields))();
}

/** Repeats `words` without an end. Each write has many of them, because filling a socket with short writes takes a second. */
function endless(words: Buffer | string): (socket: Socket) => void {
  const block = Buffer.alloc(words.length * Math.ceil(16_384 / words.length), words);
  return (socket) => {
    const more = (): void => {
      while (!socket.destroyed && socket.write(block));
    };
    socket.on("drain", more);
    more();
  };
}

const types: ProbedType[] = ["http", "redis", "grpc", "mysql", "pgsql"];

/** The first packet of a MySQL server that requests the password in clear text. */
const CLEAR_PASSWORD = Buffer.concat([
  Buffer.from([0x48, 0, 0, 0, 0x0a]),
  Buffer.from("8.0.0\0"),
  Buffer.from([1, 0, 0, 0]),
  Buffer.from("12345678\0"),
  Buffer.from([0xff, 0xff, 0x21, 2, 0, 0xff, 0xff, 21]),
  Buffer.alloc(10),
  Buffer.from("123456789012\0"),
  Buffer.from("mysql_clear_password\0"),
]);

describe.each(types)("a %s check of a hostile target", (type) => {
  test.each([
    ["sends nothing", () => {}],
    ["closes immediately", (socket: Socket) => socket.end()],
    ["resets the connection", (socket: Socket) => socket.resetAndDestroy()],
    ["sends its own data", (socket: Socket) => socket.end("s3rver s3cret\r\n\r\n")],
    ["sends text without an end", endless("x".repeat(16_384))],
    ["sends lines without an end", endless("-s3rver\r\n+OK\r\n")],
    ["sends zeros without an end", endless(Buffer.alloc(16_384))],
    ["sends errors of PostgreSQL without an end", endless(Buffer.from("N\0\0\0\x0cMs3rver\0\0"))],
  ])("a target that %s fails in time, and its data is not repeated", async (_what, serve) => {
    const server = await listen(serve);
    const { ok, output } = await probe(type, server, 200);
    expect(ok).toBe(false);
    expect(output).not.toMatch(SECRETS);
    expect(output.length).toBeLessThanOrEqual(OUTPUT_CHARS_MAX);
    await until(() => server.sockets.every((socket) => socket.closed));
  });

  test("a target that sends random bytes fails without an uncaught error", async () => {
    const rng = new SeededRng(7);
    for (let n = 0; n < 24; n++) {
      const bytes = Buffer.from(rng.bytes(1 + Math.floor(rng.next() * 400)));
      // Valid starts that reach more code of the drivers: a MySQL packet, a PostgreSQL login request, an HTTP response.
      const begin = [
        Buffer.alloc(0),
        CLEAR_PASSWORD,
        Buffer.from("R\0\0\0\x08\0\0\0\0"),
        Buffer.from("HTTP/1.1 200 OK\r\n"),
      ][n % 4]!;
      const server = await listen((socket) => socket.end(Buffer.concat([begin, bytes])));
      const { ok, output } = await probe(type, server, 5_000);
      expect([ok, SECRETS.test(output)]).toEqual([type === "http" && ok, false]);
      await until(() => server.sockets.every((socket) => socket.closed));
    }
  });
});

describe("X9 control characters", () => {
  test.each([
    ["redis", "pass"],
    ["redis", "user"],
    ["mysql", "user"],
    ["pgsql", "user"],
    ["pgsql", "database"],
    ["grpc", "service"],
  ] as const)("a stored definition with control characters is not sent to a %s target: %s", async (type, field) => {
    const server = await listen((socket) => socket.once("data", () => socket.end()));
    const fields = { host: "127.0.0.1", port: server.port, user: "us3r", pass: PASS };
    const node = definedCheck(type, fields);
    const output = `control characters in ${field}`;
    expect(await probeFor(type, { ...node, [field]: "a\r\nFLUSHALL\r\n" })()).toMatchObject({ ok: false, output });
    expect(server.sockets).toEqual([]);
  });
});

describe("X11 passwords", () => {
  test("a password is not sent to a MySQL server that requests it in clear text", async () => {
    const clear = Buffer.concat([Buffer.from([22, 0, 0, 2, 0xfe]), Buffer.from("mysql_clear_password\0")]);
    const server = await listen((socket) => {
      socket.write(CLEAR_PASSWORD);
      socket.once("data", () => socket.end(clear));
    });
    const { ok, output } = await probe("mysql", server, 60_000);
    expect(ok).toBe(false);
    expect(output).not.toMatch(SECRETS);
    await until(() => server.sockets.every((socket) => socket.closed));
    expect(server.received()).toContain("us3r");
    expect(server.received()).not.toContain(PASS);
  });

  test("a missing password is not replaced by one from the environment of the checking node", async () => {
    const variables = {
      PGPASSWORD: "m4chine",
      PGUSER: "m4chine",
      PGOPTIONS: "-c m4chine=1",
      PGREPLICATION: "m4chine",
      PGCLIENT_ENCODING: "m4chine",
      // With this variable alone, the driver would refuse to start.
      PGSSLNEGOTIATION: "direct",
    };
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    try {
      // A request for the password in clear text.
      const server = await listen((socket) =>
        socket.once("data", () => socket.end(Buffer.from("R\0\0\0\x08\0\0\0\x03"))),
      );
      const node = { host: "127.0.0.1", port: server.port, user: "us3r", timeoutMs: 60_000 };
      await probeFor("pgsql", definedCheck("pgsql", node))();
      await until(() => server.sockets.every((socket) => socket.closed));
      expect(server.received()).toContain("us3r");
      expect(server.received()).not.toContain("m4chine");
    } finally {
      vi.unstubAllEnvs();
    }
  });
});

test("a check fails if a target sends more than the byte limit", async () => {
  const server = await listen(endless(Buffer.from("N\0\0\0\x0cMs3rver\0\0".repeat(500))));
  const { output } = await probe("pgsql", server, 20_000);
  expect(output).toBe(`more than ${TARGET_BYTES_MAX} bytes`);
});
