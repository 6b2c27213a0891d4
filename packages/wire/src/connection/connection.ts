import type { Socket } from "node:net";
import { DisterError, isDisterError, LIMITS } from "@dister/types";
import { invariant } from "@dister/types/internal";
import type { Frame } from "../codec/frame.ts";
import { FrameDecoder } from "../codec/frame-decoder.ts";
import { certificateNamesOf, certificateSubjectOf, channelOf } from "../tls/peer-tls.ts";
import { looksLikeTls, tlsReason } from "../tls/tls-reason.ts";

/** Largest frame body during the handshake, in bytes; the largest hello is below 3 KiB. */
export const HANDSHAKE_FRAME_BYTES_MAX = 4 * 1024;
const KEEP_ALIVE_MS = 5_000;
/** Frames below this total size are copied into one buffer, which is cheaper than a vectored write. */
const JOIN_BYTES_MAX = 64 * 1024;
/**
 * After handling this many bytes of frames, a connection yields to the event loop. Node.js would otherwise read up to 2 MiB in
 * one turn.
 */
const TURN_BYTES = 32 * 1024;

/**
 * How far frames that must not be lost may exceed `LIMITS.sendQueueBytesMax`, in bytes. It is enough to tell each of
 * `LIMITS.peerCallsMax` calls that its answer did not fit.
 */
const RESERVE_BYTES = 4 * 1024 * 1024;
const CLOSED_BY_PEER = "the peer closed the connection";

/** Why a connection was closed: the peer closed or reset it, the peer sent invalid input, or anything else. */
export type CloseCode = "byPeer" | "invalidInput" | "other";

/** `reason` is a text for people. Logic reads only `code`. */
type CloseListener = (reason: string, code: CloseCode) => void;

interface Reader {
  resolve(frame: Frame): void;
  reject(error: Error): void;
}

/**
 * Sends and receives frames over one socket. Frames sent in the same turn of the event loop share one write. Received frames are
 * read one by one with {@link read}, which applies backpressure, or passed to the handler of {@link listen}.
 *
 * A connection is open, finishing (sending its last frames), or closed, and never reopens. It has at most one consumer at a time:
 * a pending `read` or the handler. Without a consumer, or while suspended, it stops reading from the socket.
 */
export class Connection {
  #socket: Socket;
  readonly #decoder = new FrameDecoder({ bodyBytesMax: HANDSHAKE_FRAME_BYTES_MAX });
  readonly #closeListeners = new Set<CloseListener>();
  #queue: Uint8Array[] = [];
  #queueBytes = 0;
  #flushing: NodeJS.Immediate | undefined;
  #reader: Reader | undefined;
  #handler: ((frame: Frame) => void) | undefined;
  #onPartialFrame: ((frameNumber: number) => void) | undefined;
  #onGrowth: (() => void) | undefined;
  #isSuspended = false;
  /** Estimated memory of the running calls that arrived on this connection. */
  #callBytes = 0;
  /** Number of frames received so far. */
  #frameCount = 0;
  /** Bytes passed to the handler since the connection last yielded to the event loop. */
  #handledBytes = 0;
  #closed: string | undefined;
  #closeCode: CloseCode = "other";
  #finishing = false;
  #hasSent = false;
  #certificateNames: string | undefined;
  #certificateSubject: string | undefined;

  /** Takes ownership of a connected or connecting socket, plain or TLS. */
  constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.once("data", (chunk: Uint8Array) => {
      if (looksLikeTls(chunk)) this.close("it uses TLS, but Tls is not set on this node");
    });
    this.#attach(socket);
  }

  #attach(socket: Socket): void {
    socket.on("data", (chunk: Uint8Array) => this.#received(chunk));
    socket.on("error", (error) => this.#failed(error));
    socket.on("end", () => this.close(CLOSED_BY_PEER, "byPeer"));
    socket.on("close", () => this.close(CLOSED_BY_PEER, "byPeer"));
  }

  #failed(error: NodeJS.ErrnoException): void {
    this.close(tlsReason(error) ?? error.code ?? error.message, error.code === "ECONNRESET" ? "byPeer" : "other");
  }

  /**
   * Sends the queued frames, and continues over the TLS socket that `start` makes of the plain one. Send and read nothing meanwhile.
   * @throws DisterError `DISTER_ERR_PEER_UNREACHABLE` if TLS fails or the connection closes.
   */
  async encrypt(start: (socket: Socket) => Promise<Socket>): Promise<void> {
    // Plain bytes that are still in the decoder would later pass for encrypted ones.
    if (this.#decoder.heldBytes > 0) this.close("it sent plain data where TLS must start", "invalidInput");
    if (this.#closed !== undefined) throw closedError(this.#closed);
    this.flush();
    const { promise, resolve, reject } = Promise.withResolvers<Socket>();
    const closed = (reason: string): void => reject(closedError(reason));
    this.onClose(closed);
    start(this.#socket.pause().removeAllListeners("data")).then(resolve, (error: Error) => this.#failed(error));
    this.#socket = await promise;
    this.#closeListeners.delete(closed);
    this.#attach(this.#socket);
  }

  /** Why the connection was closed; undefined while it is open. */
  get closed(): string | undefined {
    return this.#closed;
  }

  /** True if the peer has closed or reset the connection. */
  get isClosedByPeer(): boolean {
    return this.#closeCode === "byPeer";
  }

  /** True after {@link finish}: the connection closes when its queue is sent. */
  get finishing(): boolean {
    return this.#finishing;
  }

  /** True until TCP has connected. */
  get isConnecting(): boolean {
    return this.#socket.connecting;
  }

  /** True once this side has sent a frame. */
  get hasSent(): boolean {
    return this.#hasSent;
  }

  /** Bytes in the send queue. */
  get queuedBytes(): number {
    return this.#queueBytes + this.#socket.writableLength;
  }

  /**
   * The memory that this connection holds, in bytes: received data that is not decoded yet, calls that are still being handled,
   * and frames that wait to be sent.
   */
  get heldBytes(): number {
    return this.#decoder.heldBytes + this.#callBytes + this.queuedBytes;
  }

  /** Address of the peer, IPv4 without the IPv6 prefix; empty if the socket is closed. */
  get remoteAddress(): string {
    return (this.#socket.remoteAddress ?? "").replace(/^::ffff:/, "");
  }

  /** Keying material that only the two ends of a TLS connection have; empty without TLS. Needs an open connection. */
  get channel(): Uint8Array {
    return channelOf(this.#socket);
  }

  /** Names in the certificate of the peer; undefined without TLS. Needs an open connection. */
  get certificateNames(): string | undefined {
    this.#certificateNames ??= certificateNamesOf(this.#socket);
    return this.#certificateNames;
  }

  /** Subject of the peer's certificate; empty without one. Needs an open connection. */
  get certificateSubject(): string {
    this.#certificateSubject ??= certificateSubjectOf(this.#socket) ?? "";
    return this.#certificateSubject;
  }

  /** Allows frames up to `LIMITS.frameBytesMax`, after the handshake. */
  allowLargeFrames(): void {
    this.#decoder.bodyBytesMax = LIMITS.frameBytesMax;
  }

  /** Calls the listener once when the connection closes, immediately if it is closed. */
  onClose(listener: CloseListener): void {
    if (this.#closed === undefined) this.#closeListeners.add(listener);
    else listener(this.#closed, this.#closeCode);
  }

  /** Calls the listener whenever bytes arrive that do not complete their frame, with the number of that frame. */
  onPartialFrame(listener: (frameNumber: number) => void): void {
    this.#onPartialFrame = listener;
  }

  /** Calls the listener whenever {@link heldBytes} of the open connection can have grown. It may close the connection. */
  onGrowth(listener: () => void): void {
    this.#onGrowth = listener;
  }

  /** Adds the memory of a call to {@link heldBytes} when the call starts. Pass a negative number when it ends. */
  addCallBytes(bytes: number): void {
    this.#callBytes += bytes;
    if (bytes > 0) this.#grown();
  }

  /** Passes no frames to the handler until {@link resume}. */
  suspend(): void {
    this.#isSuspended = true;
  }

  resume(): void {
    if (!this.#isSuspended) return;
    this.#isSuspended = false;
    this.#socket.resume();
    this.#drain();
  }

  /**
   * Queues a frame that must not be lost. If even the reserve of the queue is used up, the connection is closed. So the frame is
   * either sent, or both sides see the connection close.
   */
  send(frame: Uint8Array): void {
    if (this.#enqueue(frame, LIMITS.sendQueueBytesMax + RESERVE_BYTES)) this.#flushSoon();
    else this.close("the send queue is full, because the peer does not read");
  }

  /**
   * Queues a frame if there is room for it.
   * @returns false if the frame is dropped: the connection is closed or `LIMITS.sendQueueBytesMax` is reached.
   */
  trySend(frame: Uint8Array): boolean {
    const isQueued = this.tryQueue(frame);
    if (isQueued) this.#flushSoon();
    return isQueued;
  }

  /** As {@link trySend}, for a caller that calls {@link flush} itself. */
  tryQueue(frame: Uint8Array): boolean {
    return this.#enqueue(frame, LIMITS.sendQueueBytesMax);
  }

  #flushSoon(): void {
    this.#flushing ??= setImmediate(() => this.flush());
  }

  #enqueue(frame: Uint8Array, bytesMax: number): boolean {
    if (this.#closed !== undefined || this.queuedBytes + frame.length > bytesMax) return false;
    this.#hasSent = true;
    this.#queue.push(frame);
    this.#queueBytes += frame.length;
    this.#grown();
    return true;
  }

  /** Sends a frame; resolves when the kernel has accepted it, rejects if the connection closes first. */
  write(frame: Uint8Array): Promise<void> {
    this.flush();
    return new Promise((resolve, reject) => {
      const closed = (reason: string): void => reject(closedError(reason));
      this.onClose(closed);
      if (this.#closed !== undefined) return;
      this.#socket.write(frame, (error) => {
        this.#closeListeners.delete(closed);
        if (error == null) resolve();
        else reject(closedError(error.message));
      });
    });
  }

  /**
   * Reads the next frame; one reader at a time. Later data stays in the kernel, so a slow reader slows the sender.
   * @throws DisterError `DISTER_ERR_PEER_UNREACHABLE` if the connection closes.
   */
  read(): Promise<Frame> {
    invariant(this.#reader === undefined && this.#handler === undefined, "a connection has one reader");
    return new Promise((resolve, reject) => {
      if (this.#closed !== undefined) {
        reject(closedError(this.#closed));
        return;
      }
      this.#reader = { resolve, reject };
      this.#socket.resume();
      this.#drain();
    });
  }

  /** Passes all further frames to a handler. A `DISTER_ERR_MESSAGE` error from it closes the connection. */
  listen(handler: (frame: Frame) => void): void {
    invariant(this.#reader === undefined && this.#handler === undefined, "a connection has one reader");
    this.#handler = handler;
    this.#socket.resume();
    this.#drain();
  }

  /** Closes immediately and drops the queue; does nothing if already closed. */
  close(reason: string, code: CloseCode = "other"): void {
    if (this.#closed !== undefined) return;
    this.#closed = reason;
    this.#closeCode = code;
    this.#socket.destroy();
    this.#queue = [];
    this.#queueBytes = 0;
    this.#reader?.reject(closedError(reason));
    this.#reader = undefined;
    for (const listener of this.#closeListeners) listener(reason, code);
    this.#closeListeners.clear();
  }

  /** Closes after the queue is sent. */
  finish(reason: string): void {
    if (this.#closed !== undefined) return;
    this.#finishing = true;
    this.flush();
    this.#socket.end(() => this.close(reason));
  }

  /** Sends the queued frames now. */
  flush(): void {
    clearImmediate(this.#flushing);
    this.#flushing = undefined;
    if (this.#closed !== undefined || this.#queue.length === 0) return;
    const frames = this.#queue;
    const bytes = this.#queueBytes;
    this.#queue = [];
    this.#queueBytes = 0;
    if (frames.length === 1) this.#socket.write(frames[0]!);
    else if (bytes <= JOIN_BYTES_MAX) this.#socket.write(Buffer.concat(frames, bytes));
    else {
      this.#socket.cork();
      for (const frame of frames) this.#socket.write(frame);
      this.#socket.uncork();
    }
  }

  #received(chunk: Uint8Array): void {
    if (this.#closed !== undefined) return;
    const frameCount = this.#frameCount;
    this.#decoder.feed(chunk);
    this.#drain();
    if (this.#frameCount === frameCount) this.#onPartialFrame?.(frameCount);
    this.#grown();
  }

  #grown(): void {
    if (this.#closed === undefined) this.#onGrowth?.();
  }

  #drain(): void {
    while (this.#closed === undefined) {
      if (this.#isSuspended || (this.#handler === undefined && this.#reader === undefined)) {
        this.#socket.pause();
        return;
      }
      const frame = this.#guarded(() => this.#decoder.next());
      if (frame === undefined) return;
      this.#frameCount++;
      const reader = this.#reader;
      this.#reader = undefined;
      if (reader !== undefined) reader.resolve(frame);
      else this.#handle(frame);
    }
  }

  #handle(frame: Frame): void {
    this.#handledBytes += frame.body.length;
    if (this.#handledBytes >= TURN_BYTES) {
      this.#handledBytes = 0;
      this.#socket.pause();
      setImmediate(() => this.#isSuspended || this.#socket.resume());
    }
    this.#guarded(() => this.#handler?.(frame));
  }

  /** Closes the connection on invalid input. Any other error is a bug and propagates. */
  #guarded<T>(run: () => T): T | undefined {
    try {
      return run();
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_FRAME") && !isDisterError(error, "DISTER_ERR_MESSAGE")) throw error;
      this.close(error.message, "invalidInput");
      return undefined;
    }
  }
}

function closedError(reason: string): DisterError {
  return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: "at the other end", reason, sent: true });
}
