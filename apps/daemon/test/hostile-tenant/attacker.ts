import { once } from "node:events";
import { Agent, request as httpRequest } from "node:http";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { LIMITS, logIdIndex } from "@dister/types";
import { type ApiError, type OperationName, SOCKET_PROTOCOL } from "@dister/types/internal";
import { WebSocket } from "ws";
import { isDelay } from "./delays.ts";

/** A node closes a connection after this time without traffic, also if the request is still in its queue. That is a delay too. */
const SILENCE_MS = 30_000;

export const HTTP_TRANSPORTS = ["HTTP", "HTTP at a follower", "HTTP at the client node"] as const;
export const SOCKET_TRANSPORTS = ["WebSocket", "WebSocket at the client node"] as const;
export const API_TRANSPORTS = [...HTTP_TRANSPORTS, ...SOCKET_TRANSPORTS] as const;
/** A transport at a node; without a node in its name, at the leader. */
export type Transport = (typeof API_TRANSPORTS)[number] | "Consul" | "DNS";
export type Ports = Readonly<Record<Transport, number>>;

export interface Request {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  readonly path: string;
  /** Over HTTP, a text is sent as it is; everything else as JSON. */
  readonly body?: unknown;
  readonly requestId?: string;
  readonly numberedId?: string;
}

export interface Answer {
  /** 0 if the node closed the connection instead. */
  readonly status: number;
  readonly code?: string;
  /** The `detail` of an error, or else the whole body. */
  readonly message: string;
  readonly data?: unknown;
}

export const get = (path: string): Request => ({ method: "GET", path });
export const post = (path: string, body?: unknown): Request => ({ method: "POST", path, body });
export const put = (path: string, body?: unknown): Request => ({ method: "PUT", path, body });
export const remove = (path: string, body?: unknown): Request => ({ method: "DELETE", path, body });

export function isSocket(transport: Transport): boolean {
  return transport.startsWith("WebSocket");
}

export function isSuccess({ status }: Answer): boolean {
  return status === 200 || status === 204;
}

export function isDelayed({ status, message }: Answer): boolean {
  return status >= 500 && isDelay(message);
}

export function bodyText({ body }: Request): string {
  return typeof body === "string" ? body : (JSON.stringify(body) ?? "");
}

/** A caller that follows no rules of the client library. All its connections come from the address of the second team. */
export class Attacker {
  readonly ports: Ports;
  readonly token: string | undefined;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #open = new Set<Socket | WebSocket>();
  /** For {@link send}. */
  readonly #sockets = new Map<Transport, Promise<AttackSocket>>();

  constructor(ports: Ports, token?: string) {
    this.ports = ports;
    this.token = token;
  }

  /**
   * Sends a request and reads its answer; again after a delay, which shows nothing about a limit. Never rejects.
   * @param isApplied - for a write whose answer is always late on a slow machine. If it has been applied, it counts as accepted.
   */
  async send(request: Request, transport: Transport = "HTTP", isApplied?: () => Promise<boolean>): Promise<Answer> {
    for (;;) {
      const answer = await this.#sendOnce(request, transport);
      if (!isDelayed(answer)) return answer;
      if (await isApplied?.()) return { status: 200, message: "applied after a delay" };
    }
  }

  async #sendOnce(request: Request, transport: Transport): Promise<Answer> {
    if (!isSocket(transport)) return this.#sendHttp(request, transport);
    if (!this.#sockets.has(transport)) this.#sockets.set(transport, this.socket(transport));
    const answer = await (await this.#sockets.get(transport)!).send(request);
    if (answer.status === 0) this.#sockets.delete(transport);
    return answer;
  }

  /** Sends a request that has to succeed, and returns its data. */
  async must<Data>(request: Request, transport: Transport = "HTTP"): Promise<Data> {
    const answer = await this.send(request, transport);
    const { status, message, data } = answer;
    if (isSuccess(answer)) return data as Data;
    throw new Error(`${request.method} ${request.path.slice(0, 100)} over ${transport}: ${status} ${message}`);
  }

  /** Returns a read that waits for ten minutes. */
  async waitingRead(transport: Transport): Promise<Request> {
    const { logId } = await this.must<{ logId: number }>(get("/api/v1/watch/state?key=shop"));
    if (transport === "Consul") return get(`/v1/kv/shop?index=${logIdIndex(logId)}&wait=10m`);
    return get(`/api/v1/values/shop?from=${logId}&waitMs=${LIMITS.watchWaitMsMax}`);
  }

  #sendHttp(request: Request, transport: Transport): Promise<Answer> {
    const { method, path } = request;
    const options = { host: "127.0.0.1", port: this.ports[transport], agent: this.#agent };
    return new Promise((resolve) => {
      const startMs = performance.now();
      const closed = ({ message }: Error): void => {
        const waitedMs = Math.round(performance.now() - startMs);
        resolve(
          waitedMs < SILENCE_MS ? { status: 0, message } : { status: 504, message: `no reply for ${waitedMs} ms` },
        );
      };
      httpRequest({ ...options, method, path, headers: this.#headers(request) }, (response) => {
        const isJson = response.headers["content-type"]?.includes("json") === true;
        text(response).then((message) => {
          const data: unknown = isJson ? JSON.parse(message) : undefined;
          const { code, detail = message } = (data ?? {}) as Partial<ApiError>;
          resolve({ status: response.statusCode!, ...(code && { code }), message: detail, data });
        }, closed);
      })
        .on("error", closed)
        .end(bodyText(request));
    });
  }

  #headers(request: Request): Record<string, string> {
    return {
      host: "localhost",
      ...(this.token !== undefined && { authorization: `Bearer ${this.token}` }),
      ...(request.requestId !== undefined && { "idempotency-key": request.requestId }),
      ...(request.numberedId !== undefined && { "x-dister-numbered-id": request.numberedId }),
      ...(request.body !== undefined && {
        "content-type": "application/json",
        "content-length": String(Buffer.byteLength(bodyText(request))),
      }),
    };
  }

  /** A request as HTTP sends it. */
  httpText(request: Request, more: Record<string, string> = {}): string {
    const headers = Object.entries({ ...this.#headers(request), ...more }).map(([name, value]) => `${name}: ${value}`);
    return [`${request.method} ${request.path} HTTP/1.1`, ...headers, "", bodyText(request)].join("\r\n");
  }

  /** Opens a TCP connection and sends some bytes. It reads nothing unless the caller does. */
  async connect(transport: Transport, bytes: string | Buffer = ""): Promise<Socket> {
    const socket = this.#keep(connect(this.ports[transport], "127.0.0.1"));
    await new Promise((resolve) => socket.once("connect", resolve).once("close", resolve));
    socket.write(bytes);
    return socket;
  }

  /** Opens a WebSocket, and authenticates if there is a token. One that the node refuses answers with the status 0. */
  async socket(transport: Transport): Promise<AttackSocket> {
    const webSocket = this.#keep(new WebSocket(`ws://127.0.0.1:${this.ports[transport]}/api/v1/ws`, SOCKET_PROTOCOL));
    const socket = new AttackSocket(webSocket);
    await once(webSocket, "open").catch(() => undefined);
    if (this.token !== undefined) await socket.send({ method: "AUTH", token: this.token });
    return socket;
  }

  #keep<Connection extends Socket | WebSocket>(connection: Connection): Connection {
    this.#open.add(connection);
    connection.on("error", () => undefined).once("close", () => this.#open.delete(connection));
    return connection;
  }

  /** Closes all connections without a word. */
  leave(): void {
    this.#agent.destroy();
    this.#sockets.clear();
    for (const one of this.#open) {
      if (one instanceof WebSocket) one.terminate();
      else one.destroy();
    }
  }
}

type Message =
  | Request
  | { readonly op: OperationName; readonly query: object }
  | { readonly method: "AUTH"; readonly token: string };

/** A WebSocket with any number of open calls. */
export class AttackSocket {
  readonly webSocket: WebSocket;
  readonly closed: Promise<Answer>;
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  #closure: Answer | undefined;
  #lastId = 0;

  constructor(webSocket: WebSocket) {
    this.webSocket = webSocket;
    webSocket.on("message", (frame: Buffer) => {
      for (const line of frame.toString().split("\n")) this.#receive(line);
    });
    this.closed = new Promise((resolve) => {
      webSocket.once("close", (code) => {
        this.#closure = { status: 0, message: `closed with ${code}` };
        for (const answer of [...this.#waiting.values(), resolve]) answer(this.#closure);
      });
    });
  }

  #receive(line: string): void {
    const {
      id,
      status = 200,
      detail = "",
      ...rest
    } = JSON.parse(line) as { id: number; status?: number; detail?: string };
    this.#waiting.get(id)?.({ status, message: detail, ...rest });
    this.#waiting.delete(id);
  }

  /** Resolves with the first message for the call, which for a watch has its first events. */
  send(message: Message): Promise<Answer> {
    return this.sendAll([message])[0]!;
  }

  /** Sends a request whose body is JSON already, which need not be valid. */
  sendText({ body, ...request }: Request): Promise<Answer> {
    const id = ++this.#lastId;
    this.webSocket.send(`${JSON.stringify({ id, ...request }).slice(0, -1)},"body":${body as string}}`);
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  /** Sends the messages in one frame. */
  sendAll(messages: readonly Message[]): Promise<Answer>[] {
    if (this.webSocket.readyState !== WebSocket.OPEN) return messages.map(() => this.closed);
    const numbered = messages.map((message) => ({ id: ++this.#lastId, ...message }));
    this.webSocket.send(numbered.map((one) => JSON.stringify(one)).join("\n"));
    return numbered.map(({ id }) => new Promise((resolve) => this.#waiting.set(id, resolve)));
  }
}
