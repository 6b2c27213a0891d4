import type { IncomingMessage, ServerResponse } from "node:http";
import { DisterError, type Logger } from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import type { Capacity } from "../dispatch/accounts.ts";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import type { AccessControl } from "../dispatch/request-auth.ts";
import { identifyCaller } from "./caller.ts";
import { ConsoleFiles } from "./console-files.ts";
import { refuseConnection } from "./http-errors.ts";
import { HttpExchange, sendError } from "./http-exchange.ts";
import { HttpListener, type ListenerOptions, type ListenerParts } from "./http-listener.ts";
import { allowedOrigin, answerCors, type OriginOptions } from "./origin.ts";
import { isOriginalUrl, originalError, originalExchange } from "./original/exchange.ts";
import { Router } from "./router.ts";
import { Sockets } from "./sockets.ts";

/** A connection with an active request is closed after this time without traffic. */
const IDLE_MS = 30_000;
/** Keep-alive time. Longer than that of common proxies, so that they never reuse a connection that is being closed. */
const KEEP_ALIVE_MS = 72_000;

/**
 * Where the HTTP API listens, and whom it serves.
 * @see `Api` in docs/reference/configuration.md
 */
export interface ApiOptions
  extends ListenerOptions,
    OriginOptions,
    Capacity,
    Pick<AccessControl, "audit" | "insecure"> {
  /** Also listens on 127.0.0.1, if `host` does not include that address. */
  readonly loopback?: boolean | undefined;
  /** If true, every call is refused while this node's state contains no access tokens. By default, every call is then allowed. */
  readonly requiresTokens?: boolean | undefined;
  /** Directory of the built console, served under `/ui/`. */
  readonly consoleDirectory?: string;
  /** Milliseconds without traffic after which an active connection is closed, 30,000 by default. Long polls extend it. */
  readonly idleMs?: number | undefined;
}

export interface HttpApiParts extends ListenerParts {
  readonly dispatcher: Dispatcher;
  readonly logger: Logger;
}

/** The port of the API: HTTP requests, WebSockets, and the files of the console. */
export class HttpApi {
  readonly #dispatcher: Dispatcher;
  readonly #options: ApiOptions;
  readonly #router = new Router();
  readonly #listener: HttpListener;
  readonly #sockets: Sockets;
  readonly #console: ConsoleFiles | undefined;

  constructor(parts: HttpApiParts, options: ApiOptions) {
    const { consoleDirectory, idleMs = IDLE_MS } = options;
    this.#dispatcher = parts.dispatcher;
    this.#options = options;
    this.#listener = new HttpListener(
      { ...parts, handle: (request, response) => this.#handle(request, response) },
      { ...options, idleMs, keepAliveMs: KEEP_ALIVE_MS },
    );
    this.#sockets = new Sockets({ ...parts, router: this.#router, connections: this.#listener.connections }, options);
    this.#console = consoleDirectory === undefined ? undefined : new ConsoleFiles(consoleDirectory, parts.logger);
    this.#listener.server
      .on("clientError", refuseConnection)
      .on("upgrade", (request, socket, head) => this.#sockets.upgrade(request, socket, head));
  }

  /** @returns the URL and the port of the API. */
  async listen(): Promise<{ url: string; port: number }> {
    try {
      const { address, port } = await this.#listener.listen();
      const hasLoopback = ["0.0.0.0", "::", "127.0.0.1"].includes(address);
      if (this.#options.loopback && !hasLoopback) await this.#listener.listenOnLoopback(port);
      return { url: `http://${writtenAddress(address === "0.0.0.0" ? "127.0.0.1" : address, port)}`, port };
    } catch (cause) {
      const allowed = `a free port: ${(cause as Error).message}`;
      throw new DisterError(
        "DISTER_ERR_CONFIG",
        { key: "Ports.api", got: this.#options.port, allowed },
        {
          cause,
          message: `cannot listen on the API port ${this.#options.port} (${(cause as Error).message}). Stop the program that uses the port, or change Ports.api`,
        },
      );
    }
  }

  /** Completes active requests and rejects new ones. */
  close(): Promise<void> {
    this.#dispatcher.stop();
    this.#sockets.close();
    return this.#listener.close();
  }

  #handle(request: IncomingMessage, response: ServerResponse): void {
    const { method = "", url = "" } = request;
    const match = this.#router.find(method, url);
    try {
      const origin = allowedOrigin(request, this.#options);
      if (origin !== undefined && answerCors(response, origin)) return;
      if (match !== undefined) void this.#dispatcher.dispatch(new HttpExchange(this.#listener, response, match));
      else if (isOriginalUrl(url)) void this.#dispatcher.dispatch(originalExchange(this.#listener, response));
      else if (!this.#console?.serve(response)) throw this.#router.notFound(method, url);
    } catch (error) {
      const reply = this.#dispatcher.refuse(identifyCaller(request), match?.route ?? `${method} unknown`, error);
      sendError(this.#listener, response, reply, isOriginalUrl(url) ? originalError(reply.body) : undefined);
    }
  }
}
