import type { IncomingMessage, ServerResponse } from "node:http";
import { type ErrorCode, isDisterError } from "@dister/types";
import type { AdapterReply, AdapterRequest, Caller, HttpAdapter } from "@dister/types/internal";
import { KEYS_BODY } from "@dister/types/internal/api";
import { accepts, CONTRACT_CHECKS, checkFunction, checkPort, checkString } from "@dister/types/internal/arguments";
import type { CallAccount } from "../dispatch/call-account.ts";
import { CALLER_GONE } from "../dispatch/request.ts";
import type { Metrics } from "../metrics/metrics.ts";
import { consulRoute } from "../metrics/request-times.ts";
import { identifyCaller } from "./caller.ts";
import type { ApiOptions } from "./http-api.ts";
import { HttpListener, type ListenerParts } from "./http-listener.ts";
import { reservePayload } from "./large-replies.ts";
import { allowedOrigin } from "./origin.ts";
import { readBody } from "./request-bodies.ts";

/**
 * How long a connection can be idle, in milliseconds. This is longer than any blocking query, because clients written for Go's
 * HTTP server do not expect idle connections to close.
 */
const IDLE_MS = 15 * 60_000;

interface AdapterServerParts extends ListenerParts {
  readonly adapter: HttpAdapter;
  readonly metrics: Pick<Metrics, "request">;
  /** Records a request that was refused before it reached the adapter. */
  readonly refused?: (caller: Caller, name: string, code: ErrorCode) => void;
  /** For a caller on the machine of a member, returns the function that lets the member's agent join. */
  readonly agentOf?: (caller: Caller) => AdapterRequest["joinAgent"];
}

type AdapterServerOptions = Pick<ApiOptions, "host" | "port" | "hosts" | "tls" | "defaultToken">;

const checkParts = accepts.having({
  adapter: accepts.methods("handle", "errorReply", "stop"),
  metrics: accepts.methods("request"),
  accounts: accepts.methods("report"),
  clock: CONTRACT_CHECKS.clock,
  scheduler: accepts.methods("next"),
  refused: accepts.optional(checkFunction),
  agentOf: accepts.optional(checkFunction),
});

const checkOptions = accepts.having({
  host: checkString,
  port: checkPort,
  hosts: accepts.arrayOf(checkString),
  tls: accepts.optional(checkFunction),
  defaultToken: accepts.optional(checkFunction),
});

/** Serves an adapter on a port of its own, with the limits and the TLS of the API. Web pages have no access. */
export class AdapterServer {
  readonly #parts: AdapterServerParts;
  readonly #hosts: readonly string[];
  readonly #listener: HttpListener;

  constructor(parts: AdapterServerParts, options: AdapterServerOptions) {
    checkParts("parts", parts);
    checkOptions("options", options);
    this.#parts = parts;
    this.#hosts = options.hosts;
    this.#listener = new HttpListener(
      { ...parts, handle: (request, response) => void this.#answer(request, response) },
      { ...options, idleMs: IDLE_MS },
    );
  }

  /** @throws Error of Node.js, such as `EADDRINUSE`. */
  async listen(): Promise<void> {
    await this.#listener.listen();
  }

  /** Stops the adapter, and completes active requests. */
  async close(): Promise<void> {
    const closed = this.#listener.close();
    this.#parts.adapter.stop();
    await closed;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "", url = "", headers, socket } = request;
    const { adapter, refused, agentOf, metrics, clock } = this.#parts;
    const startMs = clock.nowMs();
    const listener = this.#listener;
    const caller = identifyCaller(request, listener.defaultToken);
    const account = listener.connections.accountOf(request);
    let isBlocking = false;
    let status: number;
    try {
      allowedOrigin(request, { hosts: this.#hosts, origins: [] });
      const reply = await adapter.handle({
        method,
        url,
        headers,
        caller,
        signal: listener.signalOf(socket),
        joinAgent: agentOf?.(caller),
        admit: (name, effect) => account.open(name, effect),
        hold: () => {
          isBlocking = true;
          account.wait();
        },
        body: (bytesMax) => readBody(request, { ...KEYS_BODY, bytesMax }, account),
        turn: () => listener.replies.turn(account),
        hasSmallBody: (key) => listener.replies.hasSmallBody(key),
      });
      status = this.#send(reply, response, account);
    } catch (error) {
      if (isDisterError(error)) refused?.(caller, `${method} unknown`, error.code);
      account.sent();
      status = this.#send(adapter.errorReply(error), response, account);
    }
    const route = consulRoute(method, url);
    metrics.request({ via: "consul", route, status, isBlocking }, (clock.nowMs() - startMs) / 1_000);
    if (account.isSending) await listener.whenSent(response);
    account.end();
  }

  /** Returns the status for the metrics. */
  #send({ status, headers, body, bodyKey }: AdapterReply, response: ServerResponse, account: CallAccount): number {
    if (response.destroyed) return CALLER_GONE.httpStatus;
    const payload = body instanceof Uint8Array ? body : this.#listener.replies.join(body, account, bodyKey);
    reservePayload(payload, account);
    this.#listener.send(response, status, headers, payload);
    return status;
  }
}
