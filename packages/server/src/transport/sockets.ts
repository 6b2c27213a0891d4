import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { type Caller, type Clock, DisterError, LIMITS, type Logger, SOCKET_PROTOCOL, type Timer } from "@dister/types";
import { type WebSocket, WebSocketServer } from "ws";
import { identifyCaller } from "./caller.ts";
import { rawError } from "./http-errors.ts";
import { allowedOrigin, type OriginOptions } from "./origin.ts";
import { SOCKET_ROUTE, SocketSession, type SocketSessionParts } from "./socket-session.ts";

/** Interval of pings. A connection without a reply to the last one is closed. */
const PING_MS = 20_000;

interface SocketParts extends Omit<SocketSessionParts, "count"> {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** `/ws`: WebSockets with any number of calls and watches at the same time. */
export class Sockets {
  readonly #parts: SocketParts;
  readonly #options: OriginOptions;
  readonly #server = new WebSocketServer({
    noServer: true,
    perMessageDeflate: false,
    maxPayload: LIMITS.socketMessageBytesMax,
    handleProtocols: (offered) => offered.has(SOCKET_PROTOCOL) && SOCKET_PROTOCOL,
  });
  /** Sockets that have sent something since the last ping. */
  readonly #alive = new Set<WebSocket>();
  readonly #count = { open: 0 };
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(parts: SocketParts, options: OriginOptions) {
    this.#parts = parts;
    this.#options = options;
  }

  /** Handles an upgrade request. @returns false if it was refused. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): boolean {
    try {
      const url = request.url ?? "";
      if (this.#isClosed) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
      if (url !== "/ws") throw new DisterError("DISTER_ERR_ROUTE", { method: "upgrade of", path: url.slice(0, 200) });
      allowedOrigin(request, this.#options);
    } catch (error) {
      const { status, body } = this.#parts.dispatcher.refuse(identifyCaller(request), SOCKET_ROUTE, error);
      // After an upgrade request, Node.js neither handles errors of the connection nor closes it.
      socket.on("error", () => undefined).end(rawError(status, body), () => socket.destroy());
      return false;
    }
    this.#server.handleUpgrade(request, socket, head, (webSocket) => this.#accept(webSocket, identifyCaller(request)));
    return true;
  }

  #accept(socket: WebSocket, caller: Caller): void {
    const { logger } = this.#parts;
    const session = new SocketSession({ ...this.#parts, count: this.#count }, socket, caller);
    this.#alive.add(socket);
    this.#timer ??= this.#parts.clock.setTimer(PING_MS, () => this.#ping());
    socket.on("pong", () => this.#alive.add(socket));
    socket.on("error", (error) => logger.debug("WebSocket failed", { error }));
    socket.on("close", () => {
      this.#alive.delete(socket);
      session.end();
    });
    socket.on("message", (data: Buffer, isBinary) => {
      this.#alive.add(socket);
      if (isBinary) socket.close(1003, "expected text");
      else session.receive(data.toString());
    });
  }

  #ping(): void {
    for (const socket of this.#server.clients) {
      if (this.#alive.delete(socket)) socket.ping();
      else socket.terminate();
    }
    const hasClients = this.#server.clients.size > 0;
    this.#timer = hasClients ? this.#parts.clock.setTimer(PING_MS, () => this.#ping()) : null;
  }

  /** Asks all clients to connect to another node. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const socket of this.#server.clients) socket.close(1001, "the node is stopping");
  }
}
