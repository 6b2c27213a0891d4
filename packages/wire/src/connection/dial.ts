import { connect, type Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { DisterError, LIMITS, type NodeId, ROLE, type Timer } from "@dister/types";
import type { Purpose } from "../codec/preface.ts";
import { connectTls } from "../tls/peer-tls.ts";
import { Connection } from "./connection.ts";
import { dialHandshake, type HandshakeResult, type HandshakeSide, TOO_LONG } from "./handshake.ts";

const CLOSED_DURING_TLS = "it closed the connection during the TLS handshake: is Tls set on that node?";

/** Address and purpose of an outgoing connection. */
export interface DialTarget {
  readonly host: string;
  readonly port: number;
  readonly purpose: Purpose;
  /** Required id of the peer. */
  readonly expected?: NodeId;
  /**
   * Timeout for connecting and the handshake, in milliseconds. The default is `LIMITS.handshakeTimeoutMs`, to which a client node adds
   * `LIMITS.handshakeWaitMsMax` once it is connected.
   */
  readonly withinMs?: number | undefined;
}

/** An outgoing connection in progress. It can be closed at any time, and `done` always settles. */
export interface Dialing {
  readonly connection: Connection;
  /**
   * Settles within the timeout of the target.
   * @throws DisterError `DISTER_ERR_PEER_UNREACHABLE` without a reply, `DISTER_ERR_HANDSHAKE` if the peer is refused.
   */
  readonly done: Promise<HandshakeResult>;
}

/** Connects and performs the handshake. */
export function dial(target: DialTarget, side: HandshakeSide): Dialing {
  const { host, port } = target;
  const { group, tls } = side;
  const socket = tls === undefined ? connect({ host, port }) : connectTls({ host, port }, { tls, group });
  const connection = new Connection(socket);
  return { connection, done: finishDial(socket, connection, target, side) };
}

async function finishDial(
  socket: Socket,
  connection: Connection,
  target: DialTarget,
  side: HandshakeSide,
): Promise<HandshakeResult> {
  const peer = target.expected ?? `${target.host}:${target.port}`;
  const start = side.clock.nowMs();
  let { withinMs = LIMITS.handshakeTimeoutMs } = target;
  const startTimer = (reason: string): Timer =>
    side.clock.setTimer(Math.max(0, withinMs - (side.clock.nowMs() - start)), () => connection.close(reason));
  let timer = startTimer("no reply");
  // Runs before the listener of `connected`, so a plain connection leaves no timer behind.
  socket.once("connect", () => {
    if (target.withinMs !== undefined || side.self().role !== ROLE.client) return;
    withinMs += LIMITS.handshakeWaitMsMax;
    timer.cancel();
    timer = startTimer("no reply");
  });
  try {
    await connected(socket, connection, { peer, encrypted: socket instanceof TLSSocket });
    timer.cancel();
    timer = startTimer(TOO_LONG);
    return await dialHandshake(connection, side, peer, target);
  } finally {
    timer.cancel();
  }
}

function connected(
  socket: Socket,
  connection: Connection,
  { peer, encrypted }: { readonly peer: string; readonly encrypted: boolean },
): Promise<void> {
  return new Promise((resolve, reject) => {
    let reached = false;
    socket.once("connect", () => {
      reached = true;
    });
    socket.once(encrypted ? "secureConnect" : "connect", resolve);
    connection.onClose((reason, code) => {
      const tlsFailure = code === "byPeer" ? CLOSED_DURING_TLS : reason;
      // If TCP had connected, the TLS handshake has failed. Report that as a handshake error, which is logged as a warning.
      if (reached && encrypted) reject(new DisterError("DISTER_ERR_HANDSHAKE", { peer, reason: tlsFailure }));
      else reject(new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason, sent: false }));
    });
  });
}
