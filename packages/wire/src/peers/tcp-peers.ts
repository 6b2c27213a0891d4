import {
  type ChunksFrom,
  DisterError,
  isDisterError,
  LIMITS,
  type NodeId,
  type NodeInfo,
  type ObservedAddress,
  type PeerRpc,
  type Ports,
  type RaftMessage,
  ROLE,
  type SnapshotOffer,
  type SnapshotReply,
  type Transport,
  type TransportReceiver,
} from "@dister/types";
import { messagePort } from "@dister/types/internal";
import {
  checkArray,
  checkBytes,
  checkFunction,
  checkHexId,
  checkMethods,
  checkNoSurplus,
  checkNumber,
  checkObject,
  checkPort,
  checkString,
  TIMER_MS_MAX,
} from "@dister/types/internal/arguments";
import { checkMethod } from "../codec/call-codec.ts";
import { encodeFrame, FRAME_KIND, type Frame } from "../codec/frame.ts";
import { badMessage } from "../codec/message-writer.ts";
import type { Purpose } from "../codec/preface.ts";
import { decodeRaftMessage, encodeRaftFrame } from "../codec/raft-codec.ts";
import { checkOffer } from "../codec/snapshot-codec.ts";
import { type CallHandler, CallServer } from "../connection/call-server.ts";
import type { Connection } from "../connection/connection.ts";
import { type Dialing, type DialTarget, dial } from "../connection/dial.ts";
import { type HandshakeResult, type HandshakeSide, isOrdinary, isRefusal } from "../connection/handshake.ts";
import { receiveSnapshotFrom, sendSnapshotOver } from "../connection/snapshot-stream.ts";
import { sourceOf } from "./admission.ts";
import { ClientConnections } from "./client-connections.ts";
import { DialTurns } from "./dial-turns.ts";
import { HandshakeDeadlines } from "./handshake-deadlines.ts";
import { HandshakeQueue } from "./handshake-queue.ts";
import { Peer } from "./peer.ts";
import { PeerServer } from "./peer-server.ts";
import {
  checkAddress,
  type PeersSettings,
  settingsOf,
  type TcpPeersOptions,
  type WireAddress,
} from "./peers-config.ts";
import { Refusals } from "./refusals.ts";

/**
 * Time that a call waits for a connection, in milliseconds: longer than a reconnect, but short enough for
 * interactive use.
 */
const CONNECT_WAIT_MS = 500;
/** The first connection of a process also sets up TLS, which takes longer on a busy machine. */
const FIRST_CONNECT_WAIT_MS = 2_000;
/** While a large frame is arriving, progress is reported at this interval, in milliseconds. */
const PROGRESS_MS = 200;
/** The default timeout of a call, in milliseconds. */
const CALL_MS = 10_000;

/**
 * Manages the TCP connections to all peers, and implements both the Raft transport and the calls between nodes. This node sends
 * its messages and calls over connections that it dials, and receives those of its peers over connections that it accepts. After
 * `close`, no peers can be added. Every method throws `DISTER_ERR_INVALID` for a wrong argument, before it has any effect.
 */
export class TcpPeers implements Transport, PeerRpc {
  readonly #side: HandshakeSide & { readonly turns: DialTurns };
  readonly #onInfo: (info: NodeInfo, observedAddress: ObservedAddress) => void;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #calls: CallServer;
  readonly #refusals = new Refusals();
  readonly #clients: ClientConnections;
  readonly #queue: HandshakeQueue;
  /** The address of the last connection with each server or monitor. The host of a peer can be a name. */
  readonly #addresses = new Map<NodeId, string>();
  /** The address from which each server or monitor has last connected. A machine with several can listen on another one. */
  readonly #sources = new Map<NodeId, string>();
  /** Accepted connections of servers and monitors, by purpose and peer; a newer one replaces the older one. */
  readonly #accepted = new Map<string, Connection>();
  /** The connections of outgoing snapshot transfers, each with its receiver. */
  readonly #snapshots = new Map<Connection, NodeId>();
  /** The connections of outgoing hellos. That of a client node can wait long for a busy server. */
  readonly #hellos = new Set<Connection>();
  #servers: { raft: PeerServer; repl: PeerServer } | undefined;
  #receiver: TransportReceiver | undefined;
  #closed = false;

  private constructor({ side, onInfo, clientsMax, connectionsMax }: PeersSettings) {
    this.#side = { ...side, self: () => this.#selfWithPorts(side.self()), turns: new DialTurns(side.clock) };
    this.#onInfo = (info, observedAddress) => {
      if (this.#peers.has(info.id)) this.#addresses.set(info.id, observedAddress.host);
      onInfo(info, observedAddress);
    };
    this.#calls = new CallServer(side.logger);
    this.#clients = new ClientConnections(side, clientsMax);
    // A waiting connection uses the file descriptor that is reserved for a client node.
    this.#queue = new HandshakeQueue(side.clock, () => Math.max(connectionsMax, clientsMax - this.#clients.count));
  }

  /**
   * Starts listening for other nodes on two ports: `raft` for small and urgent messages, and `repl` for log entries and calls.
   * @throws DisterError `DISTER_ERR_CONFIG` if a port cannot be bound; no port stays open then.
   * @example
   * ```js
   * await using peers = await TcpPeers.listen({ self: { id: "00000000000000AA" }, secret: process.env.SECRET });
   * peers.serve("echo", (from, body) => body);
   * ```
   */
  static async listen(options: TcpPeersOptions, ...surplus: undefined[]): Promise<TcpPeers> {
    checkNoSurplus(surplus);
    const settings = settingsOf(options);
    const peers = new TcpPeers(settings);
    await peers.#listen(settings);
    return peers;
  }

  async #listen({ host, ports, connectionsMax }: PeersSettings): Promise<void> {
    const deadlines = new HandshakeDeadlines(this.#side.clock);
    const open = (name: "raft" | "repl", purposes: readonly Purpose[]): Promise<PeerServer> =>
      PeerServer.listen(this.#side, {
        name,
        host,
        port: ports[name],
        purposes,
        connectionsMax,
        queue: this.#queue,
        deadlines,
        clients: this.#clients,
        isPeer: (address) => this.#isPeerAt(address),
        accepted: (connection, handshake) => this.#take(connection, handshake),
      });
    if (ports.raft !== 0 && ports.raft === ports.repl) {
      const both = await open("raft", ["hello", "raft", "repl", "snapshot"]);
      this.#servers = { raft: both, repl: both };
      return;
    }
    const raft = await open("raft", ["hello", "raft"]);
    try {
      this.#servers = { raft, repl: await open("repl", ["repl", "snapshot"]) };
    } catch (error) {
      await raft.close();
      throw error;
    }
  }

  bind(receiver: TransportReceiver): void {
    checkMethods("receiver", receiver, ["message", "peerUp", "peerDown", "peerProgress", "snapshot"]);
    this.#receiver = receiver;
    for (const peer of this.#peers.values()) setImmediate(() => peer.announce());
  }

  setPeer(id: NodeId, address: WireAddress): void {
    checkHexId("id", id);
    checkAddress("address", address);
    const known = this.#peers.get(id);
    if (this.#closed || known?.isAt(address) === true) return;
    if (id === this.#side.self().id) {
      this.#side.logger.warn("this node was set as its own peer", { peer: id });
      return;
    }
    known?.close("the peer has a new address");
    const peer = new Peer(id, { host: address.host, ports: { ...address.ports } }, this.#side, {
      observed: ({ info, observedAddress }) => this.#onInfo(info, observedAddress),
      up: () => this.#receiver?.peerUp(id),
      down: () => this.#receiver?.peerDown(id),
      progress: () => this.#receiver?.peerProgress(id),
      bound: () => this.#receiver !== undefined,
    });
    this.#peers.set(id, peer);
    if (known?.announced === true) setImmediate(() => this.#receiver?.peerDown(id));
  }

  removePeer(id: NodeId): void {
    checkString("id", id);
    this.#peers.get(id)?.close("the peer was removed");
    this.#peers.delete(id);
    this.#addresses.delete(id);
    this.#sources.delete(id);
    for (const [connection, peer] of this.#snapshots) if (peer === id) connection.close("the peer was removed");
  }

  isUp(peer: NodeId): boolean {
    checkString("peer", peer, 0);
    return this.#peers.get(peer)?.up ?? false;
  }

  /**
   * Returns the repl ports that cannot be reached, although their peers keep answering on the raft port.
   * @internal
   */
  blockedPorts(): { host: string; port: number }[] {
    return [...this.#peers.values()].flatMap((peer) => peer.blockedPort ?? []);
  }

  send(to: NodeId, messages: readonly RaftMessage[]): void {
    checkString("to", to);
    checkArray("messages", messages);
    // Encode all messages first, so that none is sent if one of them is invalid.
    const frames = Array.from(messages, encodeRaftFrame);
    const peer = this.#peers.get(to);
    if (peer === undefined) return;
    for (let at = 0; at < frames.length; at++) peer[messagePort(messages[at]!)]?.queue(frames[at]!);
    // Flush now. Raft has already batched the messages, and the peers should get them before this node writes its own log.
    peer.raft?.connection?.flush();
    peer.repl.connection?.flush();
  }

  async sendSnapshot(to: NodeId, offer: SnapshotOffer, chunksFrom: ChunksFrom): Promise<SnapshotReply> {
    checkString("to", to);
    checkOffer(offer);
    checkFunction("chunksFrom", chunksFrom);
    const peer = this.#peers.get(to);
    if (peer === undefined || this.#closed) throw unreachable(to, "it is not configured as a peer", false);
    const { host, port } = peer.repl.target;
    const { connection, done } = dial({ host, port, purpose: "snapshot", expected: to }, this.#side);
    this.#snapshots.set(connection, to);
    try {
      await done;
      return await sendSnapshotOver(connection, this.#side.clock, offer, chunksFrom);
    } catch (cause) {
      if (isDisterError(cause, "DISTER_ERR_INVALID")) throw cause;
      throw unreachable(to, `the snapshot transfer failed: ${text(cause)}`, true, cause);
    } finally {
      this.#snapshots.delete(connection);
      connection.close("the snapshot transfer ended");
    }
  }

  serve(method: string, handler: CallHandler): void {
    checkMethod(method);
    checkFunction("handler", handler);
    this.#calls.serve(method, handler);
  }

  /**
   * Calls a method of a peer whose address was given to `setPeer`. The caller can reuse `body` at once, and owns the answer.
   * @param method - 1 to 64 ASCII characters.
   * @param options - `timeoutMs` includes the wait for a connection; default 10,000.
   * @throws DisterError the error of the handler; `DISTER_ERR_PEER_METHOD` or `DISTER_ERR_BUSY` if the call was not executed;
   * `DISTER_ERR_TIMEOUT` or `DISTER_ERR_PEER_UNREACHABLE` if it may have been executed, unless `details.sent` is false.
   * @example
   * ```js
   * peers.setPeer(id, { host: "10.0.0.2", ports: { raft: 4166, repl: 4167 } });
   * const answer = await peers.call(id, "echo", Buffer.from("hello"), { timeoutMs: 5_000 });
   * ```
   */
  async call(to: NodeId, method: string, body: Uint8Array, options?: { timeoutMs: number }): Promise<Buffer> {
    checkString("to", to, 0);
    checkMethod(method);
    checkBytes("body", body);
    const timeoutMs = timeoutOf(options) ?? CALL_MS;
    const { clock } = this.#side;
    const start = clock.nowMs();
    const peer = this.#peers.get(to);
    if (peer === undefined) throw unreachable(to, "it is not configured as a peer", false);
    // Without a connection, the body is encoded after this call has returned, when the caller may have changed it.
    const bytes = peer.repl.connection === undefined ? Buffer.from(body) : body;
    const waitMs = peer.repl.isFirstAttempt ? FIRST_CONNECT_WAIT_MS : CONNECT_WAIT_MS;
    if (peer.repl.connection === undefined) await peer.repl.settled(Math.min(timeoutMs, waitMs));
    const { connection, failure } = peer.repl;
    if (connection === undefined) {
      const reason = failure === undefined ? "" : ` (${failure.details?.["reason"] ?? failure.message})`;
      throw unreachable(to, `there is no connection${reason}`, false, failure);
    }
    const leftMs = timeoutMs - (clock.nowMs() - start);
    // The timeout can be used up here if the process was suspended. Nothing was sent, so a retry is safe.
    if (leftMs <= 0) throw unreachable(to, "the timeout expired before the connection was open", false);
    return peer.calls.start(connection, { method, body: bytes }, { leftMs, timeoutMs });
  }

  async hello(address: { host: string; raftPort: number }, options?: { timeoutMs: number }): Promise<NodeInfo> {
    checkObject("address", address);
    const { host, raftPort: port } = address;
    checkString("address.host", host);
    checkPort("address.raftPort", port);
    const { connection, done } = await this.#dialHello({ host, port, purpose: "hello", withinMs: timeoutOf(options) });
    let answering: NodeId | undefined;
    this.#hellos.add(connection);
    try {
      const { info, observedAddress } = await done;
      answering = info.id;
      this.#onInfo(info, observedAddress);
      return info;
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_HANDSHAKE")) this.#noteRefusal(error);
      throw error;
    } finally {
      this.#hellos.delete(connection);
      connection.close("the hello is complete");
      for (const peer of this.#peers.values()) if (peer.hasRaftPort(host, port)) peer.helloEnded(peer.id === answering);
    }
  }

  /** The hello of a client node waits for its turn, unless its caller has set a time limit, as a scan does. */
  async #dialHello(target: DialTarget): Promise<Dialing> {
    const side = this.#side;
    if (target.withinMs !== undefined || side.self().role !== ROLE.client) return dial(target, side);
    return new Promise((resolve, reject) => {
      side.turns.add(() => {
        const dialing = this.#closed ? undefined : dial(target, side);
        if (dialing === undefined) reject(unreachable(`${target.host}:${target.port}`, "this node is stopping", false));
        else resolve(dialing);
        return dialing;
      });
    });
  }

  ports(): Pick<Ports, "raft" | "repl"> {
    return { raft: this.#servers?.raft.port ?? 0, repl: this.#servers?.repl.port ?? 0 };
  }

  /**
   * Open connections with other nodes, including those of snapshot transfers.
   * @internal
   */
  connections(): number {
    let dialed = 0;
    for (const { raft, repl } of this.#peers.values()) {
      dialed += (raft?.connection === undefined ? 0 : 1) + (repl.connection === undefined ? 0 : 1);
    }
    return dialed + this.#accepted.size + this.#clients.count + this.#snapshots.size;
  }

  /**
   * How many client nodes are connected to this node, and how many can be.
   * @internal
   */
  clientNodes(): { count: number; max: number } {
    return { count: this.#clients.count, max: this.#clients.max };
  }

  /**
   * The address with the most client nodes that have one credential, and how many it can have; undefined without client nodes.
   * @internal
   */
  fullestAddress(): { address: string; count: number; max: number } | undefined {
    return this.#clients.fullestAddress;
  }

  /**
   * Refuses the client nodes for whose certificate `isRemoved` is true, and ends their open connections. Call it again whenever
   * more client nodes are removed.
   * @param isRemoved - gets the subject of a certificate, as Node.js formats it.
   * @internal
   */
  refuseClients(isRemoved: (subject: string) => boolean): void {
    checkFunction("isRemoved", isRemoved);
    this.#clients.isRemoved = isRemoved;
    for (const connection of this.#clients.removed) {
      const reason = "the client node was removed from the cluster";
      // A peer that does not read its last answers must not keep its connection.
      const timer = this.#side.clock.setTimer(CALL_MS, () => connection.close(reason));
      connection.onClose(() => timer.cancel());
      this.#calls.dismiss(connection, reason);
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const id of [...this.#peers.keys()]) this.removePeer(id);
    for (const connection of this.#hellos) connection.close("this node is stopping");
    this.#side.turns.close();
    await Promise.all([this.#servers?.raft.close(), this.#servers?.repl.close()]);
  }

  /** Calls `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Logs that a handshake with a peer was refused. The same refusal is logged as a warning only once in a while, because the
   * search for peers keeps retrying.
   */
  #noteRefusal(error: DisterError): void {
    const { peer, reason } = error.details;
    const { logger, clock } = this.#side;
    const isNew = !isOrdinary(error) && this.#refusals.isNew(String(peer), String(reason), clock.nowMs());
    // If the peer closed the connection without a reply, the cause may be harmless.
    const level = !isNew ? "debug" : isRefusal(error, "closed") ? "info" : "warn";
    logger[level]("hello refused", { peer, reason });
  }

  #isPeerAt(address: string): boolean {
    const source = sourceOf(address);
    const hosts = [...this.#peers.values()].flatMap(({ id, host }) => [
      host,
      this.#addresses.get(id),
      this.#sources.get(id),
    ]);
    return hosts.some((host) => host !== undefined && sourceOf(host) === source);
  }

  #selfWithPorts(info: NodeInfo): NodeInfo {
    const bound = this.ports();
    const { raft, repl, api } = info.ports;
    return { ...info, ports: { raft: raft || bound.raft, repl: repl || bound.repl, api } };
  }

  #take(connection: Connection, { purpose, info, observedAddress }: HandshakeResult): void {
    const isClient = info.role === ROLE.client;
    if (!isClient) this.#onInfo(info, observedAddress);
    if (!isClient && this.#peers.has(info.id)) this.#sources.set(info.id, observedAddress.host);
    if (isClient && purpose !== "repl") return connection.finish("a client node keeps only a connection for calls");
    if (purpose === "hello") {
      connection.listen(() => connection.close("unexpected frame after a hello"));
      const timer = this.#side.clock.setTimer(LIMITS.handshakeTimeoutMs, () =>
        connection.close("the hello is complete"),
      );
      connection.onClose(() => timer.cancel());
      return;
    }
    connection.onClose((reason, code) => {
      if (code !== "invalidInput" || purpose === "snapshot") return;
      this.#side.logger.warn("connection closed after invalid input", { peer: info.id, purpose, reason });
    });
    // A client node can claim any id, so its connection must not affect anything that is tracked by node id.
    if (isClient) {
      this.#reportProgress(connection);
      this.#clients.listen(connection, (frame) => this.#frame(connection, "repl", info, frame));
      return;
    }
    this.#peers.get(info.id)?.reconnectNow();
    if (purpose === "snapshot") {
      void this.#takeSnapshot(connection, info.id);
      return;
    }
    const key = `${purpose} ${info.id}`;
    const older = this.#accepted.get(key);
    this.#accepted.set(key, connection);
    older?.close("replaced by a newer connection");
    connection.onClose(() => {
      if (this.#accepted.get(key) !== connection) return;
      this.#accepted.delete(key);
      if (purpose === "raft" && !this.#closed) this.#peers.get(info.id)?.verify();
    });
    if (purpose === "repl") this.#reportProgress(connection, () => this.#receiver?.peerProgress(info.id));
    connection.listen((frame) => void this.#frame(connection, purpose, info, frame));
  }

  /**
   * While a large frame is still arriving on a connection, periodically sends a `progress` frame back to its sender and calls
   * `onProgress`. On a slow link, one frame can outlast the timeouts of Raft and of the pings, and only the receiver can see that
   * data is flowing.
   */
  #reportProgress(connection: Connection, onProgress?: () => void): void {
    const { clock } = this.#side;
    let last = { frame: -1, atMs: 0 };
    connection.onPartialFrame((frame) => {
      const atMs = clock.nowMs();
      if (frame !== last.frame) last = { frame, atMs };
      if (atMs - last.atMs < PROGRESS_MS) return;
      last = { frame, atMs };
      connection.send(encodeFrame({ kind: FRAME_KIND.progress }, new Uint8Array(0)));
      onProgress?.();
    });
  }

  /** @returns for a call, a promise that resolves when it is answered. */
  #frame(connection: Connection, purpose: "raft" | "repl", info: NodeInfo, frame: Frame): Promise<void> | undefined {
    if (frame.kind === FRAME_KIND.raft) {
      if (info.role === ROLE.client) throw badMessage("a client node cannot send Raft messages");
      const message = decodeRaftMessage(frame.body);
      if (messagePort(message) !== purpose) throw badMessage(`unexpected ${message.type} on the ${purpose} port`);
      this.#receiver?.message(info.id, message);
    } else if (frame.kind === FRAME_KIND.ping) {
      connection.send(encodeFrame({ kind: FRAME_KIND.pong }, frame.body));
    } else if (frame.kind === FRAME_KIND.call && purpose === "repl") {
      return this.#calls.take(connection, info, () => this.#side.self().id, frame);
    } else throw badMessage(`unexpected kind ${frame.kind} on the ${purpose} port`);
    return undefined;
  }

  async #takeSnapshot(connection: Connection, from: NodeId): Promise<void> {
    try {
      if (this.#receiver === undefined) throw unreachable(from, "this node is still starting", false);
      await receiveSnapshotFrom(connection, this.#side.clock, from, this.#receiver);
    } catch (error) {
      const reason = isDisterError(error) ? error.message : `unexpected: ${text(error)}`;
      this.#side.logger.warn("incoming snapshot transfer failed", { peer: from, reason });
      connection.close(reason);
    }
  }
}

function timeoutOf(options: { timeoutMs: number } | undefined): number | undefined {
  if (options === undefined) return undefined;
  checkObject("options", options);
  checkNumber("options.timeoutMs", options.timeoutMs, 0, TIMER_MS_MAX);
  return options.timeoutMs;
}

function text(error: unknown): string {
  return error instanceof Error ? error.message : "not an error";
}

function unreachable(peer: string, reason: string, sent: boolean, cause?: unknown): DisterError {
  return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason, sent }, { cause });
}
