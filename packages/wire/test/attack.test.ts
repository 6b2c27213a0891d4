import { connect, createServer, type Socket } from "node:net";
import { until } from "@dister/testing/internal";
import type { RaftMessage, TransportReceiver } from "@dister/types";
import { systemRng } from "@dister/types/system";
import { afterEach, describe, expect, test } from "vitest";
import { encodeFrame, FRAME_KIND, type Frame } from "../src/codec/frame.ts";
import { FrameDecoder } from "../src/codec/frame-decoder.ts";
import { encodeMsg } from "../src/codec/msg-codec.ts";
import { MSG_HEAD } from "../src/codec/msg-head.ts";
import { encodeRaftFrame } from "../src/codec/raft-codec.ts";
import type { TcpPeers } from "../src/peers/tcp-peers.ts";
import { A, B, C, infoOf, Lines, open } from "./lab.ts";

const SECRET = "a long and random secret of the group";
const HIGH_TERM: RaftMessage = { type: "stand", term: 4_000_000_000 };
const NONE = new Uint8Array(0);

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** Records what a node accepts from a peer; in an attack, that must be nothing. */
class Accepted implements TransportReceiver {
  readonly things: string[] = [];

  message(from: string, { type }: RaftMessage): void {
    this.things.push(`${type} of ${from}`);
  }
  peerUp(): void {}
  peerProgress(): void {}

  peerDown(): void {}
  snapshot(from: string): Promise<never> {
    this.things.push(`snapshot of ${from}`);
    return Promise.reject(new Error("none"));
  }
}

interface Victim {
  readonly peers: TcpPeers;
  readonly accepted: Accepted;
  readonly lines: Lines;
  /** Ids of the nodes that completed a handshake. */
  readonly nodes: string[];
}

async function victim(id: string, options: Parameters<typeof open>[1] = {}): Promise<Victim> {
  const accepted = new Accepted();
  const lines = new Lines();
  const nodes = [] as string[];
  const peers = await open(id, { onInfo: (info) => nodes.push(info.id), ...options }, { logger: lines });
  cleanups.push(() => peers.close());
  peers.bind(accepted);
  peers.serve("read", async () => {
    accepted.things.push("a call");
    return NONE;
  });
  return { peers, accepted, lines, nodes };
}

/** A plain socket that decodes the frames it receives. */
class Bare {
  readonly socket: Socket;
  readonly frames: Frame[] = [];
  closed = false;

  constructor(port: number) {
    this.socket = connect({ host: "127.0.0.1", port });
    const decoder = new FrameDecoder();
    this.socket.on("data", (chunk: Buffer) => this.frames.push(...decoder.push(chunk)));
    this.socket.on("error", () => {});
    this.socket.on("close", () => {
      this.closed = true;
    });
    cleanups.push(() => this.socket.destroy());
  }

  async frame(at: number): Promise<Frame> {
    await until(() => this.frames.length > at || this.closed, `frame ${at}`);
    return this.frames[at] ?? { kind: FRAME_KIND.msg, flags: 0, correlation: 0, body: NONE };
  }
}

async function listening(take: (socket: Socket) => void): Promise<number> {
  const server = createServer((socket) => take(socket.on("error", () => {})));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  cleanups.push(() => server.close());
  return (server.address() as { port: number }).port;
}

/** Changes a frame of one direction, or drops it by returning undefined. */
type Change = (frame: Frame, direction: "there" | "back") => Uint8Array | undefined;
const same: Change = ({ kind, body }) => encodeFrame({ kind }, body);

/** An attacker that a node dials and that relays its frames to another node, and after the proofs the bytes of TLS. */
function between(target: number, change: Change = same): Promise<number> {
  return listening((socket) => {
    const onward = connect({ host: "127.0.0.1", port: target });
    cleanups.push(
      () => socket.destroy(),
      () => onward.destroy(),
    );
    for (const [from, to, direction] of [
      [socket, onward, "there"],
      [onward, socket, "back"],
    ] as const) {
      const decoder = new FrameDecoder();
      let isEncrypted = false;
      from.on("error", () => {}).on("close", () => to.end());
      from.on("data", (chunk: Buffer) => {
        if (isEncrypted) return void to.write(chunk);
        for (const frame of decoder.push(chunk)) {
          isEncrypted = frame.kind === FRAME_KIND.proof;
          const changed = change(frame, direction);
          if (changed !== undefined) to.write(changed);
        }
      });
    }
  });
}

const addressOf = (raft: number, repl = raft) => ({ host: "127.0.0.1", ports: { raft, repl, api: 0 } });
const preface = (purpose: number, secret: boolean, versions = [5, 5]): Uint8Array =>
  encodeFrame(
    { kind: FRAME_KIND.preface },
    Uint8Array.from([...versions, purpose, Number(secret), ...systemRng.bytes(32)]),
  );
const hello = (group: string, body = Buffer.from(B)): Uint8Array =>
  encodeFrame({ kind: FRAME_KIND.hello }, encodeMsg({ head: MSG_HEAD.raftHi, info: infoOf(A, { group }), body }));

describe("X5: an attacker that relays the handshake between two nodes", () => {
  test("cannot use a connection that is meant for another node", async () => {
    const b = await victim(B, { secret: SECRET });
    const c = await victim(C, { secret: SECRET });
    b.peers.setPeer(A, addressOf(await between(c.peers.ports().raft), await between(c.peers.ports().repl)));
    b.peers.send(A, [HIGH_TERM]);
    await until(() => /expects another node/.test(c.lines.lines.join()), "refused");
    await until(() => b.lines.lines.join().includes(`another node answers there: ${C}`), "logged by the dialer");
    expect([...c.accepted.things, ...c.nodes]).toEqual([]);
    expect(b.peers.isUp(A)).toBe(false);
  });

  test("cannot continue with its own hello where TLS must start", async () => {
    const b = await victim(B, { secret: SECRET });
    const c = await victim(C, { secret: SECRET });
    const forged: Change = (frame, direction) =>
      frame.kind === FRAME_KIND.proof && direction === "there"
        ? Buffer.concat([same(frame, direction)!, hello("g", Buffer.from(C)), encodeRaftFrame(HIGH_TERM)])
        : same(frame, direction);
    b.peers.setPeer(A, addressOf(await between(c.peers.ports().raft, forged)));
    await until(() => /plain data where TLS must start/.test(c.lines.lines.join()), "refused");
    expect([...c.accepted.things, ...c.nodes]).toEqual([]);
  });

  test("cannot change the purpose of a handshake or its protocol version", async () => {
    // Changes one byte of the prefaces, the newest version or the purpose. With version 5, the nodes would not start TLS.
    for (const [at, there, back] of [
      [1, 7, 6],
      [1, 5, 6],
      [1, 6, 5],
      [1, 5, 5],
      [2, 2, 1],
    ] as const) {
      const b = await victim(B, { secret: SECRET });
      const c = await victim(C, { secret: SECRET });
      const turn: Change = (frame, direction) => {
        if (frame.kind !== FRAME_KIND.preface) return same(frame, direction);
        const body = frame.body.slice();
        body[at] = direction === "there" ? there : back;
        return encodeFrame({ kind: frame.kind }, body);
      };
      const raftPort = await between(c.peers.ports().raft, turn);
      await expect(b.peers.hello({ host: "127.0.0.1", raftPort })).rejects.toMatchObject({
        code: "DISTER_ERR_HANDSHAKE",
      });
      await until(() => /proof of the secret is wrong/.test(c.lines.lines.join()), "refused");
      expect(c.nodes).toEqual([]);
    }
  });

  test("cannot connect a node to itself", async () => {
    const b = await victim(B, { secret: SECRET });
    const port = await between(b.peers.ports().raft);
    b.peers.setPeer(A, addressOf(port));
    await until(() => /this is the node itself/.test(b.lines.lines.join()), "refused");
    expect([...b.accepted.things, ...b.nodes]).toEqual([]);
  });
});

describe("X5: an attacker without the secret, the group, or the protocol version", () => {
  const intruders: [string, (v: Victim) => Promise<Bare>][] = [
    ["another secret", async ({ peers }) => intrude(peers, { proof: true })],
    ["no secret", async ({ peers }) => intrude(peers, { secret: false })],
    ["an announced secret without a proof", async ({ peers }) => intrude(peers, {})],
    ["another version", async ({ peers }) => intrude(peers, { versions: [7, 9] })],
  ];
  test.each(intruders)("with %s cannot send messages or calls, join, or read node info", async (_name, run) => {
    const v = await victim(B, { secret: SECRET });
    const bare = await run(v);
    await until(() => bare.closed, "closed");
    expect([...v.accepted.things, ...v.nodes]).toEqual([]);
    const received = Buffer.concat(bare.frames.map(({ body }) => body));
    const idBytes = Buffer.from(B, "hex");
    expect(received.includes(B) || received.includes(idBytes) || received.includes("node ")).toBe(false);
    expect(bare.frames.map(({ kind }) => kind).filter((kind) => kind !== FRAME_KIND.preface)).toEqual([]);
  });

  test("with another group gets no hello, even without any secret", async () => {
    const v = await victim(B);
    const bare = new Bare(v.peers.ports().raft);
    bare.socket.write(preface(2, false));
    await bare.frame(0);
    bare.socket.write(Buffer.concat([hello("other"), encodeRaftFrame(HIGH_TERM)]));
    await until(() => bare.closed, "closed");
    expect([...v.accepted.things, ...v.nodes]).toEqual([]);
    expect(bare.frames.map(({ kind }) => kind)).toEqual([FRAME_KIND.preface]);
  });

  test("with another group and the right secret fails at the proof", async () => {
    const b = await victim(B, { secret: SECRET });
    const a = await victim(A, { secret: SECRET, group: "other" });
    const { raft: raftPort } = b.peers.ports();
    await expect(a.peers.hello({ host: "127.0.0.1", raftPort })).rejects.toMatchObject({
      code: "DISTER_ERR_HANDSHAKE",
    });
    await until(() => /proof of the secret is wrong/.test(b.lines.lines.join()), "refused");
    expect(b.nodes).toEqual([]);
  });

  interface How {
    readonly secret?: boolean;
    readonly proof?: boolean;
    readonly versions?: number[];
  }

  async function intrude(peers: TcpPeers, { secret = true, proof = false, versions = [5, 5] }: How): Promise<Bare> {
    const bare = new Bare(peers.ports().raft);
    bare.socket.write(preface(2, secret, versions));
    await bare.frame(0);
    if (proof) bare.socket.write(encodeFrame({ kind: FRAME_KIND.proof }, systemRng.bytes(32)));
    bare.socket.write(Buffer.concat([hello("g"), encodeRaftFrame(HIGH_TERM)]));
    return bare;
  }
});

describe("X2: idle connections", () => {
  test("hundreds of idle connections neither block new nodes nor affect open connections", async () => {
    const a = await victim(A);
    const b = await victim(B);
    a.peers.setPeer(B, addressOf(b.peers.ports().raft, b.peers.ports().repl));
    await until(() => a.peers.isUp(B), "connected");
    const silent: Bare[] = [];
    for (let round = 0; round < 8; round++) {
      const batch = Array.from({ length: 50 }, () => new Bare(b.peers.ports().raft));
      silent.push(...batch);
      await until(() => batch.every(({ socket }) => !socket.connecting), "connected");
    }
    const c = await victim(C);
    expect((await c.peers.hello({ host: "127.0.0.1", raftPort: b.peers.ports().raft })).id).toBe(B);
    await until(() => silent.filter(({ closed }) => closed).length >= 400 - 128, "the oldest are closed");
    expect(a.peers.isUp(B)).toBe(true);
    a.peers.send(B, [HIGH_TERM]);
    await until(() => b.accepted.things.length === 1, "the open connection still works");
  });

  test("a flood of refused connections is logged as one warning", async () => {
    const b = await victim(B, { secret: SECRET });
    for (let at = 0; at < 50; at++) {
      const bare = new Bare(b.peers.ports().raft);
      bare.socket.write(preface(2, false));
      await until(() => bare.closed, "closed");
    }
    const warned = b.lines.lines.filter((line) => line.startsWith("warn"));
    expect(warned).toHaveLength(1);
    expect(warned[0]).toContain("it has no secret");
  });
});
