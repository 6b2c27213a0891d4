import { createServer, type Server, STATUS_CODES } from "node:http";
import type { AddressInfo } from "node:net";

export interface FakeRequest {
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  readonly body: unknown;
  readonly requestId: string | undefined;
}

/** The reply to a call; `hang up` closes the connection after the request. */
export type FakeAnswer = FakeReply | "hang up" | "silence";

interface FakeReply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: unknown;
}

/** The API of a node with prepared replies; records requests. */
export class FakeApi {
  readonly requests: FakeRequest[] = [];
  readonly answers = new Map<string, FakeAnswer>();
  /** Called after each reply. */
  onRequest: () => void = () => {};
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start(): Promise<FakeApi> {
    const server = createServer();
    const api = new FakeApi(server);
    server.on("request", (request, response) => {
      let text = "";
      request.setEncoding("utf8").on("data", (part: string) => (text += part));
      request.on("end", () => {
        const { method = "", url = "" } = request;
        const requestId = (request.headers["idempotency-key"] ?? request.headers["x-dister-numbered-id"]) as
          | string
          | undefined;
        api.requests.push({ method, url, body: text === "" ? undefined : JSON.parse(text), requestId });
        const answer = api.answers.get(`${method} ${url}`) ?? api.answers.get(`${method} ${url.split("?")[0]}`);
        if (answer === "silence") return;
        if (answer === "hang up") return void request.socket.destroy();
        const { status, headers, body }: FakeReply =
          answer ?? error(404, "DISTER_ERR_ROUTE", `unknown endpoint: ${method} ${url}`);
        response.writeHead(status, headers).end(JSON.stringify(body));
        api.onRequest();
      });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return api;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Prepares a successful reply. */
  on(call: string, body: unknown, more: FakeReply["headers"] = {}): this {
    const headers = { "content-type": "application/json", "x-dister-cluster": "none", ...more };
    this.answers.set(call, { status: body === null ? 204 : 200, headers, body });
    return this;
  }

  /** Prepares a list that fits into one page. */
  onList(call: string, items: readonly unknown[]): this {
    return this.on(call, { items, next: null });
  }

  /** Prepares an error reply. */
  fail(call: string, status: number, code: string, detail: string, details?: object): this {
    this.answers.set(call, error(status, code, detail, details));
    return this;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }
}

function error(status: number, code: string, detail: string, details: object = { field: "of the node" }): FakeReply {
  const body = { title: STATUS_CODES[status], status, code, detail, details };
  return { status, headers: { "content-type": "application/problem+json" }, body };
}
