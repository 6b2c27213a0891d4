import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { type Clock, DisterError, LIMITS, type Logger, type Timer } from "@dister/types";
import { SOCKET_PATH, SOCKET_PROTOCOL } from "@dister/types/internal";
import { type WebSocket, WebSocketServer } from "ws";
import { identifyCaller, isLocalProgram } from "./caller.ts";
import { rawError } from "./http-errors.ts";
import type { ListenerOptions } from "./http-listener.ts";
import type { OpenConnections } from "./open-connections.ts";
import { allowedOrigin, type OriginOptions } from "./origin.ts";
import { SOCKET_ROUTE, SocketSession, type SocketSessionParts } from "./socket-session.ts";

/** Interval of pings. A connection without a reply to the last one is closed. */
const PING_MS = 20_000;
/** Maximum number of frames or reads that make up one message. This is enough for the largest message in packets of 512 bytes. */
const PIECES_MAX = 512;
/** A socket is closed if one read contains this many pings and pongs, because each ping costs a write. */
const CONTROL_FRAMES_MAX = 100;
/** The shortest and the longest possible header of a frame from a client. */
const HEADER_BYTES_MIN = 6;
const HEADER_BYTES_MAX = 14;

interface SocketParts extends SocketSessionParts {
  readonly connections: Pick<OpenConnections, "upgrade">;
  readonly clock: Clock;
  readonly logger: Logger;
}

type SocketOptions = OriginOptions & Pick<ListenerOptions, "defaultToken">;

/** WebSockets with any number of calls and watches at the same time. */
export class Sockets {
  readonly #parts: SocketParts;
  readonly #options: SocketOptions;
  readonly #server = new WebSocketServer({
    noServer: true,
    perMessageDeflate: false,
    maxPayload: LIMITS.socketMessageBytesMax,
    // The pieces of a message are limited, because each uses about a hundred bytes more than its content.
    maxFragments: PIECES_MAX,
    maxBufferedChunks: PIECES_MAX,
    handleProtocols: (offered) => offered.has(SOCKET_PROTOCOL) && SOCKET_PROTOCOL,
  });
  /** Sockets that have sent something since the last ping. */
  readonly #alive = new Set<WebSocket>();
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(parts: SocketParts, options: SocketOptions) {
    this.#parts = parts;
    this.#options = options;
  }

  /** Handles an upgrade request. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    try {
      const url = request.url ?? "";
      if (this.#isClosed) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
      if (url !== SOCKET_PATH)
        throw new DisterError("DISTER_ERR_ROUTE", { method: "upgrade of", path: url.slice(0, 200) });
      allowedOrigin(request, this.#options);
    } catch (error) {
      const { status, body } = this.#parts.dispatcher.refuse(identifyCaller(request), SOCKET_ROUTE, error);
      // After an upgrade request, Node.js neither handles errors of the connection nor closes it.
      socket.on("error", () => undefined).end(rawError(status, body), () => socket.destroy());
      return;
    }
    this.#server.handleUpgrade(request, socket, head, (webSocket) => this.#accept(webSocket, request));
  }

  #accept(socket: WebSocket, request: IncomingMessage): void {
    const { logger, clock, connections } = this.#parts;
    const parts = { ...this.#parts, defaultToken: isLocalProgram(request) ? this.#options.defaultToken : undefined };
    const session = new SocketSession(parts, socket, identifyCaller(request), connections.upgrade(request));
    const authTimer = clock.setTimer(LIMITS.socketAuthMsMax, () => void session.expectCaller());
    countPartialBytes(socket, request.socket, (bytes) => session.countInput(bytes));
    this.#alive.add(socket);
    this.#timer ??= this.#parts.clock.setTimer(PING_MS, () => this.#ping());
    socket.on("pong", () => this.#alive.add(socket));
    socket.on("error", (error) => logger.debug("WebSocket failed", { error }));
    socket.on("close", () => {
      this.#alive.delete(socket);
      authTimer.cancel();
      void session.end();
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

/**
 * After each read, reports roughly how many bytes of an incomplete message `ws` has buffered. Also closes a socket that floods
 * pings.
 */
function countPartialBytes(socket: WebSocket, connection: Duplex, report: (bytes: number) => void): void {
  let bytes = 0;
  let lastRead = 0;
  let controlFrames = 0;
  const subtractControlFrame = (data: Buffer): void => {
    bytes -= data.length + HEADER_BYTES_MIN;
    if (++controlFrames === CONTROL_FRAMES_MAX) socket.terminate();
  };
  connection.prependListener("data", (chunk: Buffer) => {
    controlFrames = 0;
    lastRead = chunk.length;
    bytes += lastRead;
  });
  socket.on("ping", subtractControlFrame).on("pong", subtractControlFrame);
  socket.on("message", (data: Buffer) => {
    bytes = Math.min(Math.max(0, bytes - data.length - HEADER_BYTES_MAX), lastRead);
  });
  connection.on("data", () => report(bytes));
}
