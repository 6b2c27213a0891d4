/** What both protocols do with sockets: connect to a process, join two sockets, and break a connection off. */
import { Socket } from "node:net";

type Written = (error?: Error | null) => void;

/**
 * A socket that keeps reading after a write has failed. A program may answer an upload early, for example with 413, and close
 * its connection. An ordinary socket would destroy itself at the next write, with that reply still unread.
 */
export class UploadSocket extends Socket {
  override _write(chunk: Buffer, encoding: BufferEncoding, written: Written): void {
    super._write(chunk, encoding, () => written());
  }

  override _writev(chunks: { chunk: Buffer; encoding: BufferEncoding }[], written: Written): void {
    super._writev!(chunks, () => written());
  }
}

/**
 * Opens a connection to a process. Calls `settle` once: with true when the connection is open, or with false when it has failed
 * or the socket was destroyed before.
 */
export function connectToProcess(port: number, settle: (isOpen: boolean) => void, Kind = Socket): Socket {
  const socket = new Kind({ allowHalfOpen: true });
  const fail = (): void => settle(false);
  socket.on("error", ignoreError).on("close", fail);
  return socket.connect(port, "127.0.0.1", () => {
    socket.off("close", fail).setNoDelay(true);
    settle(true);
  });
}

/** Passes bytes in both directions, with backpressure. A half-close is passed on as a half-close, and a failure as a reset. */
export function splice(caller: Socket, program: Socket): void {
  const pass = (from: Socket, to: Socket): void => {
    from.pipe(to);
    from.on("close", () => (from.readableEnded ? to.destroySoon() : breakOff(to)));
  };
  pass(caller, program);
  pass(program, caller);
}

/** Closes a connection with a reset, so that the peer cannot mistake what it has received for a complete message. */
export function breakOff(socket: Socket): void {
  // Node.js cannot reset a socket that it is shutting down, and would leave its descriptor open.
  if (socket.writable && !socket.connecting) socket.resetAndDestroy();
  else socket.destroy();
}

/** A listener for errors that are handled at the `close` event, which follows each of them. */
export function ignoreError(): void {}

/** A listener that destroys its socket. */
export function destroy(this: Socket): void {
  this.destroy();
}
