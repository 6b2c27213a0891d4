import { connect, createServer, type Server, type Socket } from "node:net";
import { ManualClock } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { LIMITS, NO_LOGGER, type NodeInfo } from "@dister/types";
import { systemClock, systemRng } from "@dister/types/system";
import { afterEach, describe, expect, test } from "vitest";
import { encodeFrame, FRAME_KIND } from "../src/codec/frame.ts";
import { FrameDecoder } from "../src/codec/frame-decoder.ts";
import { encodeMsg } from "../src/codec/msg-codec.ts";
import { MSG_HEAD } from "../src/codec/msg-head.ts";
import { encodeRaftFrame } from "../src/codec/raft-codec.ts";
import { TcpPeers } from "../src/peers/tcp-peers.ts";
import { A, at, B, C, infoOf, Lines, open, refusal } from "./lab.ts";

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function started(...args: Parameters<typeof open>): Promise<TcpPeers> {
  const peers = await open(...args);
  cleanups.push(() => peers.close());
  return peers;
}

interface Raw {
  readonly socket: Socket;
  readonly received: number[];
  readonly frames: { kind: number; body: Uint8Array }[];
  closed: boolean;
}

/** A plain socket that records what it receives. */
function record(socket: Socket): Raw {
  const raw: Raw = { socket, received: [], frames: [], closed: false };
  const decoder = new FrameDecoder();
  socket.on("data", (chunk: Buffer) => {
    raw.received.push(...chunk);
    raw.frames.push(...decoder.push(chunk));
  });
  socket.on("error", () => {});
  socket.on("close", () => {
    raw.closed = true;
  });
  cleanups.push(() => socket.destroy());
  return raw;
}

const raw = (port: number): Raw => record(connect({ host: "127.0.0.1", port }));

async function listening(take: (socket: Socket) => void): Promise<number> {
  const server: Server = createServer((socket) => take(socket.on("error", () => {})));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  cleanups.push(() => server.close());
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

function preface(options: { versions?: [number, number]; purpose?: number; secret?: boolean } = {}): Uint8Array {
  const { versions = [5, 5], purpose = 1, secret = false } = options;
  const body = Uint8Array.from([...versions, purpose, secret ? 1 : 0, ...systemRng.bytes(32)]);
  return encodeFrame({ kind: FRAME_KIND.preface }, body);
}

const NONE = new Uint8Array(0);
const helloFrame = (info: NodeInfo, head: number = MSG_HEAD.raftHi, body: Uint8Array = NONE): Uint8Array =>
  encodeFrame({ kind: FRAME_KIND.hello }, encodeMsg({ head, info, body }));

/** A plain socket that has completed a handshake with B, without a secret. */
async function connectedAs(b: TcpPeers, id: string): Promise<Raw> {
  const one = raw(b.ports().raft);
  one.socket.write(preface({ purpose: 2 }));
  await until(() => one.frames.length === 1, "the preface comes back");
  one.socket.write(helloFrame(infoOf(id), MSG_HEAD.raftHi, Buffer.from(B)));
  await until(() => one.frames.length === 2, "the hello comes back");
  return one;
}

describe("the handshake", () => {
  test("both sides of a handshake get the node info of the peer, with its address", async () => {
    const infos: NodeInfo[] = [];
    const a = await started(A, { onInfo: (info) => infos.push(info) });
    const b = await started(B, { onInfo: (info) => infos.push(info) });
    const info = await a.hello(at(b.ports().raft));
    expect(info).toEqual({ ...infoOf(B), ip: "127.0.0.1", ports: { ...b.ports(), api: 4168 } });
    await until(() => infos.length === 2, "both sides get the info");
    expect(new Set(infos.map(({ id, ip }) => `${id} ${ip}`))).toEqual(new Set([`${A} 127.0.0.1`, `${B} 127.0.0.1`]));
  });

  test("a listener keeps the configured address in the node info of a dialer", async () => {
    const infos: NodeInfo[] = [];
    const b = await started(B, { onInfo: (info) => infos.push(info) });
    const a = await started(A, { self: () => infoOf(A, { ip: "192.0.2.7" }) });
    await a.hello(at(b.ports().raft));
    await until(() => infos.length === 1, "the info arrives");
    expect(infos[0]?.ip).toBe("192.0.2.7");
  });

  test("X5: a listener refuses another group without sending a hello", async () => {
    const a = await started(A);
    const b = await started(B, { group: "other" });
    expect(await refusal(a.hello(at(b.ports().raft)))).toContain("closed the connection");
    const one = raw(b.ports().raft);
    one.socket.write(preface());
    await until(() => one.frames.length === 1, "the preface comes back");
    one.socket.write(helloFrame(infoOf(A)));
    await until(() => one.closed, "closed");
    expect(one.frames.map(({ kind }) => kind)).toEqual([FRAME_KIND.preface]);
  });

  test("a node gets the observed address of a peer, and whether the peer names one itself", async () => {
    const addresses: unknown[] = [];
    const b = await started(B, { onInfo: (info, address) => addresses.push({ ip: info.ip, ...address }) });
    const named = await started(A, { self: () => infoOf(A, { ip: "192.0.2.7" }) });
    const unnamed = await started(A);
    await named.hello(at(b.ports().raft));
    await unnamed.hello(at(b.ports().raft));
    await until(() => addresses.length === 2, "both addresses arrive");
    expect(addresses).toEqual([
      { ip: "192.0.2.7", host: "127.0.0.1", named: true },
      { ip: "127.0.0.1", host: "127.0.0.1", named: false },
    ]);
  });

  test("a hello times out if the listener accepts and sends nothing", async () => {
    let silent: Raw | undefined;
    const port = await listening((socket) => {
      silent = record(socket);
    });
    const clock = new ManualClock();
    const a = await started(A, {}, { clock });
    const reason = refusal(a.hello(at(port), { timeoutMs: 200 }));
    await until(() => silent?.frames.length === 1, "the preface arrives");
    clock.advance(199);
    expect(silent!.closed).toBe(false);
    clock.advance(2);
    expect(await reason).toBe("the handshake took too long");
    await until(() => silent!.closed, "closed");
    // A listener that sends nothing gets neither the group nor a name.
    expect(silent!.frames.map(({ kind }) => kind)).toEqual([FRAME_KIND.preface]);
  });

  test("a node that dials itself gets that as the reason", async () => {
    const a = await started(A);
    expect(await refusal(a.hello(at(a.ports().raft)))).toBe("this is the node itself");
  });

  test("nodes of two clusters can exchange a hello", async () => {
    const a = await started(A, { self: () => infoOf(A, { cluster: "0000000000000001" }) });
    const b = await started(B, { self: () => infoOf(B, { cluster: "0000000000000002" }) });
    expect((await a.hello(at(b.ports().raft))).cluster).toBe("0000000000000002");
  });

  test("a port accepts only connections with its own purposes", async () => {
    const b = await started(B);
    const hello = raw(b.ports().repl);
    const raft = raw(b.ports().repl);
    hello.socket.write(preface({ purpose: 1 }));
    raft.socket.write(preface({ purpose: 2 }));
    await until(() => hello.closed && raft.closed, "both are closed");
    expect([hello.received, raft.received]).toEqual([[], []]);
  });

  test("X2: a full port closes a new connection immediately", async () => {
    const b = await started(B, { connectionsMax: 2 });
    const held = [await connectedAs(b, A), await connectedAs(b, C)];
    const third = raw(b.ports().raft);
    await until(() => third.closed, "the third is closed");
    expect(held.some(({ closed }) => closed)).toBe(false);
  });
});

describe("the secret", () => {
  const SECRET = "hunter2 hunter2 hunter2";

  test("nodes with the same secret can connect", async () => {
    const a = await started(A, { secret: SECRET });
    const b = await started(B, { secret: Buffer.from(SECRET) });
    expect((await a.hello(at(b.ports().raft))).id).toBe(B);
  });

  const pairs: [string, string | undefined, string | undefined][] = [
    ["another secret", SECRET, "swordfish"],
    ["no secret at the dialer", undefined, SECRET],
    ["no secret at the listener", SECRET, undefined],
  ];
  test.each(pairs)(
    "X5: a handshake fails with %s, and no log line or error shows a secret",
    async (_name, one, other) => {
      const lines = new Lines();
      const a = await started(A, { secret: one }, { logger: lines });
      const b = await started(B, { secret: other }, { logger: lines });
      const reason = await refusal(a.hello(at(b.ports().raft)));
      expect(reason).toContain("closed the connection");
      await until(() => lines.lines.some((line) => line.includes("refused")), "the listener logs it");
      expect(lines.lines.join("\n") + reason).not.toMatch(/hunter2|swordfish/);
    },
  );

  test("X5: a listener reads nothing from a peer without a proof of the secret", async () => {
    let messages = 0;
    const b = await started(B, { secret: SECRET });
    b.bind({
      message: () => messages++,
      peerUp: () => {},
      peerDown: () => {},
      peerProgress: () => {},
      snapshot: () => Promise.reject(new Error("none")),
    });
    const bare = raw(b.ports().raft);
    const skipping = raw(b.ports().raft);
    bare.socket.write(preface({ purpose: 2 }));
    skipping.socket.write(preface({ purpose: 2, secret: true }));
    await until(() => skipping.frames.length === 1, "the preface comes back");
    skipping.socket.write(helloFrame(infoOf(A)));
    skipping.socket.write(encodeRaftFrame({ type: "stand", term: 99 }));
    await until(() => bare.closed && skipping.closed, "both are closed");
    expect(bare.received).toEqual([]);
    expect(skipping.frames.map(({ kind }) => kind)).toEqual([FRAME_KIND.preface]);
    expect(messages).toBe(0);
  });

  test("X5: a replayed handshake is refused", async () => {
    const b = await started(B, { secret: SECRET });
    const recorded: Buffer[] = [];
    const tap = await listening((socket) => {
      const onward = connect({ host: "127.0.0.1", port: b.ports().raft });
      socket.on("data", (chunk: Buffer) => recorded.push(chunk)).pipe(onward);
      onward.on("error", () => {}).pipe(socket);
      socket.on("error", () => {});
    });
    const a = await started(A, { secret: SECRET });
    expect((await a.hello(at(tap))).id).toBe(B);
    const replay = raw(b.ports().raft);
    replay.socket.write(recorded[0]!);
    await until(() => replay.frames.length === 1, "the preface comes back");
    for (const chunk of recorded.slice(1)) replay.socket.write(chunk);
    await until(() => replay.closed, "closed");
    expect(recorded.length).toBeGreaterThan(1);
    expect(replay.frames.map(({ kind }) => kind)).toEqual([FRAME_KIND.preface]);
  });

  test("X5: a dialer refuses its own proof when it is reflected", async () => {
    const kinds: number[] = [];
    const mirror = await listening((socket) => {
      const decoder = new FrameDecoder();
      socket.on("error", () => {});
      socket.on("data", (chunk: Buffer) => {
        for (const frame of decoder.push(chunk)) {
          kinds.push(frame.kind);
          socket.write(encodeFrame({ kind: frame.kind }, frame.body));
        }
      });
    });
    const a = await started(A, { secret: SECRET });
    expect(await refusal(a.hello(at(mirror)))).toContain("proof of the secret is wrong");
    expect(kinds).toEqual([FRAME_KIND.preface, FRAME_KIND.proof]);
  });
});

describe("protocol versions", () => {
  test("X5: a listener logs an incompatible dialer and sends its own versions", async () => {
    const lines = new Lines();
    const b = await started(B, {}, { logger: lines });
    const old = raw(b.ports().raft);
    old.socket.write(preface({ versions: [4, 4] }));
    await until(() => old.closed, "closed");
    expect(old.frames.map(({ kind, body }) => [kind, ...body.subarray(0, 2)])).toEqual([[FRAME_KIND.preface, 5, 6]]);
    expect(lines.lines.filter((line) => line.startsWith("warn")).join()).toMatch(
      /refused.*an older release.*versions 4 to 4, this node 5 to 6/,
    );
  });

  test("X5: a dialer logs an incompatible listener", async () => {
    const lines = new Lines();
    const port = await listening((socket) => {
      socket.on("error", () => {});
      socket.on("data", () => socket.end(preface({ versions: [7, 8] })));
    });
    const a = await started(A, {}, { logger: lines });
    expect(await refusal(a.hello(at(port)))).toContain("it is a newer release: it supports protocol versions 7 to 8");
    expect(lines.lines.filter((line) => line.startsWith("warn")).join()).toMatch(
      /refused.*versions 7 to 8, this node 5 to 6/,
    );
  });
});

describe("invalid handshakes", () => {
  const wrong: [string, Uint8Array][] = [
    ["an HTTP request", Buffer.from("GET / HTTP/1.1\r\nHost: x\r\n\r\n")],
    ["a Raft message first", encodeRaftFrame({ type: "stand", term: 1 })],
    ["a hello first", helloFrame(infoOf(A))],
    ["a preface that is too short", encodeFrame({ kind: FRAME_KIND.preface }, new Uint8Array(35))],
    ["a preface of an unknown purpose", preface({ purpose: 9 })],
    ["a frame above the limit before the handshake", encodeFrame({ kind: FRAME_KIND.preface }, new Uint8Array(4_097))],
  ];
  test.each(wrong)("X1: a listener closes a connection without a reply after %s", async (_name, bytes) => {
    const b = await started(B);
    const one = raw(b.ports().raft);
    one.socket.write(bytes);
    await until(() => one.closed, "closed");
    expect(one.received).toEqual([]);
    const a = await started(A);
    expect((await a.hello(at(b.ports().raft))).id).toBe(B);
  });

  const hellos: [string, number, Uint8Array][] = [
    ["with the head of a reply", MSG_HEAD.raftHi2, NONE],
    ["with a body that is not an id", MSG_HEAD.raftHi, Uint8Array.of(1)],
    ["with an id in lower case", MSG_HEAD.raftHi, Buffer.from(B.toLowerCase())],
  ];
  test.each(hellos)("X1: a listener does not reply to a hello %s", async (_name, head, body) => {
    const b = await started(B);
    const one = raw(b.ports().raft);
    one.socket.write(preface());
    await until(() => one.frames.length === 1, "the preface comes back");
    one.socket.write(helloFrame(infoOf(A), head, body));
    await until(() => one.closed, "closed");
    expect(one.frames.map(({ kind }) => kind)).toEqual([FRAME_KIND.preface]);
  });

  test("X2: a listener closes slow handshakes at the timeout and not before", async () => {
    const clock = new ManualClock();
    const b = await started(B, {}, { clock });
    const silent = raw(b.ports().raft);
    const dripping = raw(b.ports().raft);
    const late = raw(b.ports().raft);
    dripping.socket.write(preface().subarray(0, 30));
    late.socket.write(preface());
    await until(() => clock.pending === 3 && late.frames.length === 1, "all are accepted");
    clock.advance(LIMITS.handshakeTimeoutMs - 1);
    const witness = raw(b.ports().raft);
    witness.socket.write(preface());
    await until(() => witness.frames.length === 1, "the port still accepts");
    expect([silent, dripping, late].map(({ closed }) => closed)).toEqual([false, false, false]);
    clock.advance(1);
    await until(() => silent.closed && dripping.closed, "those without a first message are closed");
    expect([late.closed, witness.closed]).toEqual([false, false]);
    clock.advance(LIMITS.handshakeWaitMsMax);
    await until(() => late.closed, "the further time is over");
    expect(witness.closed).toBe(false);
  });

  test("X2: a hello to a listener that never replies ends at the timeout", async () => {
    const clock = new ManualClock();
    let taken = 0;
    const port = await listening((socket) => {
      taken++;
      cleanups.push(() => socket.destroy());
    });
    const a = await started(A, {}, { clock });
    const hello = refusal(a.hello(at(port)));
    // There are two timers in succession: one for the connection, then one for the rest of the time.
    await until(() => taken === 1, "connected");
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(LIMITS.handshakeTimeoutMs);
    expect(await hello).toBe("the handshake took too long");
  });
});

test("a port in use is a configuration error, and the other port is closed", async () => {
  const a = await started(A);
  const taken = a.ports().repl;
  const options = { host: "127.0.0.1", group: "g", self: () => infoOf(B) };
  const components = { clock: systemClock, rng: systemRng, logger: NO_LOGGER };
  const free = await listening(() => {});
  await expect(TcpPeers.listen({ ...options, ports: { raft: 0, repl: taken }, ...components })).rejects.toMatchObject({
    code: "DISTER_ERR_CONFIG",
    details: { key: "Ports.repl" },
  });
  await expect(TcpPeers.listen({ ...options, ports: { raft: free, repl: 0 }, ...components })).rejects.toMatchObject({
    code: "DISTER_ERR_CONFIG",
    details: { key: "Ports.raft" },
  });
});
