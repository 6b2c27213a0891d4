import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { type AdapterReply, type Backend, type HttpAdapter, isDisterError } from "@dister/types";
import { KEYS_BODY } from "@dister/types/api";
import { type CallAccount, GENERATED_BYTES } from "../dispatch/call-account.ts";
import { identifyCaller } from "./caller.ts";
import type { ApiOptions } from "./http-api.ts";
import { HttpListener, type ListenerParts } from "./http-listener.ts";
import { allowedOrigin } from "./origin.ts";
import { readBody } from "./request-bodies.ts";

/** Longer than any blocking query. Clients that were written for Go's server do not expect idle connections to close. */
const IDLE_MS = 15 * 60_000;
/** A shorter reply is part of the memory of its connection. Every error is. */
const SMALL_REPLY_BYTES = 32 * 1024;

type AdapterServerOptions = Pick<ApiOptions, "host" | "port" | "hosts" | "tls">;

/** Serves an adapter on a port of its own, with the limits and the TLS of the API. Web pages have no access. */
export class AdapterServer {
  readonly #adapter: HttpAdapter;
  readonly #backend: Pick<Backend, "open">;
  readonly #hosts: readonly string[];
  readonly #listener: HttpListener;

  constructor(
    parts: ListenerParts & { readonly adapter: HttpAdapter; readonly backend: Pick<Backend, "open"> },
    options: AdapterServerOptions,
  ) {
    this.#adapter = parts.adapter;
    this.#backend = parts.backend;
    this.#hosts = options.hosts;
    this.#listener = new HttpListener(
      { ...parts, handle: (request, response) => void this.#answer(request, response) },
      { ...options, idleMs: IDLE_MS, keepAliveMs: IDLE_MS },
    );
  }

  /** @throws Error of Node.js, such as `EADDRINUSE`. */
  async listen(): Promise<void> {
    await this.#listener.listen();
  }

  /** Stops the adapter, and completes active requests. */
  async close(): Promise<void> {
    const closed = this.#listener.close();
    this.#adapter.stop();
    await closed;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "", url = "", headers, socket } = request;
    const listener = this.#listener;
    const account = listener.connections.accountOf(request);
    try {
      allowedOrigin(request, { hosts: this.#hosts, origins: [] });
      const reply = await this.#adapter.handle({
        ...{ method, url, headers, caller: identifyCaller(request), signal: listener.signalOf(socket) },
        admit: (caller, effect) => account.open(caller, effect),
        hold: () => account.wait(),
        body: (bytesMax) => readBody(request, { ...KEYS_BODY, bytesMax }, account),
        turn: () => listener.replies.turn(account),
      });
      this.#send(reply, response, account);
    } catch (error) {
      if (isDisterError(error)) this.#backend.open(identifyCaller(request), `${method} unknown`).end(error.code);
      account.sent();
      this.#send(this.#adapter.errorReply(error), response, account);
    }
    if (account.isSending) await listener.whenSent(response);
    account.end();
  }

  #send({ status, headers, body, bodyName }: AdapterReply, response: ServerResponse, account: CallAccount): void {
    if (response.destroyed) return;
    const payload = body instanceof Uint8Array ? body : this.#listener.replies.join(body, account, bodyName);
    const bytes = payload instanceof Readable ? GENERATED_BYTES : payload.length;
    if (bytes > SMALL_REPLY_BYTES) account.sending(bytes);
    this.#listener.send(response, status, headers, payload);
  }
}
