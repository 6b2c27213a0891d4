import type { ClientRequest, IncomingMessage, RequestOptions } from "node:http";

/**
 * Returns as much of `fetch` as the HTTP transport of the client uses. It accepts a URL and a body as text, and follows no
 * redirects. The `fetch` of Node.js has no option for a CA, and loading it takes more CPU time than a whole command of `dister`.
 * @param request - the function `request` of `node:http` or `node:https`, or one that adds options to it.
 */
export function lightFetch(request: (url: string, options: RequestOptions) => ClientRequest): typeof fetch {
  return async (url, { method, headers, body = "", signal } = {}) => {
    const allHeaders = { ...(headers as Record<string, string>), "content-length": Buffer.byteLength(body as string) };
    const reply = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url as string, { method, headers: allHeaders, signal: signal ?? undefined })
        .on("response", resolve)
        .on("error", reject)
        .end(body);
    });
    return responseOf(reply);
  };
}

/** Uses neither `Response` nor `Headers`, because those classes would load the whole `fetch` of Node.js. */
function responseOf(reply: IncomingMessage): Response {
  const status = reply.statusCode!;
  let stream: ReadableStream | undefined;
  return {
    status,
    ok: status >= 200 && status < 300,
    headers: { get: (name) => reply.headers[name]?.toString() ?? null },
    async arrayBuffer() {
      const chunks: Buffer[] = [];
      for await (const chunk of reply) chunks.push(chunk);
      return new Uint8Array(Buffer.concat(chunks)).buffer;
    },
    get body() {
      stream ??= streamOf(reply);
      return stream;
    },
  } as Response;
}

function streamOf(reply: IncomingMessage): ReadableStream {
  const chunks = reply[Symbol.asyncIterator]();
  return new ReadableStream({
    pull: (queue) => chunks.next().then(({ done, value }) => (done ? queue.close() : queue.enqueue(value))),
    cancel: () => void reply.destroy(),
  });
}
