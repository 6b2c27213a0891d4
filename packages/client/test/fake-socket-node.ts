import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { LIMITS } from "@dister/types";
import { onTestFinished } from "vitest";
import { type WebSocket, WebSocketServer } from "ws";
import { NODE_HEADERS } from "./fake-node.ts";

/** A message of a client. */
export interface Message {
  readonly id: number;
  readonly op?: string;
  readonly method?: string;
  readonly query?: Readonly<Record<string, unknown>>;
  readonly body?: unknown;
  readonly requestId?: string;
  readonly numberedId?: string;
  readonly token?: string;
}

/** Fields of the reply to a call; undefined for no reply. */
export type Respond = (call: Message, socket: WebSocket) => object | undefined;

export const ok = (data: unknown) => ({ status: 200, logId: 7, data });

/**
 * Starts a node on 127.0.0.1 with the frame limit of a real one. The replies to a frame share a frame, in reverse order.
 * Every HTTP request gets the result of a write.
 */
export async function fakeSocketNode(respond: Respond) {
  const frames: Message[][] = [];
  /** Path and subprotocol of each connection. */
  const connections: string[] = [];
  const httpRequests: string[] = [];
  const server = createServer((request, response) => {
    httpRequests.push(`${request.method} ${request.url}`);
    request.resume().on("end", () => response.writeHead(200, NODE_HEADERS).end(JSON.stringify({ changed: 1 })));
  });
  const sockets = new WebSocketServer({ server, maxPayload: LIMITS.socketMessageBytesMax });
  sockets.on("connection", (socket, request) => {
    connections.push(`${request.url} ${socket.protocol}`);
    socket.on("error", () => {});
    socket.on("message", (data: Buffer) => {
      const messages = String(data)
        .split("\n")
        .map((line) => JSON.parse(line) as Message);
      frames.push(messages);
      const replies = messages.flatMap((message) => {
        const reply = message.op === undefined ? undefined : respond(message, socket);
        return reply === undefined ? [] : [JSON.stringify({ id: message.id, ...reply })];
      });
      if (replies.length > 0) socket.send(replies.toReversed().join("\n"));
      sockets.emit("frame");
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(async () => {
    for (const socket of sockets.clients) socket.terminate();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    frames,
    connections,
    httpRequests,
    /** Resolves after this number of frames. */
    async received(count: number): Promise<void> {
      while (frames.length < count) await once(sockets, "frame");
    },
  };
}
