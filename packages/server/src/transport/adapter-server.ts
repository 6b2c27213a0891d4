import type { IncomingMessage, ServerResponse } from "node:http";
import { type AdapterReply, type Backend, type HttpAdapter, isDisterError, LIMITS } from "@dister/types";
import { identifyCaller } from "./caller.ts";
import type { ApiOptions } from "./http-api.ts";
import { HttpListener, type ListenerParts } from "./http-listener.ts";
import { OpenConnections } from "./open-connections.ts";
import { allowedOrigin } from "./origin.ts";

/** Longer than any blocking query. Clients that were written for Go's server do not expect idle connections to close. */
const IDLE_MS = 15 * 60_000;

type AdapterServerOptions = Pick<ApiOptions, "host" | "port" | "hosts" | "tls" | "openFilesMax">;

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
    const { openFilesMax } = options;
    this.#adapter = parts.adapter;
    this.#backend = parts.backend;
    this.#hosts = options.hosts;
    // Half the share of the API, which leaves file descriptors for checks and the disk.
    const connections = new OpenConnections(parts.clock, openFilesMax && openFilesMax / 2, {
      max: LIMITS.adapterConnectionsMax,
      isSilent: true,
    });
    this.#listener = new HttpListener(
      { ...parts, connections, handle: (request, response) => void this.#answer(request, response) },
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
    try {
      allowedOrigin(request, { hosts: this.#hosts, origins: [] });
      const reply = await this.#adapter.handle({
        ...{ method, url, headers, caller: identifyCaller(request), signal: listener.signalOf(socket) },
        body: (bytesMax) => listener.bodies.read(request, bytesMax),
        turn: () => listener.replies.turn(),
      });
      this.#send(reply, response);
    } catch (error) {
      if (isDisterError(error)) this.#backend.open(identifyCaller(request), `${method} unknown`).end(error.code);
      this.#send(this.#adapter.errorReply(error), response);
    }
  }

  #send({ status, headers, body, bodyName }: AdapterReply, response: ServerResponse): void {
    if (response.destroyed) return;
    const payload = body instanceof Uint8Array ? body : this.#listener.replies.join(body, response, bodyName);
    this.#listener.send(response, status, headers, payload);
  }
}
