import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { checkInteger } from "@dister/types/internal/arguments";

/**
 * A port of 127.0.0.1 that the system assigns to no other socket, although nothing listens on it: an accepted connection
 * keeps it in use. A server can still listen on it by its number, also after a restart.
 */
export interface ReservedPort {
  readonly port: number;
  release(): void;
}

export async function reservePort(): Promise<ReservedPort> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const outgoing = connect(port, "127.0.0.1");
  const [[accepted]] = await Promise.all([once(server, "connection"), once(outgoing, "connect")]);
  server.close();
  const sockets: Socket[] = [outgoing, accepted];
  for (const socket of sockets) socket.on("error", () => {}).unref();
  return {
    port,
    release: () => {
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Reserves free TCP ports of 127.0.0.1 until this process ends, for servers that need their port before they start. */
export async function reservePorts(count: number): Promise<number[]> {
  checkInteger("count", count);
  const reserved = await Promise.all(Array.from({ length: count }, reservePort));
  return reserved.map(({ port }) => port);
}

/** Whether an address accepts a connection. The connection is closed at once. */
export function isOpen(port: number, host = "127.0.0.1"): Promise<boolean> {
  const socket = connect(port, host);
  return once(socket, "connect")
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
