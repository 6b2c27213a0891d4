import { connect, type Socket } from "node:net";

/** Name in the header `host`, as behind a load balancer. The connection goes to 127.0.0.1. */
export const HOST = "dister.example";

/** Sends one call at a time to a node. */
export interface BenchClient {
  put(key: string, value: string): Promise<unknown>;
  get(key: string, isLocal: boolean): Promise<unknown>;
  close(): void;
}

interface Pending {
  resolve(): void;
  reject(error: Error): void;
}

export function open(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: "127.0.0.1", noDelay: true }, () => resolve(socket));
    socket.once("error", reject);
  });
}

/** Sends one HTTP/1.1 request at a time to dister. It needs little CPU time, because it shares the machine with the servers. */
export class HttpClient implements BenchClient {
  readonly #socket: Socket;
  readonly #headers: string;
  #received = "";
  #pending: Pending | undefined;

  static async connect(port: number, token = ""): Promise<HttpClient> {
    return new HttpClient(await open(port), token);
  }

  private constructor(socket: Socket, token: string) {
    this.#headers = `host: ${HOST}${token && `\r\nauthorization: Bearer ${token}`}`;
    this.#socket = socket;
    socket.setEncoding("latin1").on("data", (text: string) => this.#take(text));
    socket.on("close", () => this.#pending?.reject(new Error("connection closed")));
  }

  put(key: string, value: string): Promise<void> {
    const head = `PUT /api/v1/keys/${key} HTTP/1.1\r\n${this.#headers}\r\ncontent-length: ${value.length}`;
    return this.#send(`${head}\r\n\r\n${value}`);
  }

  get(key: string, isLocal: boolean): Promise<void> {
    const path = `/api/v1/values/${key}${isLocal ? "?consistency=local" : ""}`;
    return this.#send(`GET ${path} HTTP/1.1\r\n${this.#headers}\r\n\r\n`);
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(request: string): Promise<void> {
    this.#socket.write(request, "latin1");
    return new Promise((resolve, reject) => {
      this.#pending = { resolve, reject };
    });
  }

  #take(text: string): void {
    this.#received += text;
    const bodyAt = this.#received.indexOf("\r\n\r\n") + 4;
    if (bodyAt < 4) return;
    const length = Number(/content-length: (\d+)/i.exec(this.#received)?.[1]);
    if (this.#received.length < bodyAt + length) return;
    const reply = this.#received;
    this.#received = "";
    if (reply.startsWith("HTTP/1.1 200")) this.#pending?.resolve();
    else this.#pending?.reject(new Error(reply));
  }
}
