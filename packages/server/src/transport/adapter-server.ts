import { once } from "node:events";
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { pipeline, Readable } from "node:stream";
import { type AdapterReply, type Clock, type HttpAdapter, LIMITS } from "@dister/types";
import { EventLoopYielder } from "../api/event-loop-yielder.ts";
import type { ApiOptions } from "./api.ts";
import { callerOf } from "./caller.ts";
import { REPLY_HEADERS } from "./errors.ts";
import { allowedOrigin } from "./guard.ts";
import { ANSWER_MS, httpServer } from "./http-server.ts";
import { JsonBodies, RAW_BODY } from "./json-body.ts";
import { LargeReplies } from "./large-replies.ts";
import { OpenConnections } from "./open-connections.ts";
import { ReplyPacer } from "./reply-pacer.ts";

/** Longer than any blocking query. Clients that were written for Go's server do not expect idle connections to close. */
const IDLE_MS = 15 * 60_000;

type AdapterServerOptions = Pick<ApiOptions, "host" | "port" | "hosts" | "tls" | "openFilesMax">;

/** Serves an adapter on a port of its own, with the limits and the TLS of the API. Web pages have no access. */
export class AdapterServer {
  readonly #adapter: HttpAdapter;
  readonly #options: AdapterServerOptions;
  readonly #connections: OpenConnections;
  readonly #bodies: JsonBodies;
  readonly #replies: LargeReplies;
  readonly #pacer: ReplyPacer;
  readonly #server: Server;

  constructor({ adapter, clock }: { adapter: HttpAdapter; clock: Clock }, options: AdapterServerOptions) {
    const { tls, openFilesMax } = options;
    const yielder = new EventLoopYielder();
    this.#adapter = adapter;
    this.#options = options;
    // Half the share of the API, which leaves file descriptors for checks and the disk.
    this.#connections = new OpenConnections(clock, openFilesMax && openFilesMax / 2, {
      max: LIMITS.adapterConnectionsMax,
      isSilent: true,
    });
    this.#bodies = new JsonBodies(yielder);
    this.#replies = new LargeReplies({ clock, yielder });
    this.#pacer = new ReplyPacer(clock, () => this.#replies.hasRoom);
    const listener = (request: IncomingMessage, response: ServerResponse) => void this.#answer(request, response);
    this.#server = httpServer(listener, this.#connections, { tls, idleMs: IDLE_MS, keepAliveMs: IDLE_MS });
  }

  /** @throws Error of Node.js, such as `EADDRINUSE`. */
  async listen(): Promise<void> {
    await once(this.#server.listen(this.#options.port, this.#options.host), "listening");
  }

  /** Stops the adapter, and completes active requests. */
  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#connections.end(ANSWER_MS);
    this.#adapter.stop();
    await closed;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "", url = "", headers, socket } = request;
    const gone = new AbortController();
    response.once("close", () => response.writableFinished || gone.abort());
    const body = (bytesMax: number) =>
      this.#bodies.read(request, Number(headers["content-length"] ?? 0), { ...RAW_BODY, bytesMax }) as Promise<Buffer>;
    const given = { method, url, headers, caller: callerOf(request), signal: gone.signal, body };
    try {
      allowedOrigin({ headers, url, socket }, { hosts: this.#options.hosts, origins: [] });
      this.#send(await this.#adapter.handle({ ...given, turn: () => this.#pacer.next() }), response);
    } catch (error) {
      this.#send(this.#adapter.refusal(error), response);
    }
  }

  #send({ status, headers, body }: AdapterReply, response: ServerResponse): void {
    if (response.destroyed) return;
    const payload = body instanceof Uint8Array ? body : this.#replies.join(body, response);
    const length = payload instanceof Readable ? {} : { "content-length": Buffer.byteLength(payload) };
    response.writeHead(status, { ...REPLY_HEADERS, ...headers, ...length });
    // A failure closes the connection, which is all that the client can still receive.
    if (payload instanceof Readable) pipeline(payload, response, () => undefined);
    else response.end(payload);
  }
}
