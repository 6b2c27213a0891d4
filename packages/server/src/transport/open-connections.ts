import type { IncomingMessage, RequestListener, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { type Clock, DisterError, LIMITS } from "@dister/types";
import { errorBody } from "../dispatch/request.ts";
import { rawError } from "./http-errors.ts";

/** A request that takes longer than this can be aborted for a new connection. */
const LONG_REQUEST_MS = 10_000;
/** Time to receive the rest of a rejected request. */
const DISCARD_MS = 5_000;
const DISCARD_CHECK_MS = 50;
/** Share of the file descriptor limit. The rest is for peers, checks, and the disk. */
const OPEN_FILES_PART = 1 / 3;

interface Connection {
  readonly socket: Socket;
  readonly address: string;
  /** The active request and its start time. */
  current: { readonly request: IncomingMessage; readonly sinceMs: number } | null;
  /** Handlers of pipelined requests. */
  readonly waiting: (() => void)[];
  /** Number of its last reply among those of all connections; 0 without any. */
  lastReply: number;
}

/**
 * The connections of the API. Their number is limited in total, which leaves file descriptors for peers and the disk, and
 * to half of that for one address. A new connection beyond a limit closes an idle one. Requests of one connection are
 * handled one after the other.
 */
export class OpenConnections {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #max: number;
  readonly #isSilent: boolean;
  readonly #connections = new Map<Socket, Connection>();
  readonly #countOf = new Map<string, number>();
  #replies = 0;
  #ending = false;

  /**
   * @param openFilesMax - file descriptor limit of the process, if known.
   * @param limit.isSilent - closes a connection beyond the limit without a reply.
   */
  constructor(
    clock: Pick<Clock, "nowMs">,
    openFilesMax = Number.POSITIVE_INFINITY,
    limit: { max: number; isSilent: boolean } = { max: LIMITS.httpConnectionsMax, isSilent: false },
  ) {
    this.#clock = clock;
    this.#max = Math.max(1, Math.min(limit.max, Math.floor(openFilesMax * OPEN_FILES_PART)));
    this.#isSilent = limit.isSilent;
  }

  /** Manages the connections of a server. */
  attach(server: Server): Server {
    return server.on("connection", (socket: Socket) => this.#accept(socket));
  }

  /** Wraps a request listener so that each connection has one active request. */
  serialize(listener: RequestListener): RequestListener {
    return (request, response) => {
      const connection = this.#connections.get(request.socket);
      if (connection === undefined || request.socket.destroyed) return;
      const answer = (): void => this.#answer(connection, { request, response, listener });
      if (connection.current === null) answer();
      else if (connection.waiting.length < LIMITS.httpPipelinedMax) connection.waiting.push(answer);
      else request.socket.destroy();
    };
  }

  /** Counts a connection that has become a WebSocket as one long request. */
  upgraded(request: IncomingMessage): void {
    const connection = this.#connections.get(request.socket);
    if (connection !== undefined) connection.current = { request, sinceMs: this.#clock.nowMs() };
  }

  /** Continues a connection with its TLS socket. */
  wrapped(plain: Socket, secure: Socket): void {
    this.#forget(plain);
    this.#accept(secure);
  }

  #accept(socket: Socket): void {
    const address = socket.remoteAddress ?? "";
    const ofAddress = this.#countOf.get(address) ?? 0;
    const isCrowded = ofAddress >= Math.ceil(this.#max / 2);
    if ((isCrowded || this.#connections.size >= this.#max) && !this.#evict(isCrowded ? address : undefined)) {
      if (this.#isSilent) socket.destroy();
      else refuse(socket, this.#max);
      return;
    }
    this.#connections.set(socket, { socket, address, current: null, waiting: [], lastReply: 0 });
    this.#countOf.set(address, (this.#countOf.get(address) ?? 0) + 1);
    socket.once("close", () => this.#forget(socket));
    // Node.js closes a connection after its last reply. If the client is still sending, that would lose the reply.
    const destroySoon = socket.destroySoon.bind(socket);
    socket.destroySoon = () => {
      if (this.#connections.get(socket)?.current?.request.complete === false) socket.end();
      else destroySoon();
    };
  }

  #forget(socket: Socket): void {
    const connection = this.#connections.get(socket);
    if (connection === undefined) return;
    this.#connections.delete(socket);
    const count = this.#countOf.get(connection.address)! - 1;
    if (count === 0) this.#countOf.delete(connection.address);
    else this.#countOf.set(connection.address, count);
  }

  /**
   * Closes an idle connection of the address with the most connections: first one that was never used, then the least
   * recently used. If all connections are active, closes the one with the oldest request, if that is a long one.
   * @param address - limits the choice to this address.
   */
  #evict(address: string | undefined): boolean {
    let idle: Connection | undefined;
    let longest: Connection | undefined;
    for (const connection of this.#connections.values()) {
      if (address !== undefined && connection.address !== address) continue;
      if (connection.current === null) {
        if (idle === undefined || this.#isEvictedBefore(connection, idle)) idle = connection;
      } else if (connection.current.sinceMs < (longest?.current?.sinceMs ?? this.#clock.nowMs() - LONG_REQUEST_MS)) {
        longest = connection;
      }
    }
    const closed = idle ?? longest;
    closed?.socket.destroy();
    // Before the close event, because several connections can be accepted in one turn.
    if (closed !== undefined) this.#forget(closed.socket);
    return closed !== undefined;
  }

  #isEvictedBefore(one: Connection, other: Connection): boolean {
    if (one.address !== other.address) {
      const [count, otherCount] = [this.#countOf.get(one.address)!, this.#countOf.get(other.address)!];
      if (count !== otherCount) return count > otherCount;
    }
    return one.lastReply < other.lastReply;
  }

  #answer(
    connection: Connection,
    { request, response, listener }: { request: IncomingMessage; response: ServerResponse; listener: RequestListener },
  ): void {
    const { socket } = connection;
    connection.current = { request, sinceMs: this.#clock.nowMs() };
    response.once("close", () => {
      if (socket.destroyed) return;
      if (request.complete) this.#next(connection);
      else this.#discardRest(connection, request);
    });
    listener(request, response);
  }

  #next(connection: Connection): void {
    const { socket, waiting } = connection;
    connection.current = null;
    connection.lastReply = ++this.#replies;
    if (socket.destroyed) return;
    const next = socket.writableEnded ? undefined : waiting.shift();
    if (next !== undefined) next();
    else if (this.#ending || socket.writableEnded) socket.destroySoon();
  }

  /** Receives the rest of a rejected request up to a limit, because many clients read the reply only after sending. */
  #discardRest(connection: Connection, request: IncomingMessage): void {
    const { socket } = connection;
    const [bytes, sinceMs] = [socket.bytesRead, this.#clock.nowMs()];
    const timer = setInterval(() => {
      const isTooMuch =
        socket.bytesRead - bytes > LIMITS.httpDiscardedBytesMax || this.#clock.nowMs() - sinceMs > DISCARD_MS;
      if (!request.complete && !isTooMuch && !socket.destroyed) return;
      clearInterval(timer);
      if (request.complete) this.#next(connection);
      else socket.destroy();
    }, DISCARD_CHECK_MS);
    timer.unref();
    request.resume();
  }

  /** Closes idle connections now, and active ones after their reply or after `withinMs`. */
  end(withinMs: number): void {
    this.#ending = true;
    for (const { socket, current } of this.#connections.values()) if (current === null) socket.destroy();
    const timer = setTimeout(() => {
      for (const socket of this.#connections.keys()) socket.destroy();
    }, withinMs);
    timer.unref();
  }
}

function refuse(socket: Socket, limit: number): void {
  const busy = new DisterError("DISTER_ERR_BUSY", { what: "the number of HTTP connections", limit });
  socket.end(rawError(busy.status, errorBody(busy)));
  socket.destroySoon();
}
