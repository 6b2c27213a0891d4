import type { Platform, Socket, SocketListener } from "@dister/client";
import type { Timer } from "@dister/types";
import { NUMBERED_ID_HEADER } from "@dister/types/internal";
import type { Random } from "../simulation/random.ts";
import { hostAt } from "./cluster.ts";
import { Connection, type Route } from "./connection.ts";
import type { Host } from "./host.ts";
import type { HttpResponse } from "./http-response.ts";
import type { Server } from "./server.ts";
import type { HttpRequest } from "./transport.ts";

/** A token that never reaches a node. It shows whether a client passes its token on to others. */
export const UNUSED_TOKEN = "dister_unused";

/** The first message of a connection, in place of the handshakes. */
type Greeting = "opened" | "refused" | "502" | "400";

/** A socket that the client has not closed. */
export interface OpenSocket {
  /** The calls that wait for a reply, by id: true if the node can delay it on purpose. */
  readonly calls: Map<number, boolean>;
  /** Time for which nothing has arrived while calls were open, and while a reply was due. */
  silentMs: number;
  dueMs: number;
}

interface PlatformParts {
  readonly host: Host;
  /** The servers, or only the agent of its machine. */
  readonly cluster: { readonly servers: readonly Pick<Server, "transport" | "hasPower">[] };
  /** One for each address of the cluster. */
  readonly routes: readonly Route[];
  readonly random: Random;
}

/** The platform of one client. It counts all that the client holds. */
export class SimulatedPlatform {
  readonly timers = new Set<Timer>();
  readonly sockets = new Set<OpenSocket>();
  requestCount = 0;
  keepAliveCount = 0;
  readonly #parts: PlatformParts;
  #connectionCount = 0;

  constructor(parts: PlatformParts) {
    this.#parts = parts;
  }

  get components(): Platform {
    const { host, random } = this.#parts;
    return {
      clock: { ...host.clock, setTimer: (delayMs, fire) => this.#setTimer(delayMs, fire) },
      rng: random,
      env: {},
      fetch: (url, init) => this.#fetch(new URL(url as string), init!),
      programName: () => host.name,
      uniqueId: () => Buffer.from(random.bytes(16)).toString("hex"),
      afterTurn: host.defer,
      keepAlive: () => {
        this.keepAliveCount++;
        return () => void this.keepAliveCount--;
      },
      openSocket: (url, _protocol, listener) => this.#openSocket(new URL(url), listener),
      showsRedirects: true,
      readFile: () => "",
      writeFile: () => Promise.resolve(),
      localAddress: () => Promise.resolve(undefined),
      ownAddresses: () => [],
      onStopSignal: () => () => undefined,
      warn: () => undefined,
    };
  }

  #setTimer(delayMs: number, fire: () => void): Timer {
    // As in Node.js, which also treats a delay that is too long as the shortest.
    const timer = this.#parts.host.clock.setTimer(delayMs >= 1 && delayMs < 2 ** 31 ? delayMs : 1, () => {
      this.timers.delete(timer);
      fire();
    });
    this.timers.add(timer);
    return { cancel: () => void (this.timers.delete(timer) && timer.cancel()) };
  }

  #connect({ hostname }: URL, isSocket: boolean): Connection {
    const { cluster, routes, host } = this.#parts;
    const position = routes.length === 1 ? 0 : routes.findIndex((_, at) => hostAt(at) === hostname);
    const route = routes[position]!;
    const connection = new Connection(route, `${host.name}-node${position + 1}#${++this.#connectionCount}`);
    connection.client.transmit(() => {
      const { transport, hasPower } = cluster.servers[position]!;
      if (!hasPower || connection.node.isClosed) return connection.lose("both");
      const greeting = greetingOf(route, transport?.isListening === true, isSocket);
      connection.node.send(greeting);
      if (greeting !== "opened") connection.node.close();
      else if (isSocket) transport!.acceptSocket(connection);
      else transport!.acceptHttp(connection);
    });
    return connection;
  }

  #openSocket(url: URL, listener: SocketListener): Socket {
    const { client } = this.#connect(url, true);
    const socket: OpenSocket = { calls: new Map(), silentMs: 0, dueMs: 0 };
    let isOpen = false;
    this.sockets.add(socket);
    // The handshake is due like a reply.
    socket.calls.set(0, false);
    client.listen(this.#parts.host, {
      received: (text) => {
        socket.silentMs = 0;
        socket.dueMs = 0;
        socket.calls.delete(0);
        if (isOpen) {
          for (const { id, status } of messagesOf(text)) if (status !== undefined) socket.calls.delete(id);
          return listener.received(text);
        }
        isOpen = text === "opened";
        if (isOpen) listener.opened();
        else listener.closed(text, text === "400");
      },
      closed: () => {
        this.sockets.delete(socket);
        listener.closed("connection closed", false);
      },
    });
    return {
      send: (frame) => {
        if (!isOpen) throw new Error("the WebSocket is not open");
        for (const { id, op, method, query } of messagesOf(frame)) {
          if (method === "CANCEL") socket.calls.delete(id);
          if (op !== undefined) socket.calls.set(id, op === "watch.follow" || Number(query?.waitMs) > 0);
        }
        client.send(frame);
      },
      close: () => {
        this.sockets.delete(socket);
        client.close();
      },
    };
  }

  #fetch(url: URL, { method = "GET", headers, body, signal }: RequestInit): Promise<Response> {
    const {
      "idempotency-key": requestId,
      [NUMBERED_ID_HEADER]: numberedId,
      authorization,
    } = headers as Record<string, string | undefined>;
    const token = authorization?.replace("Bearer ", "");
    const secret = token === UNUSED_TOKEN ? undefined : token;
    const request: HttpRequest = {
      method,
      path: url.pathname + url.search,
      requestId,
      numberedId,
      secret,
      body: body as string,
    };
    const { client } = this.#connect(url, false);
    const abort = Promise.withResolvers<never>();
    const onAbort = (): void => abort.reject(signal!.reason);
    const reply = new Promise<Response>((resolve, reject) => {
      const fail = (cause: object): void => reject(new TypeError("fetch failed", { cause }));
      client.listen(this.#parts.host, {
        received: (text) => {
          if (text === "opened") client.send(JSON.stringify(request));
          else if (text === "refused") fail({ code: "ECONNREFUSED", syscall: "connect" });
          else resolve(responseOf(text));
        },
        closed: () => fail({ code: "ECONNRESET", syscall: "read" }),
      });
    });
    this.requestCount++;
    signal?.addEventListener("abort", onAbort);
    return Promise.race([reply, abort.promise]).finally(() => {
      this.requestCount--;
      signal?.removeEventListener("abort", onAbort);
      client.close();
    });
  }
}

/** Converts a reply of the node, or the bare status of a proxy, to what `fetch` returns. */
function responseOf(text: string): Response {
  if (!text.startsWith("{")) return new Response("", { status: Number(text) });
  const { body, ...init } = JSON.parse(text) as HttpResponse;
  return new Response(body, init);
}

function greetingOf({ faults }: Route, isListening: boolean, isSocket: boolean): Greeting {
  if (faults.proxy > 0) return "502";
  if (faults.refused > 0 || !isListening) return "refused";
  return isSocket && faults.noSockets > 0 ? "400" : "opened";
}

interface Message {
  readonly id: number;
  readonly status?: number;
  readonly op?: string;
  readonly method?: string;
  readonly query?: { readonly waitMs?: number };
}

function messagesOf(frame: string): Message[] {
  return frame.split("\n").map((line) => JSON.parse(line) as Message);
}
