interface Pending {
  readonly resolve: (response: Response) => void;
  readonly reject: (error: Error) => void;
}

/** Start of a reply; the rest is the reply of the HTTP API. */
const HEAD = /^\{"id":(\d+),"status":(\d+),(?:"logid":(\d+),)?/;

/** Requests with larger bodies use HTTP. */
const BODY_CHARS_MAX = 60_000;

/**
 * A fetch function that sends calls of the HTTP API over one WebSocket per node, any number at the same time. This costs a node
 * 10 to 25 % less CPU time than HTTP requests, and a browser page can have any number of watches.
 */
export class SocketFetch {
  readonly #fetch: typeof globalThis.fetch;
  readonly #connections = new Map<string, Promise<Connection>>();
  #isClosed = false;

  /** @param fetch - for calls that are too large, or whose reply is a stream. */
  constructor(fetch: typeof globalThis.fetch) {
    this.#fetch = fetch;
  }

  readonly fetch: typeof globalThis.fetch = async (input, init = {}) => {
    // Node.js 20 has no WebSockets.
    if (typeof WebSocket === "undefined") return this.#fetch(input, init);
    const url = new URL(input instanceof Request ? input.url : input);
    const body = init.body as string | undefined;
    if (url.pathname.endsWith("/cluster/snapshot") || (body?.length ?? 0) > BODY_CHARS_MAX)
      return this.#fetch(input, init);
    init.signal?.throwIfAborted();
    const connection = await unlessAborted(this.#connect(url.origin), init.signal);
    const headers = new Headers(init.headers);
    connection.authenticate(headers.get("authorization")?.slice("Bearer ".length) ?? "");
    return connection.call(
      {
        ...{ method: init.method ?? "GET", path: url.pathname + url.search },
        // The server parses the whole message, so the text is not parsed here.
        body,
        requestId: headers.get("x-request-id") ?? undefined,
      },
      init.signal ?? undefined,
    );
  };

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#connections.values())
      connection.then(
        (one) => one.close(),
        () => undefined,
      );
  }

  #connect(origin: string): Promise<Connection> {
    if (this.#isClosed) throw new TypeError("the client is closed");
    const known = this.#connections.get(origin);
    if (known !== undefined) return known;
    const forget = (): void => void this.#connections.delete(origin);
    const connecting = Connection.open(`${origin.replace(/^http/, "ws")}/ws`, forget);
    this.#connections.set(origin, connecting);
    connecting.catch(forget);
    return connecting;
  }
}

/** Does not wait for a connection beyond the end of the call: a paused node accepts it, but never replies. */
function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal | null | undefined): Promise<T> {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    signal.addEventListener("abort", abort, { once: true });
    const end = (): void => signal.removeEventListener("abort", abort);
    promise.then(resolve, reject).then(end, end);
  });
}

class Connection {
  readonly #socket: WebSocket;
  readonly #pending = new Map<number, Pending>();
  #lastId = 0;
  #token = "";

  /** @param onClose - called when the connection cannot be used any more. */
  static open(url: string, onClose: () => void): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const socket = new WebSocket(url);
      const connection = new Connection(socket);
      socket.addEventListener("open", () => resolve(connection));
      socket.addEventListener("close", () => {
        onClose();
        connection.#fail();
        // Nothing was sent, so the call can be repeated at another node.
        reject(Object.assign(new TypeError("connection failed"), { code: "ECONNREFUSED", syscall: "connect" }));
      });
    });
  }

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.addEventListener("message", ({ data }) => this.#take(String(data)));
  }

  /** Sets the token of all later calls. They report an invalid one, so the reply is ignored. */
  authenticate(token: string): void {
    if (token !== this.#token) this.#socket.send(JSON.stringify({ id: ++this.#lastId, method: "AUTH", token }));
    this.#token = token;
  }

  call(
    { body, ...call }: { method: string; path: string; body: string | undefined; requestId: string | undefined },
    signal?: AbortSignal,
  ): Promise<Response> {
    const id = ++this.#lastId;
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#pending.delete(id);
        reject(signal!.reason as Error);
      };
      signal?.addEventListener("abort", abort, { once: true });
      const end = (): void => signal?.removeEventListener("abort", abort);
      this.#pending.set(id, {
        resolve: (response) => {
          end();
          resolve(response);
        },
        reject: (error) => {
          end();
          reject(error);
        },
      });
      const head = JSON.stringify({ id, ...call });
      this.#socket.send(body === undefined ? head : `${head.slice(0, -1)},"body":${body}}`);
    });
  }

  close(): void {
    this.#socket.close();
  }

  #take(text: string): void {
    const [head, id, status, logId] = HEAD.exec(text) ?? [];
    if (head === undefined) return;
    const headers = logId === undefined ? {} : { "x-dister-logid": logId };
    const response = new Response(`{${text.slice(head.length)}`, { status: Number(status), headers });
    this.#pending.get(Number(id))?.resolve(response);
    this.#pending.delete(Number(id));
  }

  #fail(): void {
    for (const { reject } of this.#pending.values()) reject(new TypeError("the connection was closed"));
    this.#pending.clear();
  }
}
