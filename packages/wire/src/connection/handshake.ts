import type { Socket } from "node:net";
import {
  type Clock,
  DisterError,
  isDisterError,
  type Logger,
  type NodeId,
  type NodeInfo,
  type ObservedAddress,
  type Rng,
  ROLE,
} from "@dister/types";
import { isHexId, REMOVED_REASON } from "@dister/types/internal";
import { encodeFrame, FRAME_KIND, type FrameKind } from "../codec/frame.ts";
import { decodeMsg, encodeMsg } from "../codec/msg-codec.ts";
import { MSG_HEAD } from "../codec/msg-head.ts";
import {
  type Credential,
  commonVersion,
  decodePreface,
  encodePreface,
  NONCE_BYTES,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  type Preface,
  type ProofRole,
  type Purpose,
  SECRET_TLS_VERSION,
  type Secret,
  type Transcript,
} from "../codec/preface.ts";
import { isClientCertificate } from "../tls/peer-certificate.ts";
import type { PeerTls } from "../tls/peer-tls.ts";
import { connectWithKey, type KeyAcceptor } from "../tls/shared-key-tls.ts";
import type { Connection } from "./connection.ts";

/** Configuration of this side of a handshake. */
export interface HandshakeSide {
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly group: string;
  readonly secrets: Secrets;
  readonly tls: PeerTls | undefined;
  /** Returns this node's current info. It is called for every handshake. */
  readonly self: () => NodeInfo;
}

/**
 * The shared secrets of a node. A client node has only the client secret. A server that has a server secret accepts client nodes
 * only if it also has the client secret. In each list, the first secret is used for dialing, and all are accepted.
 */
export interface Secrets {
  readonly server: readonly Secret[];
  readonly client: readonly Secret[];
}

/**
 * Identity of the peer, authenticated if a secret or TLS is in use. A peer with the credentials of a client node is
 * accepted only with the role of a client node.
 */
export interface HandshakeResult {
  readonly purpose: Purpose;
  /**
   * The node info that the peer has sent. If its `ip` is empty, or the peer is a client node, `ip` is the address that the
   * connection comes from.
   */
  readonly info: NodeInfo;
  readonly observedAddress: ObservedAddress;
}

/** The refusals that logic tells apart. The error of such a refusal has the key as `details.refusal`, and the text as `details.reason`. */
const REFUSALS = {
  otherGroup: "it belongs to another group",
  otherCluster: "it belongs to another cluster",
  itself: "this is the node itself",
  closed: "it closed the connection: different group or secret, TLS or certificate not accepted, or not a node",
  removed: `it was ${REMOVED_REASON}`,
} as const;
type RefusalCode = keyof typeof REFUSALS;
/** What a listener tells a client node that was removed. The text is part of the protocol. */
export const REMOVED_REFUSAL: string = REFUSALS.removed;
/** The reason that a listener gives to a client node for which it has no room. */
const FULL_REASON = /^[ -~]{1,300}$/;

/** True if `error` is a refused handshake with this code. With `full`, the listener has no room for another client node. */
export function isRefusal(error: unknown, code: RefusalCode | "full"): boolean {
  return isDisterError(error, "DISTER_ERR_HANDSHAKE") && error.details["refusal"] === code;
}

/**
 * Returns true for refusals that need no warning: the peer belongs to another group on the same network, or it is this node
 * itself, as happens when all nodes use the same list of peers.
 */
export function isOrdinary(error: unknown): boolean {
  return isRefusal(error, "otherGroup") || isRefusal(error, "itself");
}

/** The reason with which either side closes a connection whose handshake is late. */
export const TOO_LONG = "the handshake took too long";

/** The proof covers the name of the group, so a wrong group cannot be told from a wrong secret. */
const WRONG_PROOF = "its proof of the secret is wrong: it has another secret or another group";

const NEWEST: Pick<Preface, "versionMin" | "versionMax"> = {
  versionMin: PROTOCOL_VERSION_MIN,
  versionMax: PROTOCOL_VERSION_MAX,
};

/**
 * Performs the handshake of the dialing side. The caller limits its time by closing the connection, as on the listening side.
 * @param peer - name of the peer for errors and log lines.
 * @param options - `expected` is the required id of the peer.
 * @throws DisterError `DISTER_ERR_HANDSHAKE`; the connection is closed then.
 */
export function dialHandshake(
  connection: Connection,
  side: HandshakeSide,
  peer: string,
  options: { readonly purpose: Purpose; readonly expected?: NodeId | undefined },
): Promise<HandshakeResult> {
  return guarded(connection, peer, async () => {
    const credential = credentialOf(side.secrets);
    const secret = credential === "none" ? undefined : side.secrets[credential][0];
    const transcript = await exchangeAsDialer(connection, side, peer, { purpose: options.purpose, credential });
    if (secret !== undefined) {
      connection.send(encodeFrame({ kind: FRAME_KIND.proof }, secret.prove("dialer", transcript)));
      const proof = await readKind(connection, FRAME_KIND.proof);
      if (!secret.accepts(proof, "listener", transcript)) throw refused(peer, WRONG_PROOF);
    }
    const parties = await encrypted({ connection, side, peer, transcript, secret }, connectWithKey);
    sendHello(parties, "dialer", Buffer.from(options.expected ?? "", "ascii"));
    const { info, observedAddress, body } = await readHello(parties, "listener");
    const own = side.self();
    const clientReason = Buffer.from(body).toString("latin1");
    if (body.length > 0 && (own.role !== ROLE.client || !FULL_REASON.test(clientReason))) throw badHello("a body");
    const code = info.group === side.group ? refusalOf(own, info, options.purpose) : "otherGroup";
    if (code !== undefined) throw refusedAs(peer, code);
    if (options.expected !== undefined && info.id !== options.expected) {
      throw refused(peer, `another node answers there: ${info.id}`);
    }
    if (clientReason === REMOVED_REFUSAL) throw refusedAs(peer, "removed");
    if (body.length > 0) throw refusedAsFull(peer, clientReason);
    return { purpose: options.purpose, info, observedAddress };
  });
}

/**
 * Performs the handshake of the listening side. It sends nothing before it receives a preface, and closes the
 * connection without a reply if the group or the secret is wrong.
 * @param options - `clientRefusal` returns why a client node is refused; undefined if it is accepted.
 * @throws DisterError `DISTER_ERR_HANDSHAKE`; the connection is closed then.
 */
export function acceptHandshake(
  connection: Connection,
  side: HandshakeSide,
  options: {
    readonly purposes: readonly Purpose[];
    readonly clientRefusal: () => string | undefined;
    readonly keyAcceptor: KeyAcceptor;
  },
): Promise<HandshakeResult> {
  const peer = connection.remoteAddress;
  return guarded(connection, peer, async () => {
    const { transcript, purpose, credential } = await exchangeAsListener(connection, side, peer, options.purposes);
    let secret: Secret | undefined;
    if (credential !== "none") {
      const proof = await readKind(connection, FRAME_KIND.proof);
      secret = side.secrets[credential].find((one) => one.accepts(proof, "dialer", transcript));
      if (secret === undefined) throw refused(peer, WRONG_PROOF);
      connection.send(encodeFrame({ kind: FRAME_KIND.proof }, secret.prove("listener", transcript)));
    }
    const startTls: StartTls = (socket, key) => options.keyAcceptor.accept(socket, key);
    const parties = await encrypted({ connection, side, peer, transcript, secret }, startTls);
    const { info, observedAddress, body } = await readHello(parties, "dialer");
    if (info.group !== side.group) throw refusedAs(peer, "otherGroup");
    if (info.role !== ROLE.client && hasClientCredentials(connection, side, credential)) {
      throw refused(peer, "it has the credentials of a client node but another role");
    }
    const expectedId = readExpectedId(body, purpose);
    // The peer belongs to the group, so it gets a reply that lets it report the reason for a refusal.
    const clientReason = info.role === ROLE.client ? options.clientRefusal() : undefined;
    sendHello(parties, "listener", Buffer.from(clientReason ?? "", "ascii"));
    const own = side.self();
    const code = refusalOf(own, info, purpose);
    let error: DisterError;
    if (code !== undefined) error = refusedAs(peer, code);
    else if ((expectedId ?? own.id) !== own.id) error = refused(peer, `it expects another node: ${expectedId}`);
    else if (clientReason === REMOVED_REFUSAL) error = refusedAs(peer, "removed");
    else if (clientReason !== undefined)
      error = refusedAsFull(peer, `this server refuses client nodes, because ${clientReason}`);
    else return { purpose, info, observedAddress };
    connection.finish(String(error.details["reason"]));
    throw error;
  });
}

async function exchangeAsDialer(
  connection: Connection,
  side: HandshakeSide,
  peer: string,
  { purpose, credential }: Pick<Preface, "purpose" | "credential">,
): Promise<Transcript> {
  const own: Preface = { ...NEWEST, purpose, credential, nonce: side.rng.bytes(NONCE_BYTES) };
  const dialer = encodePreface(own);
  connection.send(encodeFrame({ kind: FRAME_KIND.preface }, dialer));
  const listener = await readKind(connection, FRAME_KIND.preface);
  const theirs = decodePreface(listener);
  checkVersion(own, theirs, peer);
  if (theirs.purpose !== purpose) throw refused(peer, "it replied with another purpose");
  if (theirs.credential !== own.credential) throw refused(peer, secretReason(theirs.credential));
  return { dialer, listener, group: side.group, channel: connection.channel };
}

async function exchangeAsListener(
  connection: Connection,
  side: HandshakeSide,
  peer: string,
  purposes: readonly Purpose[],
): Promise<{ transcript: Transcript; purpose: Purpose; credential: Credential }> {
  const dialer = await readKind(connection, FRAME_KIND.preface);
  const theirs = decodePreface(dialer);
  const { purpose, credential } = theirs;
  if (!purposes.includes(purpose)) throw refused(peer, `this port does not accept ${purpose} connections`);
  const accepted = credential === "none" ? credentialOf(side.secrets) === "none" : side.secrets[credential].length > 0;
  if (!accepted) throw refused(peer, secretReason(credential));
  const own: Preface = { ...NEWEST, purpose, credential, nonce: side.rng.bytes(NONCE_BYTES) };
  const listener = encodePreface(own);
  connection.send(encodeFrame({ kind: FRAME_KIND.preface }, listener));
  try {
    checkVersion(own, theirs, peer);
  } catch (error) {
    // The peer gets the supported versions from the preface that was just sent.
    connection.finish("no common version");
    throw error;
  }
  return { transcript: { dialer, listener, group: side.group, channel: connection.channel }, purpose, credential };
}

/** Credential that a node uses when it dials. */
function credentialOf({ server, client }: Secrets): Credential {
  return server.length > 0 ? "server" : client.length > 0 ? "client" : "none";
}

/** True if the peer has the secret or the certificate of a client node. */
function hasClientCredentials(connection: Connection, side: HandshakeSide, credential: Credential): boolean {
  const isClient = side.tls !== undefined && isClientCertificate(connection.certificateNames, side.group);
  return isClient || credential === "client";
}

function checkVersion(own: Preface, theirs: Preface, peer: string): void {
  if (commonVersion(own, theirs) !== undefined) return;
  const versions = `it supports protocol versions ${theirs.versionMin} to ${theirs.versionMax}, this node ${own.versionMin} to ${own.versionMax}`;
  throw refused(peer, `it is ${theirs.versionMin > own.versionMax ? "a newer" : "an older"} release: ${versions}`);
}

function secretReason(theirs: Credential): string {
  if (theirs === "none") return "it has no secret";
  return `it has a ${theirs === "server" ? "Secret" : "ClientSecret"} and this node has none`;
}

function refusalOf(own: NodeInfo, theirs: NodeInfo, purpose: Purpose): RefusalCode | undefined {
  if (theirs.id === own.id) return "itself";
  const otherCluster = own.cluster !== "" && theirs.cluster !== "" && own.cluster !== theirs.cluster;
  return purpose !== "hello" && otherCluster ? "otherCluster" : undefined;
}

interface Parties {
  readonly connection: Connection;
  readonly side: HandshakeSide;
  readonly peer: string;
  readonly transcript: Transcript;
  /** The shared secret that both sides of the handshake have proven to know; undefined if the connection uses no secret. */
  readonly secret: Secret | undefined;
}

type StartTls = (socket: Socket, key: Uint8Array) => Promise<Socket>;

/**
 * Starts TLS with a key from the proven secret, unless the connection has TLS already or the peer is too old. The proofs cover both
 * prefaces, so nobody between two nodes can make one of them look old.
 * @returns the parties with a transcript that binds the hellos to the TLS connection.
 */
async function encrypted(parties: Parties, start: StartTls): Promise<Parties> {
  const { connection, side, transcript, secret } = parties;
  const version = commonVersion(decodePreface(transcript.dialer), decodePreface(transcript.listener))!;
  if (secret === undefined || side.tls !== undefined || version < SECRET_TLS_VERSION) return parties;
  await connection.encrypt((socket) => start(socket, secret.tlsKey(transcript)));
  return { ...parties, transcript: { ...transcript, channel: connection.channel } };
}

function sendHello({ connection, side, transcript, secret }: Parties, role: ProofRole, body: Uint8Array): void {
  const head = role === "dialer" ? MSG_HEAD.raftHi : MSG_HEAD.raftHi2;
  const hello = encodeMsg({ head, info: side.self(), body });
  const sealed = secret === undefined ? hello : secret.seal(hello, role, transcript);
  connection.send(encodeFrame({ kind: FRAME_KIND.hello }, sealed));
}

async function readHello(
  { connection, peer, transcript, secret }: Parties,
  role: ProofRole,
): Promise<Pick<HandshakeResult, "info" | "observedAddress"> & { readonly body: Uint8Array }> {
  const sealed = await readKind(connection, FRAME_KIND.hello);
  const hello = secret === undefined ? sealed : secret.unseal(sealed, role, transcript);
  if (hello === undefined) throw refused(peer, "its hello is not authenticated with the secret");
  const { head, info, body } = decodeMsg(hello);
  if (head !== (role === "dialer" ? MSG_HEAD.raftHi : MSG_HEAD.raftHi2)) throw badHello(`the head ${head}`);
  // Use the observed address for a client node, not the one it claims. No node dials that address, but the audit trail records
  // it.
  const observedAddress = { host: connection.remoteAddress, named: info.ip !== "" && info.role !== ROLE.client };
  return { info: observedAddress.named ? info : { ...info, ip: observedAddress.host }, observedAddress, body };
}

/**
 * Returns the id of the node that the dialer expects to reach. Only a `hello` connection can omit it, so that any other
 * connection is refused if it is relayed to a different node.
 */
function readExpectedId(body: Uint8Array, purpose: Purpose): NodeId | undefined {
  if (body.length === 0 && purpose === "hello") return undefined;
  const id = Buffer.from(body).toString("latin1");
  if (!isHexId(id)) throw badHello(`no expected node id, which ${purpose} requires`);
  return id;
}

function badHello(what: string): DisterError {
  return new DisterError("DISTER_ERR_MESSAGE", { reason: `a hello has ${what}` });
}

async function readKind(connection: Connection, kind: FrameKind): Promise<Uint8Array> {
  const frame = await connection.read();
  if (frame.kind !== kind) {
    throw new DisterError("DISTER_ERR_MESSAGE", {
      reason: `got kind ${frame.kind} in the handshake, expected ${kind}`,
    });
  }
  return frame.body;
}

/** Runs a handshake. Any failure closes the connection, and is reported as `DISTER_ERR_HANDSHAKE`. */
async function guarded(
  connection: Connection,
  peer: string,
  run: () => Promise<HandshakeResult>,
): Promise<HandshakeResult> {
  try {
    const result = await run();
    connection.allowLargeFrames();
    return result;
  } catch (error) {
    const failure = asHandshakeError(error, peer, connection);
    if (!connection.finishing) connection.close(String(failure.details["reason"]));
    throw failure;
  }
}

function asHandshakeError(error: unknown, peer: string, { closed, isClosedByPeer }: Connection): DisterError {
  if (isDisterError(error, "DISTER_ERR_HANDSHAKE")) return error;
  if (isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE")) {
    return closed === undefined || isClosedByPeer ? refusedAs(peer, "closed") : refused(peer, closed);
  }
  if (isDisterError(error)) return refused(peer, error.message);
  throw error;
}

function refused(peer: string, reason: string): DisterError {
  return new DisterError("DISTER_ERR_HANDSHAKE", { peer, reason });
}

function refusedAsFull(peer: string, reason: string): DisterError {
  return new DisterError("DISTER_ERR_HANDSHAKE", { peer, reason, refusal: "full" });
}

function refusedAs(peer: string, refusal: RefusalCode): DisterError {
  const details = { peer, reason: REFUSALS[refusal], refusal };
  return new DisterError("DISTER_ERR_HANDSHAKE", refusal === "itself" ? { ...details, itself: true } : details);
}
