// Sockets that find out whether a port is open without the program behind it noticing.
//
// A program gets a connection only after the last packet of TCP's handshake. With `TCP_QUICKACK` off, Linux holds that packet back
// for up to 200 ms, while the caller already counts as connected. A reset in that time ends the handshake in the target's kernel.
// Node.js cannot set this option, so it is set through the C library.

import net, { type Socket } from "node:net";

const IPPROTO_TCP = 6;
const TCP_QUICKACK = 12;
const OFF = Buffer.alloc(4);
/** The time for which the last packet is certainly held back, in milliseconds. */
const HELD_MS = 150;

type DelayAck = (fd: number) => void;

/** Undefined until the first use, and null if this process cannot set the option. */
let loaded: DelayAck | null | undefined;

/**
 * Returns an unconnected socket for an IP address. Call `resetAndDestroy` as soon as it has connected. On other systems than Linux,
 * and in a process that cannot use `node:ffi`, the socket is an ordinary one.
 */
export function silentSocket(address: string): Socket {
  const delayAck = loadedDelayAck();
  if (delayAck === null) return new net.Socket();
  const handle = new net.BoundSocket({ host: net.isIPv6(address) ? "::" : "0.0.0.0" });
  delayAck(handle.fd());
  return new net.Socket({ handle });
}

/** Whether a program can have seen the connection of a {@link silentSocket} whose reset can be late by this many milliseconds. */
export function canBeSeen(lateMs: number): boolean {
  return lateMs >= HELD_MS || loadedDelayAck() === null;
}

function loadedDelayAck(): DelayAck | null {
  if (loaded === undefined) loaded = loadDelayAck();
  return loaded;
}

function loadDelayAck(): DelayAck | null {
  if (process.platform !== "linux" || !("BoundSocket" in net)) return null;
  try {
    const ffi = withoutWarnings(() => process.getBuiltinModule("node:ffi"));
    const { functions } = ffi.dlopen(null, {
      setsockopt: { arguments: ["int32", "int32", "int32", "buffer", "uint32"], return: "int32" },
    });
    return (fd) => void functions.setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, OFF, OFF.length);
  } catch {
    return null;
  }
}

/** Node.js warns that `node:ffi` is experimental. That text would appear between the JSON lines of a log. */
function withoutWarnings<T>(load: () => T): T {
  const original = Object.getOwnPropertyDescriptor(process, "emitWarning")!;
  process.emitWarning = () => undefined;
  try {
    return load();
  } finally {
    Object.defineProperty(process, "emitWarning", original);
  }
}
