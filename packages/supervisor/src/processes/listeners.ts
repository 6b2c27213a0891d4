// Reads the listening TCP sockets of this machine, and explains why a program cannot be reached.

import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";
import { SocketAddress } from "node:net";
import { endianness } from "node:os";
import { writtenAddress } from "@dister/types/internal/addresses";
import { isResourceExhaustion } from "../core/blame.ts";

export interface Listener {
  readonly host: string;
  readonly port: number;
  readonly uid: number;
  readonly inode: string;
}

/** The address at which the proxy and the checks reach a program. */
export const HOST = "127.0.0.1";
const WILDCARDS = ["0.0.0.0", "::", "::ffff:0.0.0.0"];
/** The state LISTEN in `/proc/net/tcp`. */
const LISTENING = " 0A ";
/** The flag of a listener in `/proc/net/unix`. */
const ACCEPTING = "00010000";
const ADDRESSES_SHOWN = 3;

/** Returns the listeners of this machine, which are none on systems without `/proc`. Rejects on resource exhaustion. */
export async function readListeners(): Promise<Listener[]> {
  const listeners: Listener[] = [];
  for (const name of ["tcp", "tcp6"]) {
    let unfinished = "";
    try {
      // The table is read in parts, because it has a line for each connection of the machine.
      for await (const part of createReadStream(`/proc/net/${name}`, "latin1")) {
        const lines = `${unfinished}${part}`.split("\n");
        unfinished = lines.pop()!;
        listeners.push(...lines.filter((line) => line.includes(LISTENING)).map(listenerOf));
      }
    } catch (error) {
      if (isResourceExhaustion(error)) throw error;
    }
  }
  return listeners;
}

export function isOpenToAll({ host }: Listener): boolean {
  return WILDCARDS.includes(host);
}

/** Whether a listener accepts connections to this port at {@link HOST}. */
export function accepts(listener: Listener, port: number): boolean {
  return listener.port === port && (isOpenToAll(listener) || [HOST, `::ffff:${HOST}`].includes(listener.host));
}

/** Says where a program listens instead of its port, and what to do. Undefined if it listens there, or nowhere. */
export function misplacedText(own: readonly Listener[], port: number): string | undefined {
  if (own.length === 0 || own.some((listener) => accepts(listener, port))) return undefined;
  const addresses = [...new Set(own.map((listener) => writtenAddress(listener.host, listener.port)))].sort();
  const fact = `the program listens on ${addresses.slice(0, ADDRESSES_SHOWN).join(", ")}, but not on ${HOST} at the port in $PORT`;
  return own.some((listener) => listener.port === port)
    ? `${fact}. Make it listen on $HOST, which is ${HOST}, and not on localhost or another address`
    : `${fact}. Unless it is still starting, make it listen on $PORT, or name its fixed port in the setting port (--port)`;
}

/** Names a Unix socket on which a program listens, and says what to do. @param inodes - those of the program's sockets. */
export async function unixSocketText(inodes: ReadonlySet<string>): Promise<string | undefined> {
  if (inodes.size === 0) return undefined;
  const rows = (await readFile("/proc/net/unix", "utf8")).split("\n").map((line) => line.split(/ +/));
  const path = rows.find(([, , , flags, , , inode = ""]) => flags === ACCEPTING && inodes.has(inode))?.[7];
  if (path === undefined) return undefined;
  return `the program listens on the Unix socket ${path}, but on no port. Unless it is still starting, make it listen on $HOST and $PORT`;
}

function listenerOf(line: string): Listener {
  const [, local = "", , , , , , uid, , inode = ""] = line.trim().split(/ +/);
  const [address = "", port = ""] = local.split(":");
  // The table has each group of four bytes in the byte order of the machine.
  const bytes = Buffer.from(address, "hex");
  if (endianness() === "LE") bytes.swap32();
  const groups = bytes.toString("hex").match(/.{4}/g) ?? [];
  const host =
    bytes.length === 4 ? bytes.join(".") : new SocketAddress({ address: groups.join(":"), family: "ipv6" }).address;
  return { host, port: Number.parseInt(port, 16), uid: Number(uid), inode };
}
