import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { reservePort } from "@dister/testing/internal";
import { onTestFinished } from "vitest";

/** A server on 127.0.0.1 that is closed with all its connections when the test ends. */
export interface TestServer {
  readonly port: number;
  readonly url: string;
  /** All connections, including closed ones. */
  readonly sockets: Socket[];
  /** Bytes received on all connections, as text. */
  received(): string;
  close(): Promise<void>;
}

/** Starts a raw TCP server that passes every connection to `serve`. Its port is reserved, so no other test gets it after `close`. */
export async function listen(serve: (socket: Socket) => void, port?: number): Promise<TestServer> {
  const sockets: Socket[] = [];
  let text = "";
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on("error", () => {});
    socket.on("data", (chunk) => {
      text += chunk.toString("latin1");
    });
    serve(socket);
  });
  return { ...(await opened(server, port ?? (await deadPort()), sockets)), received: () => text };
}

/** Starts a server that replies to the first bytes of a connection and closes it. */
export function answering(words: string, port?: number): Promise<TestServer> {
  return listen((socket) => socket.once("data", () => socket.end(words)), port);
}

async function opened(server: Server, port: number, sockets: Socket[]): Promise<Omit<TestServer, "received">> {
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  const close = async (): Promise<void> => {
    if (!server.listening) return;
    const closed = once(server, "close");
    server.close();
    for (const socket of sockets) socket.destroy();
    await closed;
  };
  onTestFinished(close);
  return { port, url: `http://127.0.0.1:${port}/`, sockets, close };
}

/** Returns a port of 127.0.0.1 without a listener. */
export async function deadPort(): Promise<number> {
  return (await reservePort()).port;
}
