/** Takes one HTTP request through the proxy: its attempts, and the reply that its caller gets. */
import { type IncomingMessage, type InformationEvent, type ServerResponse, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import { Attempt, type Outcome, relayBody } from "./attempt.ts";
import { hasBody, interimReply, replyHeaders } from "./headers.ts";
import type { IdlePool } from "./idle-pool.ts";
import type { RoutedRequest, Router } from "./router.ts";
import { breakOff, destroy, splice } from "./sockets.ts";

/** The objects that all HTTP requests in a proxy share. */
export interface ExchangeContext {
  readonly router: Router;
  readonly pool: IdlePool;
  readonly log: (line: string) => void;
  /** True while the port is closed. Each reply then tells its caller to close the connection. */
  readonly isClosing: () => boolean;
}

/** The path of a script, style, font, or image, whose name may contain a hash of its content or of its build. */
const ASSET_PATH =
  /^[^?]*\.(?:m?js|css|map|wasm|woff2?|[ot]tf|eot|svg|png|jpe?g|gif|webp|avif|ico|mp[34]|webm)(?:\?|$)/i;
/**
 * The path of a JSON asset. JSON usually comes from an API, so it counts as an asset only in the folder of a framework, such as
 * `/_next/`.
 */
const DATA_PATH = /^\/_\w+\/[^?]*\.json(?:\?|$)/;
/** The requests of socket.io and Engine.IO. They stand in for a WebSocket, and only the process that knows their session can answer them. */
const SOCKET_IO = /[?&]EIO=\d/;

/**
 * One HTTP request in the proxy. It has at most one attempt at a time, and ends when its response closes.
 *
 * A program may close a kept-alive connection just as a request is sent on it, and nobody can tell whether it has acted on that
 * request. So only a request that can safely be repeated uses such a connection, and its one retry gets a fresh connection.
 */
export class Exchange implements RoutedRequest {
  readonly kind: RoutedRequest["kind"];
  readonly #context: ExchangeContext;
  readonly #response: ServerResponse;
  readonly #caller: Socket;
  readonly #headers: readonly string[];
  #connection: "pooled" | "fresh" | "upgrade";
  #attempt: Attempt | undefined;

  /** @param response - must already have its socket, which a pipelined request gets only after the reply before it. */
  constructor(
    context: ExchangeContext,
    response: ServerResponse,
    forwarded: { headers: string[]; isUpgrade: boolean },
  ) {
    const request = response.req;
    this.#context = context;
    this.#response = response;
    this.#caller = request.socket;
    this.#headers = forwarded.headers;
    const isRepeatable = (request.method === "GET" || request.method === "HEAD") && !hasBody(request);
    this.#connection = forwarded.isUpgrade ? "upgrade" : isRepeatable ? "pooled" : "fresh";
    const isAsset = ASSET_PATH.test(request.url!) || DATA_PATH.test(request.url!);
    if (!forwarded.isUpgrade && !SOCKET_IO.test(request.url!))
      this.kind = !isRepeatable ? "single" : isAsset ? "asset" : "repeatable";
    response.on("close", () => {
      context.router.finish(this, response.writableEnded);
      this.cancel();
    });
  }

  start(port: number): void {
    this.#attempt = new Attempt({
      port,
      request: this.#response.req,
      headers: this.#headers,
      connection: this.#connection,
      pool: this.#context.pool,
      inform: (information) => this.#inform(information),
      settle: (outcome) => this.#settle(port, outcome),
    });
  }

  cancel(): void {
    this.#attempt?.cancel();
  }

  reject(): void {
    answer(this.#response, 503, this.#context.isClosing());
  }

  cut(): void {
    breakOff(this.#caller);
  }

  #inform(information: InformationEvent): void {
    // The proxy has already answered "Expect: 100-continue", and HTTP/1.0 has no interim replies.
    if (information.statusCode === 100 || this.#response.req.httpVersionMinor === 0) return;
    this.#caller.write(interimReply(information));
  }

  #settle(port: number, outcome: Outcome): void {
    const { router } = this.#context;
    if (outcome.kind === "refused") return router.retry(this, "refused");
    if (outcome.kind === "broken") {
      if (this.#connection !== "pooled" || !outcome.isSilent) return this.#fail(port, outcome.reason);
      this.#connection = "fresh";
      return router.retry(this, "broken");
    }
    if (outcome.kind === "reply") return this.#deliver(port, outcome.reply);
    router.answered(this);
    this.#caller.write(interimReply(outcome.reply));
    this.#caller.off("end", destroy);
    splice(this.#caller, outcome.socket);
  }

  #deliver(port: number, reply: IncomingMessage): void {
    const response = this.#response;
    if (reply.destroyed && !reply.complete) return this.#fail(port, "the reply is not complete");
    if (!this.#context.router.answered(this, reply.statusCode)) return;
    if (this.#context.isClosing()) response.shouldKeepAlive = false;
    try {
      response.writeHead(reply.statusCode!, reply.statusMessage, replyHeaders(reply, response.req));
    } catch (error) {
      return this.#fail(port, (error as Error).message);
    }
    if (!reply.complete) {
      reply.on("close", () => {
        if (reply.readableEnded) return;
        this.#context.router.failed(this);
        breakOff(this.#caller);
      });
    }
    relayBody(reply, response);
  }

  #fail(port: number, reason: string): void {
    this.#context.log(`The process at port ${port} did not answer a ${this.#response.req.method} request: ${reason}`);
    if (!this.#context.router.failed(this)) answer(this.#response, 502, this.#context.isClosing());
  }
}

/** Sends a reply of the proxy itself. */
export function answer(response: ServerResponse, status: number, isLast: boolean): void {
  const body = `${status} ${STATUS_CODES[status]}\n`;
  if (isLast) response.shouldKeepAlive = false;
  const headers = { "Content-Type": "text/plain", "Content-Length": body.length, "Cache-Control": "no-store" };
  response.writeHead(status, STATUS_CODES[status], headers).end(body);
}
