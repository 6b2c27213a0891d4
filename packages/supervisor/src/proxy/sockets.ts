/** What both protocols do with sockets: connect to a process, join two sockets, and break a connection off. */
import { type ServerOpts, Socket, type SocketConstructorOpts } from "node:net";
import { isResourceExhaustion } from "../core/blame.ts";
import type { Capacity, ConnectionRecord } from "./capacity.ts";
import { joined } from "./message-reader.ts";

type Written = (error?: Error | null) => void;

/**
 * The options of a server for callers. TCP keep-alive detects a caller whose machine is gone, because a long-lived connection has
 * no time limit. The high-water mark keeps Node.js from buffering bytes that the proxy does not count.
 */
export const CALLER_SOCKETS: ServerOpts = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: 60_000,
  highWaterMark: 1,
};
/** Node.js reads once more from a paused socket of a caller, up to this many bytes. */
const READ_AHEAD_BYTES = 64 * 1_024;
/** Each read from a process lands here, and is copied at once. Such a socket reads nothing ahead while it is paused. */
const SHARED_READ_BUFFER = Buffer.allocUnsafeSlow(32 * 1_024);
const SMALL_READ_BUFFER = SHARED_READ_BUFFER.subarray(0, 3 * 1_024);

/**
 * A connection to a process. It keeps reading after a write has failed: a program may answer an upload early, for example with
 * 413, and close its connection. An ordinary socket would destroy itself at the next write, with that reply still unread.
 */
export class ProgramSocket extends Socket {
  readonly port: number;
  /** The first error of the system on this connection. */
  error: NodeJS.ErrnoException | undefined;

  constructor(port: number, capacity: Capacity) {
    const onread = { buffer: () => (capacity.isTight ? SMALL_READ_BUFFER : SHARED_READ_BUFFER), callback: receive };
    super({ allowHalfOpen: true, noDelay: true, highWaterMark: 1, onread } as SocketConstructorOpts);
    this.port = port;
    this.on("error", noteError).connect(port, "127.0.0.1");
  }

  /** Why the connection could not be opened: for lack of something in `dister run` or its machine, or because of the process. */
  get refusal(): "resourceExhaustion" | "refused" {
    return isResourceExhaustion(this.error) ? "resourceExhaustion" : "refused";
  }

  override _write(chunk: Buffer, encoding: BufferEncoding, written: Written): void {
    super._write(chunk, encoding, this.#forgiving(written));
  }

  override _writev(chunks: { chunk: Buffer; encoding: BufferEncoding }[], written: Written): void {
    super._writev!(chunks, this.#forgiving(written));
  }

  #forgiving(written: Written): Written {
    return (error) => {
      this.error ??= error ?? undefined;
      written();
    };
  }
}

function receive(this: Socket, count: number): boolean {
  this.emit("data", joined([SHARED_READ_BUFFER.subarray(0, count)]));
  return true;
}

function noteError(this: ProgramSocket, error: Error): void {
  this.error ??= error;
}

/** Whether the system takes no more bytes for a socket at present. The event `drain` follows when it does again. */
export function isBlocked(socket: Socket): boolean {
  return socket.writableLength > 0 && socket.writableNeedDrain;
}

/** Pauses or resumes the reading from a socket. */
export function setPaused(socket: Socket, isPaused: boolean): void {
  if (isPaused === socket.isPaused()) return;
  if (isPaused) socket.pause();
  else socket.resume();
}

/** Returns the most bytes that wait in the socket of a caller, in both directions. */
export function heldBytesOf(caller: Socket): number {
  return caller.writableLength + (caller.isPaused() ? READ_AHEAD_BYTES : 0);
}

/** Passes bytes in both directions, with backpressure. A half-close is passed on as a half-close, and a failure as a reset. */
export function splice(caller: Socket, program: ProgramSocket, capacity: Capacity, record: ConnectionRecord): void {
  const pass = (from: Socket, to: Socket): void => {
    const update = (): void => {
      setPaused(from, isBlocked(to));
      // After the last byte of the program, the caller gets only the time of any idle connection.
      const isOver = program.readableEnded && caller.writableLength === 0;
      capacity.progress(record);
      capacity.update(record, {
        phase: isOver ? "idle" : "lasting",
        heldBytes: heldBytesOf(caller) + program.writableLength,
        isBlocked: isBlocked(caller) || isBlocked(program),
        hasTimeLimit: isOver,
      });
    };
    from.on("data", (bytes) => {
      to.write(bytes);
      // A failed write does not close the program's socket, and no read would do so after its end.
      if (program.error !== undefined && program.readableEnded) reset(caller);
      update();
    });
    to.on("drain", update);
    const end = (): void => {
      to.end(update);
      update();
    };
    if (from.readableEnded) end();
    from.on("end", end);
    from.on("close", () => (from.readableEnded ? to.destroySoon() : reset(to)));
    update();
  };
  pass(caller, program);
  pass(program, caller);
}

/** Closes a connection with a reset, so that the peer cannot mistake what it has received for a complete message. */
export function reset(socket: Socket): void {
  // Node.js cannot reset a socket that it is shutting down, and would leave its descriptor open.
  if (socket.writable && !socket.connecting) socket.resetAndDestroy();
  else socket.destroy();
}

/** A listener for errors that are handled at the `close` event, which follows each of them. */
export function ignoreError(): void {}
