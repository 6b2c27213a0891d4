import http, { type Agent, type IncomingMessage } from "node:http";
import https from "node:https";
import { keptAgent } from "./kept-agents.ts";

/**
 * Returns as much of `fetch` as the HTTP transport of the client uses. It accepts a URL and a body as text, follows no redirects,
 * and never repeats a request. The `fetch` of Node.js has no option for a CA, takes several times the CPU time for each call, and
 * takes more to load than a whole command of `dister`.
 * @param agentFor - returns the agent that connects to a URL, or undefined for the global agent of Node.js.
 */
export function lightFetch(agentFor: (url: URL) => Agent | undefined = keptAgent): typeof fetch {
  return (address, { method, headers, body, signal } = {}) =>
    new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const url = new URL(address as string);
      // Node.js copies the options three times, so they have only the parts of the URL that it needs.
      const request = (url.protocol === "https:" ? https : http).request({
        host: url.hostname.startsWith("[") ? url.hostname.slice(1, -1) : url.hostname,
        port: url.port,
        path: url.pathname + url.search,
        method,
        headers: headers as Record<string, string>,
        agent: agentFor(url),
      });
      if (typeof body === "string") request.setHeader("content-length", Buffer.byteLength(body));
      const abort = (): void => void request.destroy(new Error("the request was aborted", { cause: signal?.reason }));
      signal?.addEventListener("abort", abort);
      request
        .on("response", (reply) => resolve(new LightResponse(reply) as unknown as Response))
        .on("error", reject)
        .on("close", () => signal?.removeEventListener("abort", abort))
        .end(body);
    });
}

/** Uses neither `Response` nor `Headers`, because those classes would load the whole `fetch` of Node.js. */
class LightResponse implements Pick<Response, "status" | "ok" | "body" | "arrayBuffer"> {
  readonly status: number;
  readonly ok: boolean;
  readonly headers: Pick<Headers, "get">;
  readonly #reply: IncomingMessage;
  #stream: ReadableStream | undefined;

  constructor(reply: IncomingMessage) {
    this.status = reply.statusCode!;
    this.ok = this.status >= 200 && this.status < 300;
    this.headers = { get: (name) => reply.headers[name]?.toString() ?? null };
    this.#reply = reply;
  }

  get body(): ReadableStream {
    this.#stream ??= streamOf(this.#reply);
    return this.#stream;
  }

  arrayBuffer(): Promise<ArrayBuffer> {
    const reply = this.#reply;
    return new Promise((resolve, reject) => {
      if (reply.destroyed) return reject(reply.errored);
      const chunks: Buffer[] = [];
      reply
        .on("data", (chunk: Buffer) => chunks.push(chunk))
        .on("end", () => resolve(new Uint8Array(Buffer.concat(chunks)).buffer))
        .on("error", reject);
    });
  }
}

function streamOf(reply: IncomingMessage): ReadableStream {
  const chunks = reply[Symbol.asyncIterator]();
  return new ReadableStream({
    pull: (queue) => chunks.next().then(({ done, value }) => (done ? queue.close() : queue.enqueue(value))),
    cancel: () => void reply.destroy(),
  });
}
