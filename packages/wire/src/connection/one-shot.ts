import { connect, Socket } from "node:net";
import { promisify } from "node:util";
import { deflateRaw, inflateRaw } from "node:zlib";
import { type Clock, DisterError, LIMITS, type Msg } from "@dister/types";
import {
  accepts,
  CONTRACT_CHECKS,
  checkBoolean,
  checkNoSurplus,
  checkPort,
  checkString,
  invalidArgument,
  TIMER_MS_MAX,
} from "@dister/types/internal/arguments";
import { asBuffer } from "@dister/types/internal/platform";
import { systemClock } from "@dister/types/system";
import { badFrame, encodeFrame, FRAME_FLAG, FRAME_KIND, type Frame } from "../codec/frame.ts";
import { FrameDecoder } from "../codec/frame-decoder.ts";
import { decodeMsg, encodeMsg, type OutgoingMsg } from "../codec/msg-codec.ts";

const deflate = promisify(deflateRaw);
const inflate = promisify(inflateRaw);

/** Options of {@link send}. */
export interface SendOptions {
  /** Compresses the frame with raw deflate (RFC 1951) if that makes it smaller. Default: false. */
  readonly compress?: boolean;
}

/** Options of {@link receive}. */
export interface ReceiveOptions {
  /** Timeout for the complete message, in milliseconds; default: none. */
  readonly timeoutMs?: number;
  /** Largest frame body, also after decompression, in bytes; default: `LIMITS.frameBytesMax`. */
  readonly frameBytesMax?: number;
  /** Default: the system clock. */
  readonly clock?: Clock;
}

const checkAddress = accepts.fields({ host: checkString, port: checkPort });
const checkSendOptions = accepts.fields<SendOptions>({ compress: accepts.optional(checkBoolean) });
const checkReceiveOptions = accepts.fields<ReceiveOptions>({
  timeoutMs: accepts.optional(accepts.number(0, TIMER_MS_MAX)),
  frameBytesMax: accepts.optional(accepts.integer(1, LIMITS.frameBytesMax)),
  clock: accepts.optional(CONTRACT_CHECKS.clock),
});

/**
 * Sends one message in one frame; resolves when the kernel has accepted it. For an address, it connects, sends, and
 * closes. There is no handshake, authentication, or encryption.
 * @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_TOO_LARGE`, `DISTER_ERR_PEER_UNREACHABLE`.
 * @example
 * ```js
 * await send({ host: "127.0.0.1", port: 7000 }, { head: 600, body: Buffer.from("hello") });
 * ```
 */
export async function send(
  target: Socket | { readonly host: string; readonly port: number },
  msg: OutgoingMsg,
  options: SendOptions = {},
  ...surplus: undefined[]
): Promise<void> {
  checkNoSurplus(surplus);
  const own = !(target instanceof Socket);
  if (own) checkAddress("target", target);
  checkSendOptions("options", options);
  const frame = await frameOf(msg, options);
  const socket = own ? connect(target) : target;
  await new Promise<void>((resolve, reject) => {
    const failed = (error: Error): void => reject(unreachable(socket, error.message));
    socket.once("error", failed);
    const done = (error?: Error | null): void => {
      socket.off("error", failed);
      if (error == null) resolve();
      else failed(error);
    };
    if (own) {
      // The peer may reset the connection after everything is sent; that error has no effect.
      socket.on("error", () => {});
      socket.end(frame, done);
    } else socket.write(frame, done);
  });
}

async function frameOf(msg: OutgoingMsg, { compress = false }: SendOptions): Promise<Uint8Array> {
  const body = encodeMsg(msg);
  if (compress) {
    const packed = await deflate(body);
    if (packed.length < body.length) {
      return encodeFrame({ kind: FRAME_KIND.msg, flags: FRAME_FLAG.deflated }, packed);
    }
  }
  return encodeFrame({ kind: FRAME_KIND.msg }, body);
}

/**
 * Receives one message and pauses the socket. Data after the message stays in the socket for the next call.
 * @throws DisterError `DISTER_ERR_TIMEOUT`, `DISTER_ERR_FRAME`, `DISTER_ERR_MESSAGE`, or `DISTER_ERR_PEER_UNREACHABLE`
 *   if the socket ends first. The socket is destroyed after any of these errors, but not after `DISTER_ERR_INVALID`.
 * @example
 * ```js
 * const { head, body } = await receive(socket, { timeoutMs: 5_000 });
 * ```
 */
export async function receive(
  socket: Socket,
  options: ReceiveOptions = {},
  ...surplus: undefined[]
): Promise<Msg & { readonly body: Buffer }> {
  checkNoSurplus(surplus);
  if (!(socket instanceof Socket) || socket.readableEncoding !== null) {
    throw invalidArgument("socket", socket, "a Socket of node:net on which setEncoding was not called");
  }
  checkReceiveOptions("options", options);
  const { frameBytesMax = LIMITS.frameBytesMax } = options;
  try {
    const frame = await oneFrame(socket, options, frameBytesMax);
    const msg = decodeMsg(await unpacked(frame, frameBytesMax));
    return { ...msg, body: asBuffer(msg.body) };
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

function oneFrame(
  socket: Socket,
  { timeoutMs, clock = systemClock }: ReceiveOptions,
  bodyBytesMax: number,
): Promise<Frame> {
  const decoder = new FrameDecoder({ bodyBytesMax });
  return new Promise((resolve, reject) => {
    const timer =
      timeoutMs === undefined
        ? undefined
        : clock.setTimer(timeoutMs, () => {
            finish(() => reject(new DisterError("DISTER_ERR_TIMEOUT", { what: "receiving a message", timeoutMs })));
          });
    const finish = (settle: () => void): void => {
      timer?.cancel();
      socket.off("data", received).off("end", ended).off("close", ended).off("error", failed);
      settle();
    };
    const ended = (): void => finish(() => reject(unreachable(socket, "it closed the connection")));
    const failed = (error: Error): void => finish(() => reject(unreachable(socket, error.message)));
    const received = (chunk: Buffer): void => {
      try {
        decoder.feed(chunk);
        const frame = decoder.next();
        if (frame === undefined) return;
        socket.pause();
        finish(() => resolve(frame));
        if (decoder.rest.length > 0) socket.unshift(decoder.rest);
      } catch (error) {
        finish(() => reject(error as Error));
      }
    };
    socket.on("data", received).on("end", ended).on("close", ended).on("error", failed);
    if (socket.destroyed || socket.readableEnded) ended();
    else socket.resume();
  });
}

async function unpacked({ kind, flags, body }: Frame, bytesMax: number): Promise<Uint8Array> {
  if (kind !== FRAME_KIND.msg) throw badFrame(`kind ${kind} is not a message`);
  if ((flags & FRAME_FLAG.deflated) === 0) return body;
  try {
    return await inflate(body, { maxOutputLength: bytesMax });
  } catch (error) {
    const tooLarge = (error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE";
    throw badFrame(tooLarge ? `it inflates to more than ${bytesMax} bytes` : "it cannot be inflated");
  }
}

function unreachable(socket: Socket, reason: string): DisterError {
  const peer = `${socket.remoteAddress ?? "unknown"}:${socket.remotePort ?? 0}`;
  return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason, sent: true });
}
