import type { IncomingHttpHeaders } from "node:http";
import type { Socket } from "node:net";
import type { Caller } from "@dister/types";
import { callerOf } from "../transport/caller.ts";
import { headerLines, headersOf } from "../transport/errors.ts";
import { http } from "../transport/node-http.ts";
import type { OpenConnections } from "../transport/open-connections.ts";
import { DIRECT_HEADERS, type DirectKv, type DirectReply, isDirect } from "./direct-kv.ts";
import { PlainRequests } from "./plain-request.ts";

interface DirectConnectionParts {
  readonly direct: DirectKv;
  readonly connections: OpenConnections;
  /** Passes a socket to `node:http`. */
  readonly serveHttp: (socket: Socket) => void;
  readonly idleMs: number;
  readonly keepAliveMs: number;
}

/** As in `node:http`: a client that uses the announced time completely still finds its connection open. */
const KEEP_ALIVE_GRACE_MS = 1_000;

/**
 * A connection on which only plain requests for small keys have arrived, one after the other. They are answered without
 * `node:http`, whose streams cost more than the rest of a read. At the first other byte, `node:http` takes over for good.
 */
export class DirectConnection {
  readonly #parts: DirectConnectionParts;
  readonly #socket: Socket;
  readonly #requests = new PlainRequests();
  readonly #fixedHeaders: string;
  #last: { readonly headers: IncomingHttpHeaders; readonly caller: Caller } | undefined;
  /** Bytes of the active request. */
  #active: Buffer | undefined;

  constructor(parts: DirectConnectionParts, socket: Socket) {
    this.#parts = parts;
    this.#socket = socket;
    const keepAlive = { connection: "keep-alive", "keep-alive": `timeout=${Math.floor(parts.keepAliveMs / 1_000)}` };
    this.#fixedHeaders = headerLines({ ...DIRECT_HEADERS, ...keepAlive });
  }

  start(): void {
    this.#socket.on("data", this.#receive).on("end", this.#end).on("error", this.#close).on("timeout", this.#close);
    this.#socket.setTimeout(this.#parts.idleMs);
  }

  readonly #receive = (chunk: Buffer): void => {
    const socket = this.#socket;
    // A pipelined request waits in the socket.
    if (this.#active !== undefined) return socket.pause().unshift(chunk);
    const { direct, connections, keepAliveMs } = this.#parts;
    const request = this.#requests.parse(chunk);
    if (request === undefined || !isDirect(request) || !connections.begin(socket)) return this.#handOver(chunk);
    const { headers } = request;
    if (this.#last === undefined) socket.setTimeout(keepAliveMs + KEEP_ALIVE_GRACE_MS);
    if (this.#last?.headers !== headers) this.#last = { headers, caller: callerOf({ socket, headers }) };
    this.#active = chunk;
    void direct.answer(request, this.#last.caller, this.#send);
  };

  readonly #send = (reply: DirectReply | undefined): void => {
    const socket = this.#socket;
    const request = this.#active;
    this.#active = undefined;
    if (!socket.writable) return this.#close();
    if (reply !== undefined) socket.write(this.#textOf(reply));
    this.#parts.connections.finish(socket);
    if (socket.readableEnded) socket.end();
    else if (reply === undefined) this.#handOver(request);
    // `node:http` limits clients that send ahead or do not read their replies.
    else if (socket.isPaused() || socket.writableNeedDrain) this.#handOver();
  };

  #textOf({ body, logId, failure }: DirectReply): string {
    const status = failure === undefined ? "200 OK" : `${failure.status} ${http.STATUS_CODES[failure.status]}`;
    const ofFailure = failure === undefined ? "" : headerLines(headersOf(failure));
    const ofLogId = logId === undefined ? "" : `x-dister-logid: ${logId}\r\n`;
    const others = `date: ${httpDate()}\r\ncontent-length: ${Buffer.byteLength(body)}\r\n`;
    return `HTTP/1.1 ${status}\r\n${this.#fixedHeaders}${ofFailure}${ofLogId}${others}\r\n${body}`;
  }

  #handOver(unanswered?: Buffer): void {
    const socket = this.#socket.pause();
    socket.off("data", this.#receive).off("end", this.#end).off("error", this.#close).off("timeout", this.#close);
    if (unanswered !== undefined) socket.unshift(unanswered);
    this.#parts.serveHttp(socket);
    socket.resume();
  }

  readonly #end = (): void => {
    if (this.#active === undefined) this.#socket.end();
  };

  readonly #close = (): void => void this.#socket.destroy();
}

let date = { second: 0, text: "" };

function httpDate(): string {
  const second = Math.floor(Date.now() / 1_000);
  if (second !== date.second) date = { second, text: new Date(second * 1_000).toUTCString() };
  return date.text;
}
