import { createServer, type Server } from "node:net";
import { reservePort } from "@dister/testing/internal";

const HEADERS = "content-length: 0\r\nconnection: close\r\n\r\n";

/** A server that can be closed and opened again on its port. It responds to every HTTP request with `status`. */
export class Backend {
  static readonly #all = new Set<Backend>();
  #server: Server | null = null;
  port = 0;
  status = 200;
  /** Accepts connections without responding, so that requests time out as in a network partition. */
  hangs = false;

  static async open(): Promise<Backend> {
    const backend = new Backend();
    // The port is reserved, so that no other test gets it while the backend is closed.
    backend.port = (await reservePort()).port;
    Backend.#all.add(backend);
    await backend.open();
    return backend;
  }

  static some(count: number): Promise<Backend[]> {
    return Promise.all(Array.from({ length: count }, () => Backend.open()));
  }

  /** Closes all backends of a test. */
  static async closeAll(): Promise<void> {
    await Promise.all([...Backend.#all].map((backend) => backend.close()));
    Backend.#all.clear();
  }

  async open(): Promise<void> {
    const server = createServer((socket) => {
      socket.on("error", () => undefined);
      socket.on("data", () => !this.hangs && socket.end(`HTTP/1.1 ${this.status} OK\r\n${HEADERS}`));
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject).listen(this.port, "127.0.0.1", resolve);
    });
    this.#server = server;
  }

  async close(): Promise<void> {
    const server = this.#server;
    this.#server = null;
    if (server !== null) await new Promise((resolve) => server.close(resolve));
  }
}
