import type { Socket } from "node:net";
import { createSecureContext, TLSSocket } from "node:tls";
import { until } from "@dister/testing/internal";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { HealthImplementation } from "grpc-health-check";
import { describe, expect, onTestFinished, test } from "vitest";
import { grpcProbe, type ProbeResult } from "../src/index.ts";
import { type ProbedType, type ProbeSettings, probeFor } from "../src/internal.ts";
import { CERTIFICATE, CERTIFICATE_KEY } from "./certificate.ts";
import { definedCheck } from "./defined-check.ts";
import { listen } from "./servers.ts";

const host = "127.0.0.1";
const secureContext = createSecureContext({ ca: CERTIFICATE });
const LOGIN = { user: "us3r", pass: "p4ssw0rd" };
const NOT_TRUSTED = "DEPTH_ZERO_SELF_SIGNED_CERT";

function probe(type: ProbedType, fields: object, settings: ProbeSettings = { secureContext }): Promise<ProbeResult> {
  const node = { host, timeoutMs: 20_000, tls: true, ...LOGIN, ...fields };
  return probeFor(type, definedCheck(type, node), settings)();
}

/** The first packet of a MySQL server that supports TLS. */
const MYSQL_GREETING = Buffer.concat([
  Buffer.from([0x49, 0, 0, 0, 0x0a]),
  Buffer.from("8.0.0\0"),
  Buffer.from([1, 0, 0, 0]),
  Buffer.from("12345678\0"),
  Buffer.from([0xff, 0xff, 0x21, 2, 0, 0xff, 0xff, 21]),
  Buffer.alloc(10),
  Buffer.from("123456789012\0"),
  Buffer.from("mysql_native_password\0"),
]);

/** Requests another login method, in a packet with a wrong sequence number. */
const SWITCH = Buffer.from("\x2c\0\0\x63\xfemysql_native_password\x0012345678123456789012\0", "latin1");

/** An authentication message of a PostgreSQL server. */
function saslMessage(kind: number, text: string): Buffer {
  const head = Buffer.alloc(9, "R");
  head.writeUInt32BE(8 + text.length, 1);
  head.writeUInt32BE(kind, 5);
  return Buffer.concat([head, Buffer.from(text)]);
}
const CHALLENGE = saslMessage(11, "r=nonce,s=c2FsdA==,i=1");

/** How each protocol starts TLS: the first data of the target, and its reply to the TLS request. */
const START: Partial<Record<ProbedType, (socket: Socket, go: () => void) => void>> = {
  mysql: (socket, go) => {
    socket.write(MYSQL_GREETING);
    socket.once("data", (chunk: Buffer) => {
      // TLS data can follow in the same chunk, after the 36 bytes of the TLS request.
      socket.pause();
      socket.unshift(chunk.subarray(36));
      go();
    });
  },
  pgsql: (socket, go) => socket.once("data", () => socket.write("S", go)),
};

/** A target that starts TLS as its protocol requires and calls `answer` for all data after that. */
async function target(type: ProbedType, answer: (socket: Socket) => void) {
  let decrypted = "";
  const server = await listen((socket) => {
    const go = (): void => {
      socket.removeAllListeners("data");
      const encrypted = new TLSSocket(socket, { isServer: true, cert: CERTIFICATE, key: CERTIFICATE_KEY });
      encrypted.on("error", () => {});
      encrypted.on("data", (chunk: Buffer) => {
        decrypted += chunk.toString("latin1");
        answer(encrypted);
      });
    };
    const start = START[type];
    if (start === undefined) go();
    else start(socket, go);
  });
  return { ...server, decrypted: () => decrypted };
}

test("a redis check uses TLS and verifies the name in the certificate", async () => {
  const server = await target("redis", (socket) => socket.write("+OK\r\n+PONG\r\n"));
  const { port } = server;
  expect(await probe("redis", { port })).toMatchObject({ ok: true, output: "PONG" });
  expect(await probe("redis", { port, tls: "localhost" })).toMatchObject({ ok: true });
  const output = "ERR_TLS_CERT_ALTNAME_INVALID";
  expect(await probe("redis", { port, tls: "other.example" })).toMatchObject({ ok: false, output });
});

test("a tcp check with TLS succeeds if the certificate is valid", async () => {
  const { port } = await target("tcp", () => {});
  expect(await probe("tcp", { port })).toMatchObject({ ok: true, output: "connected" });
  expect(await probe("tcp", { port }, {})).toMatchObject({ ok: false, output: NOT_TRUSTED });
});

test("an http check accepts an unknown certificate only with verify off", async () => {
  const { port } = await target("http", (socket) => socket.end("HTTP/1.1 200 OK\r\n\r\n"));
  const check = { url: `https://${host}:${port}/`, tls: false, user: undefined };
  expect(await probe("http", check, {})).toMatchObject({ ok: false, output: NOT_TRUSTED });
  expect(await probe("http", { ...check, verify: false }, {})).toMatchObject({ ok: true });
});

test("a grpc check with TLS succeeds with a server of the grpc-js package", async () => {
  const server = new Server();
  new HealthImplementation({ "": "SERVING" }).addToServer(server);
  const pair = { cert_chain: Buffer.from(CERTIFICATE), private_key: Buffer.from(CERTIFICATE_KEY) };
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync(`${host}:0`, ServerCredentials.createSsl(null, [pair]), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  onTestFinished(() => server.forceShutdown());
  const options = { host, port, timeoutMs: 20_000, tls: true };
  expect(await grpcProbe({ ...options, secureContext })).toMatchObject({ ok: true, output: "SERVING" });
  expect(await grpcProbe(options)).toMatchObject({ ok: false, output: NOT_TRUSTED });
});

describe.each(["redis", "grpc", "mysql", "pgsql"] as const)("a %s check with TLS", (type) => {
  test("no password is sent to a target without a trusted certificate", async () => {
    const server = await target(type, () => {});
    expect(await probe(type, { port: server.port }, {})).toMatchObject({ ok: false, output: NOT_TRUSTED });
    expect(server.received() + server.decrypted()).not.toContain(LOGIN.pass);
  });

  test("the check fails if the certificate is for another name", async () => {
    const server = await target(type, () => {});
    const output = "ERR_TLS_CERT_ALTNAME_INVALID";
    expect(await probe(type, { port: server.port, tls: "other.example" })).toMatchObject({ ok: false, output });
  });

  test("verify off accepts a certificate that is neither trusted nor for this name", async () => {
    const server = await target(type, (socket) => socket.end());
    await probe(type, { port: server.port, tls: "other.invalid", verify: false }, {});
    expect(server.decrypted()).not.toBe("");
  });

  test("the login is sent only over TLS", async () => {
    const server = await target(type, (socket) => socket.end());
    await probe(type, { port: server.port });
    expect(server.received()).not.toMatch(/us3r|p4ssw0rd/);
    expect(server.decrypted()).not.toBe("");
  });

  test.each([
    ["zeros", Buffer.alloc(30_000)],
    // The drivers throw at these inside a socket event.
    ["MySQL packets out of order", Buffer.concat(Array.from({ length: 20 }, () => SWITCH))],
    ["two PostgreSQL challenges", Buffer.concat([saslMessage(10, "SCRAM-SHA-256\0\0"), CHALLENGE, CHALLENGE])],
    ["errors of PostgreSQL", Buffer.from("N\0\0\0\x0cMs3rver\0\0".repeat(3_000))],
    ["text", Buffer.from("s3rver\r\n".repeat(100))],
  ])("the check fails without an uncaught error if the target sends %s", async (_what, bytes) => {
    const server = await target(type, (socket) => socket.end(bytes));
    const { ok, output } = await probe(type, { port: server.port, timeoutMs: 1_000 });
    expect(ok).toBe(false);
    expect(output).not.toMatch(/s3rver|us3r|p4ssw0rd/);
    await until(() => server.sockets.every((socket) => socket.closed));
  });
});
