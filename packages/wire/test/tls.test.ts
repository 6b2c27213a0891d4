import { connect as connectTcp, createServer } from "node:net";
import {
  type ConnectionOptions,
  connect as connectTls,
  createSecureContext,
  createServer as createTlsServer,
  type TLSSocket,
} from "node:tls";
import { ManualClock } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { type PeerTls, type TcpPeers, TlsCredentials, type TlsPem } from "@dister/wire";
import { afterEach, describe, expect, test, vi } from "vitest";
import { authority, certificate, nodePem } from "./certificates.ts";
import { A, at, B, Lines, open, refusal, tlsOf } from "./lab.ts";

const HOUR_MS = 3_600_000;
const ca = authority();
const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function started(...args: Parameters<typeof open>): Promise<TcpPeers> {
  const peers = await open(...args);
  cleanups.push(() => peers.close());
  return peers;
}

/** Credentials without the checks of `TlsCredentials.of`, as an attacker would use them. */
function unchecked(pem: TlsPem): PeerTls {
  const good = TlsCredentials.of(nodePem(ca), { group: "g", wallMs: Date.now() });
  const forged: TlsCredentials = Object.create(good, {
    context: { value: contextOf(pem) },
    serverOptions: { value: { ...pem, minVersion: "TLSv1.3" } },
  });
  return { credentials: () => forged, strictHosts: false };
}

function contextOf(pem: TlsPem) {
  return createSecureContext({ ...pem, minVersion: "TLSv1.3" });
}

/** State of a plain TLS client. */
interface TlsClient {
  readonly socket: TLSSocket;
  error: string;
  closed: boolean;
}

function client(port: number, options: ConnectionOptions): TlsClient {
  const socket = connectTls({ host: "127.0.0.1", port, ca: ca.cert, checkServerIdentity: () => undefined, ...options });
  const state: TlsClient = { socket, error: "", closed: false };
  socket.on("error", (error: NodeJS.ErrnoException) => {
    state.error = error.code ?? error.message;
  });
  socket.on("close", () => {
    state.closed = true;
  });
  socket.resume();
  cleanups.push(() => socket.destroy());
  return state;
}

const warnings = (lines: Lines): string => lines.lines.filter((line) => line.startsWith("warn")).join("\n");

describe("connections with TLS", () => {
  test("nodes of a group connect over TLS, with and without a secret, and the traffic is unreadable", async () => {
    for (const secret of [undefined, "a long and random secret"]) {
      const b = await started(B, { tls: tlsOf(nodePem(ca)), secret });
      const traffic: Buffer[] = [];
      const tap = createServer((socket) => {
        const onward = connectTcp(b.ports().raft, "127.0.0.1");
        socket
          .on("data", (chunk: Buffer) => traffic.push(chunk))
          .on("error", () => {})
          .pipe(onward);
        onward
          .on("data", (chunk: Buffer) => traffic.push(chunk))
          .on("error", () => {})
          .pipe(socket);
      });
      await new Promise<void>((resolve) => tap.listen(0, "127.0.0.1", resolve));
      cleanups.push(() => tap.close());
      const a = await started(A, { tls: tlsOf(nodePem(ca)), secret });
      const { port } = tap.address() as { port: number };
      expect((await a.hello(at(port))).id).toBe(B);
      expect(Buffer.concat(traffic).includes("DSTR")).toBe(false);
      expect(Buffer.concat(traffic).includes(`node ${A}`)).toBe(false);
    }
  });

  test("X5: a handshake over TLS fails with another secret", async () => {
    const lines = new Lines();
    const b = await started(B, { tls: tlsOf(nodePem(ca)), secret: "one long secret" }, { logger: lines });
    const a = await started(A, { tls: tlsOf(nodePem(ca)), secret: "another long secret" });
    expect(await refusal(a.hello(at(b.ports().raft)))).toContain("closed the connection");
    await until(() => warnings(lines).includes("proof of the secret is wrong"), "the listener logs the reason");
  });

  test("X5: an attacker with a certificate but no secret cannot relay the proofs of two nodes", async () => {
    const lines = new Lines();
    const secret = "a long and random secret";
    const b = await started(B, { tls: tlsOf(nodePem(ca)), secret }, { logger: lines });
    const stolen = nodePem(ca);
    const between = createTlsServer({ ...stolen, requestCert: true, rejectUnauthorized: true }, (socket) => {
      const onward = client(b.ports().raft, stolen).socket;
      socket.on("error", () => {}).pipe(onward);
      onward.pipe(socket);
    });
    await new Promise<void>((resolve) => between.listen(0, "127.0.0.1", resolve));
    cleanups.push(() => between.close());
    const a = await started(A, { tls: tlsOf(nodePem(ca)), secret });
    expect(await refusal(a.hello(at((between.address() as { port: number }).port)))).toContain("closed the connection");
    await until(() => warnings(lines).includes("proof of the secret is wrong"), "the listener logs the reason");
  });

  test("X6: connections use TLS 1.3 and never resume a session", async () => {
    const b = await started(B, { tls: tlsOf(nodePem(ca)) });
    const sessions: Buffer[] = [];
    const first = client(b.ports().raft, nodePem(ca));
    first.socket.on("session", (session) => sessions.push(session));
    await until(() => first.socket.getProtocol() === "TLSv1.3" && first.socket.authorized, "connected");
    first.socket.write("not a frame, so that the listener closes after it has sent its session tickets");
    await until(() => first.closed, "closed");
    for (const session of sessions) {
      const again = client(b.ports().raft, { ...nodePem(ca), session });
      await until(() => again.closed || again.socket.authorized, "connected again");
      expect(again.socket.isSessionReused()).toBe(false);
    }
  });
});

describe("X6: refused certificates and TLS versions", () => {
  const expired = { from: new Date(Date.now() - 2 * HOUR_MS), to: new Date(Date.now() - HOUR_MS) };
  const later = { from: new Date(Date.now() + HOUR_MS), to: new Date(Date.now() + 2 * HOUR_MS) };
  const other = authority("ca");
  const itself = certificate({ names: [[6, "dister://g/node"]], purposes: [1, 2] });
  const bad: [string, TlsPem, RegExp][] = [
    ["an expired certificate", nodePem(ca, expired), /certificate has expired/],
    ["a certificate that is not valid yet", nodePem(ca, later), /certificate is not valid yet/],
    [
      "a certificate of another CA of the same name",
      { ...nodePem(other), ca: ca.cert },
      /certificate is not signed by the CA/,
    ],
    ["a self-signed certificate", { ...itself, ca: ca.cert }, /certificate is self-signed/],
    ["another group's certificate of the same CA", nodePem(ca, { group: "h" }), /certificate is for another group/],
    ["a client's certificate of the same CA", nodePem(ca, { names: [[2, "client.example"]] }), /names no group/],
    ["a certificate signed by a node of the group", signedByNode(), /certificate/],
  ];

  test.each(bad)("a listener refuses %s and logs the reason", async (_name, pem, reason) => {
    const lines = new Lines();
    const b = await started(B, { tls: tlsOf(nodePem(ca)) }, { logger: lines });
    const a = await started(A, { tls: unchecked(pem) });
    expect(await refusal(a.hello(at(b.ports().raft)))).toMatch(/closed the connection|certificate of this node/);
    await until(() => reason.test(warnings(lines)), "the listener logs the reason");
    expect(warnings(lines)).toContain('"address":"127.0.0.1"');
  });

  test.each(bad)("a dialer refuses %s and reports the reason", async (_name, pem, reason) => {
    const ofA = new Lines();
    const ofB = new Lines();
    const b = await started(B, { tls: unchecked(pem) }, { logger: ofB });
    const a = await started(A, { tls: tlsOf(nodePem(ca)) }, { logger: ofA });
    expect(await refusal(a.hello(at(b.ports().raft)))).toMatch(reason);
    expect(warnings(ofA)).toMatch(reason);
    await until(() => warnings(ofB).includes("incoming connection refused"), "the listener logs it too");
  });

  const { cert, key } = nodePem(ca);
  const clients: [string, ConnectionOptions, RegExp, RegExp][] = [
    ["no client certificate", {}, /sent no certificate/, /CERTIFICATE_REQUIRED/],
    ["TLS 1.2", { cert, key, maxVersion: "TLSv1.2" }, /older version than TLS 1\.3/, /PROTOCOL_VERSION/],
    [
      "TLS 1.0",
      { cert, key, minVersion: "TLSv1", maxVersion: "TLSv1", ciphers: "DEFAULT@SECLEVEL=0" },
      /older version than TLS/,
      /PROTOCOL_VERSION/,
    ],
    ["no client certificate at TLS 1.2", { maxVersion: "TLSv1.2" }, /older version than TLS 1\.3/, /PROTOCOL_VERSION/],
  ];
  test.each(clients)("a listener refuses %s, and both sides get the reason", async (_name, options, reason, alert) => {
    const lines = new Lines();
    const b = await started(B, { tls: tlsOf(nodePem(ca)) }, { logger: lines });
    const one = client(b.ports().raft, options);
    await until(() => one.closed, "closed");
    expect(one.error).toMatch(alert);
    await until(() => reason.test(warnings(lines)), "the listener logs the reason");
  });

  test("a dialer refuses a listener with TLS 1.2", async () => {
    const server = createTlsServer({ ...nodePem(ca), maxVersion: "TLSv1.2" });
    server.on("tlsClientError", () => {});
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    cleanups.push(() => server.close());
    const a = await started(A, { tls: tlsOf(nodePem(ca)) });
    expect(await refusal(a.hello(at((server.address() as { port: number }).port)))).toBe("it does not support TLS 1.3");
  });

  test("NODE_TLS_REJECT_UNAUTHORIZED does not disable the verification of certificates", async () => {
    using _warningAboutVariable = vi.spyOn(process, "emitWarning").mockReturnValue();
    const before = process.env["NODE_TLS_REJECT_UNAUTHORIZED"];
    process.env["NODE_TLS_REJECT_UNAUTHORIZED"] = "0";
    try {
      const lines = new Lines();
      const good = await started(B, { tls: tlsOf(nodePem(ca)) }, { logger: lines });
      const bad = await started(A, { tls: unchecked({ ...itself, ca: ca.cert }) });
      expect(await refusal(bad.hello(at(good.ports().raft)))).toContain("closed the connection");
      expect(await refusal(good.hello(at(bad.ports().raft)))).toContain("self-signed");
      await until(() => warnings(lines).includes("self-signed"), "the listener logs the reason");
    } finally {
      if (before === undefined) delete process.env["NODE_TLS_REJECT_UNAUTHORIZED"];
      else process.env["NODE_TLS_REJECT_UNAUTHORIZED"] = before;
    }
  });
});

function signedByNode(): TlsPem {
  const node = nodePem(ca);
  const made = certificate({ issuer: { name: "node", ...node }, names: [[6, "dister://g/node"]], purposes: [1, 2] });
  return { cert: made.cert + node.cert, key: made.key, ca: ca.cert };
}

describe("X6: TLS on one side only", () => {
  test("a dialer with TLS and a listener without it both report the reason", async () => {
    const lines = new Lines();
    const b = await started(B, {}, { logger: lines });
    const a = await started(A, { tls: tlsOf(nodePem(ca)) });
    expect(await refusal(a.hello(at(b.ports().raft)))).toContain("is Tls set on that node?");
    await until(() => warnings(lines).includes("it uses TLS, but Tls is not set"), "the listener logs the reason");
  });

  test("a dialer without TLS and a listener with it both report the reason", async () => {
    const lines = new Lines();
    const b = await started(B, { tls: tlsOf(nodePem(ca)) }, { logger: lines });
    const a = await started(A);
    expect(await refusal(a.hello(at(b.ports().raft)))).toContain("TLS");
    await until(() => warnings(lines).includes("it does not use TLS, but Tls is set"), "the listener logs the reason");
  });

  test("a port with TLS logs an HTTP request as such", async () => {
    const lines = new Lines();
    const b = await started(B, { tls: tlsOf(nodePem(ca)) }, { logger: lines });
    const socket = connectTcp(b.ports().raft, "127.0.0.1", () => socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
    socket.on("error", () => {}).resume();
    cleanups.push(() => socket.destroy());
    await until(() => warnings(lines).includes("it sent an HTTP request to a port for nodes"), "logged");
  });

  test("X2: a port with TLS closes a silent connection at the handshake timeout", async () => {
    const clock = new ManualClock();
    const b = await started(B, { tls: tlsOf(nodePem(ca)) }, { clock });
    let closed = false;
    const socket = connectTcp(b.ports().raft, "127.0.0.1");
    socket
      .on("error", () => {})
      .on("close", () => {
        closed = true;
      });
    socket.resume();
    cleanups.push(() => socket.destroy());
    await until(() => clock.pending === 1, "accepted");
    clock.advance(LIMITS.handshakeTimeoutMs - 1);
    expect(closed).toBe(false);
    clock.advance(1);
    await until(() => closed, "closed");
  });
});

describe("Tls.strictHosts", () => {
  const named = (...names: string[]): TlsPem =>
    nodePem(ca, { names: [[6, "dister://g/node"], ...names.map((name) => [2, name] as const)] });

  test("X6: a certificate must name the dialed host only with strictHosts", async () => {
    const b = await started(B, { tls: tlsOf(named("localhost")) });
    const strict = await started(A, { tls: tlsOf(nodePem(ca), { strictHosts: true }) });
    const lax = await started(A, { tls: tlsOf(nodePem(ca)) });
    const { raft: raftPort } = b.ports();
    expect((await strict.hello({ host: "localhost", raftPort })).id).toBe(B);
    expect(await refusal(strict.hello({ host: "127.0.0.1", raftPort }))).toContain("does not name 127.0.0.1");
    expect((await lax.hello({ host: "127.0.0.1", raftPort })).id).toBe(B);
  });
});

describe("certificate renewal", () => {
  test("X6: new certificates apply to new connections on both sides, and open connections stay open", async () => {
    const next = authority("next");
    const both = ca.cert + next.cert;
    const of = (pem: TlsPem): TlsCredentials => TlsCredentials.of(pem, { group: "g", wallMs: Date.now() });
    let ofB = of({ ...nodePem(ca), ca: both });
    const b = await started(B, { tls: { credentials: () => ofB, strictHosts: false } });
    const onlyOld = await started(A, { tls: tlsOf(nodePem(ca)) });
    const onlyNext = await started(A, { tls: tlsOf(nodePem(next)) });
    onlyOld.setPeer(B, { host: "127.0.0.1", ports: { ...b.ports(), api: 0 } });
    await until(() => onlyOld.isUp(B), "connected with the old one");
    expect(await refusal(onlyNext.hello(at(b.ports().raft)))).toContain("not signed by the CA");
    ofB = of({ ...nodePem(next), ca: next.cert });
    expect((await onlyNext.hello(at(b.ports().raft))).id).toBe(B);
    expect(await refusal(onlyOld.hello(at(b.ports().raft)))).toContain("not signed by the CA");
    expect(onlyOld.isUp(B)).toBe(true);
    const beforehand = await b.hello(at(onlyNext.ports().raft));
    expect(beforehand.id).toBe(A);
    expect(await refusal(b.hello(at(onlyOld.ports().raft)))).toContain("not signed by the CA");
  });
});
