import { connect, createServer, type Server, type Socket } from "node:net";
import type { Chance } from "../chance.ts";
import type { Direction, Links } from "./link.ts";
import { Pipe } from "./pipe.ts";

/** The first two frames of a connection contain the node id. Connections without one in this many bytes are closed. */
const HANDSHAKE_BYTES_MAX = 8_192;

/** The advertised and the real address of a node. */
export interface Route {
  readonly node: number;
  readonly advertised: string;
  readonly real: string;
}

/** Parameters of a proxy. */
export interface ProxyParts {
  readonly links: Links;
  readonly chance: Chance;
  /** Node ids as bytes in the handshake, undefined until a node has one. */
  readonly ids: () => readonly (Buffer | undefined)[];
}

/**
 * A proxy between all nodes: each node advertises an address of the proxy (`Ip`) and listens on another one (`Listen`). The
 * handshake identifies the connecting node, so a link has no faults before it. Until then only the two prefaces pass, which
 * have no cluster data.
 */
export class PeerProxy {
  readonly #parts: ProxyParts;
  readonly #servers: Server[] = [];
  readonly #open = new Set<Socket>();
  readonly #connections = new Set<{ direction: Direction; sockets: readonly Socket[] }>();

  constructor(parts: ProxyParts) {
    this.#parts = parts;
  }

  /** @throws if an address is in use. */
  async listen(routes: readonly Route[], ports: readonly number[]): Promise<void> {
    for (const route of routes) {
      for (const port of ports) {
        const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
          this.#accept(socket, route, port),
        );
        this.#servers.push(server);
        await new Promise<void>((resolve, reject) => {
          server.once("error", reject);
          server.listen(port, route.advertised, resolve);
        });
      }
    }
  }

  /** Resets connections, like a firewall that has lost their state. @returns their number. */
  reset(directions: readonly Direction[]): number {
    let count = 0;
    for (const { direction, sockets } of [...this.#connections]) {
      if (!directions.some(({ from, to }) => from === direction.from && to === direction.to)) continue;
      count++;
      for (const socket of sockets) socket.resetAndDestroy();
    }
    return count;
  }

  async close(): Promise<void> {
    for (const socket of [...this.#open]) socket.destroy();
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  #accept(socket: Socket, route: Route, port: number): void {
    const upstream = connect({ host: route.real, port, allowHalfOpen: true, noDelay: true });
    for (const one of [socket, upstream]) {
      this.#open.add(one);
      one.once("close", () => this.#open.delete(one));
    }
    const handshake = new Handshake(socket, upstream, (from, bytes) =>
      this.#carry(socket, upstream, { direction: { from, to: route.node }, port, bytes }),
    );
    handshake.listen(this.#parts.ids);
  }

  #carry(socket: Socket, upstream: Socket, first: { direction: Direction; port: number; bytes: Buffer }): void {
    const { links, chance } = this.#parts;
    const { direction, port, bytes } = first;
    const entry = { direction, sockets: [socket, upstream] };
    this.#connections.add(entry);
    const back = { from: direction.to, to: direction.from };
    new Pipe({ from: upstream, to: socket, links, direction: back, chance });
    new Pipe({ from: socket, to: upstream, links, direction, port, chance }).take(bytes);
    const onClose = (): void => {
      if (socket.destroyed && upstream.destroyed) this.#connections.delete(entry);
    };
    socket.once("close", onClose);
    upstream.once("close", onClose);
  }
}

/** Passes all bytes until the connecting node is identified. */
class Handshake {
  readonly #socket: Socket;
  readonly #upstream: Socket;
  readonly #onIdentified: (from: number, bytes: Buffer) => void;
  #received = Buffer.alloc(0);

  constructor(socket: Socket, upstream: Socket, onIdentified: (from: number, bytes: Buffer) => void) {
    this.#socket = socket;
    this.#upstream = upstream;
    this.#onIdentified = onIdentified;
  }

  listen(ids: ProxyParts["ids"]): void {
    const socket = this.#socket;
    const upstream = this.#upstream;
    const abandon = (): void => {
      // The port is closed, or one side has disconnected: the other side gets a reset, as without a proxy.
      socket.resetAndDestroy();
      upstream.resetAndDestroy();
    };
    const back = (bytes: Buffer): void => void socket.write(bytes);
    const forward = (bytes: Buffer): void => {
      this.#received = Buffer.concat([this.#received, bytes]);
      const from = ids().findIndex((id) => id !== undefined && this.#received.includes(id));
      if (from < 0 && this.#received.length <= HANDSHAKE_BYTES_MAX) return void upstream.write(bytes);
      if (from < 0) return abandon();
      socket.off("data", forward).off("end", abandon).off("error", abandon);
      upstream.off("data", back).off("end", abandon).off("error", abandon);
      this.#onIdentified(from, bytes);
    };
    socket.on("data", forward).on("end", abandon).on("error", abandon);
    upstream.on("data", back).on("end", abandon).on("error", abandon);
  }
}
