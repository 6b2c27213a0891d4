import type { RequestListener } from "node:http";
import type { Readable } from "node:stream";
import type { SecureContext } from "node:tls";
import { type Caller, type Clock, DisterError, LIMITS, type Logger } from "@dister/types";
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";
import { DirectKv } from "../api/direct-kv.ts";
import { EventLoopYielder } from "../api/event-loop-yielder.ts";
import { controlAccess } from "../api/route-access.ts";
import { type Routes, RouteTable } from "../api/routes.ts";
import {
  FORWARDED_HEADER,
  type ForwardedReply,
  type ForwardedRequest,
  pickHeaders,
  REQUEST_HEADERS,
} from "../client-node/forwarded.ts";
import type { Authority } from "../dispatch/authority.ts";
import type { AccessControl, AuditRecord } from "../dispatch/permit.ts";
import { RecentAudit } from "../dispatch/recent-audit.ts";
import type { Metrics } from "../metrics/metrics.ts";
import { consoleRoutes } from "./console-routes.ts";
import { asDisterError, headersOf, mediaTypeError, REPLY_HEADERS, refusalOf, refuseConnection } from "./errors.ts";
import { type GuardOptions, guard } from "./guard.ts";
import { ANSWER_MS, httpServer } from "./http-server.ts";
import { JsonBodies, SMALL_BODY } from "./json-body.ts";
import { LargeReplies } from "./large-replies.ts";
import { OpenConnections } from "./open-connections.ts";
import type { SocketNode } from "./socket-calls.ts";
import { Sockets } from "./sockets.ts";

/** A connection with an active request is closed after this time without traffic. */
const IDLE_MS = 30_000;
/** Keep-alive time. Longer than that of common proxies, so that they never reuse a connection that is being closed. */
const KEEP_ALIVE_MS = 72_000;

/** Maximum size of a reply to a client node, which is sent in one frame. */
const REPLY_BYTES_MAX = LIMITS.frameBytesMax - 64 * 1024;
/** Headers that a client node copies from a forwarded reply. */
const FORWARDED_HEADERS = [
  "content-type",
  "x-dister-logid",
  "retry-after",
  "allow",
  "www-authenticate",
  "cache-control",
];

export interface ApiOptions extends GuardOptions, Pick<AccessControl, "audit" | "insecure"> {
  /** Returns the current certificate. With it, the port also accepts TLS. */
  readonly tls?: (() => SecureContext) | undefined;
  /** Address to listen on. */
  readonly host: string;
  /** Port to listen on; 0 selects a free one. */
  readonly port: number;
  /** Folder of the built console, served under `/ui/`. */
  readonly consoleFolder?: string;
  /** Milliseconds without traffic after which an active connection is closed, 30,000 by default. Long polls extend it. */
  readonly idleMs?: number;
  /** File descriptor limit of the process, if known. The API uses at most a third of it. */
  readonly openFilesMax?: number | undefined;
}

/** The HTTP API. Every reply is `{result, message, data}`; errors also have a `code`. */
export class Api {
  readonly control: AccessControl;
  readonly #server: FastifyInstance;
  readonly #options: ApiOptions;
  readonly #logger: Logger;
  readonly #connections: OpenConnections;
  readonly #bodies: JsonBodies;
  readonly #replies: LargeReplies;
  readonly #sockets: Sockets;
  #closing = false;

  /** @param declareRoutes - adds all routes except those of the console. */
  constructor(
    { metrics, clock, logger }: { metrics: Pick<Metrics, "request">; clock: Clock; logger: Logger },
    options: ApiOptions,
    declareRoutes: (server: Routes, recentAudit: RecentAudit) => void,
    node: SocketNode & { readonly authority: Authority },
  ) {
    this.#options = options;
    this.#logger = logger;
    const yielder = new EventLoopYielder();
    this.#connections = new OpenConnections(clock, options.openFilesMax);
    this.#bodies = new JsonBodies(yielder);
    this.#replies = new LargeReplies({ clock, yielder });
    const recentAudit = new RecentAudit();
    const audit = (record: AuditRecord): void => {
      recentAudit.add(record);
      options.audit?.(record);
    };
    const control = { authority: node.authority, clock, audit, insecure: options.insecure };
    this.control = control;
    const direct = node.kv && new DirectKv({ ...node.kv, metrics, control }, logger);
    this.#sockets = new Sockets(
      { node, control, answer: (request, from) => this.answer(request, from), clock, logger },
      options,
    );
    this.#server = Fastify({
      logger: false,
      forceCloseConnections: "idle",
      // Errors before routing have the same format: a malformed path, a missing Host header, bytes that are not HTTP.
      frameworkErrors: (error, request, reply) => void this.#sendError(error, request, reply),
      clientErrorHandler: refuseConnection,
      serverFactory: (listener) => this.#httpServer(direct, listener as RequestListener),
      schemaController: { compilersFactory: { buildValidator: noCompiler, buildSerializer: noCompiler } },
      return503OnClosing: false,
      routerOptions: { ignoreTrailingSlash: true },
    });
    this.#readBodies();
    const routes = new RouteTable(this.#server);
    controlAccess(this.#server, control);
    this.#server.addHook("onRequest", async (request, reply) => this.#admit(request, reply));
    this.#server.addHook("onResponse", async (request, reply) => {
      const route = request.routeOptions.url ?? "unknown";
      metrics.request({ method: request.method, route, status: reply.statusCode }, reply.elapsedTime / 1000);
    });
    // The payload is a string or a stream; Fastify sends both.
    this.#server.setReplySerializer((payload) => payload as string);
    this.#server.addHook("preSerialization", async (_request, reply, payload) =>
      this.#replies.encode(payload, reply.raw),
    );
    this.#server.setErrorHandler((error, request, reply) => this.#sendError(error, request, reply));
    this.#server.setNotFoundHandler((request) => {
      throw routes.notFound(request.method, pathOf(request));
    });
    declareRoutes(this.#server, recentAudit);
    if (options.consoleFolder !== undefined) consoleRoutes(this.#server, options.consoleFolder, logger);
  }

  /** @returns the URL of the API. */
  listen(): Promise<string> {
    const { host, port } = this.#options;
    return this.#server.listen({ host, port }).catch((cause: unknown) => {
      const reason = (cause as Error).message;
      throw new DisterError(
        "DISTER_ERR_CONFIG",
        { key: "Ports.api", got: port, allowed: `a free port: ${reason}` },
        { cause },
      );
    });
  }

  /** Handles a request of a client node or a WebSocket. */
  async answer(
    { method, url, headers, body }: Omit<ForwardedRequest, "minLogId">,
    { address, channel }: Omit<Caller, "secret">,
  ): Promise<ForwardedReply> {
    // Fastify has no reply for requests after its end.
    if (this.#closing) return forwardedRefusal(new DisterError("DISTER_ERR_STOPPED", { what: "the node" }));
    if (!URL.canParse(url, "http://localhost"))
      return forwardedRefusal(new DisterError("DISTER_ERR_ROUTE", { method, path: url.slice(0, 200) }));
    const reply = await this.#server.inject({
      ...{ method: method as "GET", url, remoteAddress: address },
      headers: { ...pickHeaders(headers, REQUEST_HEADERS), host: "localhost", [FORWARDED_HEADER]: channel },
      ...(body.length === 0 ? {} : { payload: Buffer.from(body) }),
      payloadAsStream: true,
    });
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of reply.stream() as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > REPLY_BYTES_MAX) {
        throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "reply", bytes, allowed: REPLY_BYTES_MAX });
      }
      chunks.push(chunk);
    }
    return {
      status: reply.statusCode,
      headers: pickHeaders(reply.headers, FORWARDED_HEADERS),
      body: Buffer.concat(chunks),
    };
  }

  /** Completes active requests and rejects new ones. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#sockets.close();
    const closed = this.#server.close();
    this.#connections.end(ANSWER_MS);
    await closed;
  }

  #directOr(direct: DirectKv | undefined, listener: RequestListener): RequestListener {
    if (direct === undefined) return listener;
    return (request, response) => {
      const otherwise = (): void => listener(request, response);
      if (this.#closing) otherwise();
      else direct.handle(request, response, otherwise);
    };
  }

  #httpServer(direct: DirectKv | undefined, listener: RequestListener) {
    const { tls, idleMs = IDLE_MS } = this.#options;
    const options = { direct, tls, idleMs, keepAliveMs: KEEP_ALIVE_MS };
    const server = httpServer(this.#directOr(direct, listener), this.#connections, options);
    return server.on("upgrade", (request, socket, head) => {
      if (this.#sockets.upgrade(request, socket, head)) this.#connections.upgraded(request);
    });
  }

  #readBodies(): void {
    this.#server.removeAllContentTypeParsers();
    const read = (request: FastifyRequest, body: Readable): Promise<unknown> => {
      const limits = request.routeOptions.config.body ?? SMALL_BODY;
      return this.#bodies.read(body, Number(request.headers["content-length"] ?? 0), limits);
    };
    this.#server.addContentTypeParser("application/json", read);
    this.#server.addContentTypeParser("*", async (request: FastifyRequest, body: Readable) => {
      if (request.routeOptions.config.body?.isRaw) return read(request, body);
      throw mediaTypeError(request);
    });
  }

  #admit(request: FastifyRequest, reply: FastifyReply): FastifyReply | undefined {
    reply.headers(REPLY_HEADERS);
    if (!this.#closing) return guard(request, reply, this.#options);
    throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
  }

  #sendError(error: unknown, request: FastifyRequest, reply: FastifyReply): FastifyReply {
    const known = asDisterError(error, request);
    request.outcome = known.code;
    if (known.code === "DISTER_ERR_INTERNAL") this.#logger.error("request failed", { path: pathOf(request), error });
    // Closes the connection only if the client is still sending. Fastify would also close it after a complete body.
    if (this.#closing || !request.raw.complete) reply.header("connection", "close");
    else reply.removeHeader("connection");
    return reply
      .status(known.status)
      .headers({ ...REPLY_HEADERS, ...headersOf(known) })
      .type("application/json; charset=utf-8")
      .send(JSON.stringify(refusalOf(known)));
  }
}

/** Keeps Fastify from loading its compilers of JSON Schema: `RouteTable` has its own. */
function noCompiler(): never {
  throw new Error("routes have no JSON Schema");
}

function pathOf(request: FastifyRequest): string {
  return request.url.split("?")[0]!.slice(0, 200);
}

function forwardedRefusal(error: DisterError): ForwardedReply {
  const headers = { "content-type": "application/json" };
  return { status: error.status, headers, body: Buffer.from(JSON.stringify(refusalOf(error))) };
}
