import type { IncomingMessage, RequestListener, Server } from "node:http";
import type { Socket } from "node:net";
import type { SecureContext } from "node:tls";
import { DirectConnection } from "../api/direct-connection.ts";
import type { DirectKv } from "../api/direct-kv.ts";
import { http } from "./node-http.ts";
import type { OpenConnections } from "./open-connections.ts";
import { acceptTls } from "./optional-tls.ts";

/** Time limit for active requests when the node stops. */
export const ANSWER_MS = 4_000;
/** Time limit to receive a complete request. */
const REQUEST_MS = 30_000;

interface HttpServerOptions {
  /** Answers plain requests for small keys, see {@link DirectConnection}. */
  readonly direct?: DirectKv | undefined;
  readonly tls: (() => SecureContext) | undefined;
  /** Time without traffic after which a connection is closed: during a request, and between requests. */
  readonly idleMs: number;
  readonly keepAliveMs: number;
}

/** Creates a server with limited connections and optional TLS. */
export function httpServer(
  listener: RequestListener,
  connections: OpenConnections,
  { direct, tls, idleMs, keepAliveMs }: HttpServerOptions,
): Server {
  // Java and `curl --http2` offer an upgrade to HTTP/2 with ordinary requests.
  const shouldUpgradeCallback = ({ headers }: IncomingMessage): boolean =>
    headers.upgrade?.toLowerCase() === "websocket";
  const server = http.createServer({ requireHostHeader: false, shouldUpgradeCallback }, connections.inTurn(listener));
  server.requestTimeout = REQUEST_MS;
  server.keepAliveTimeout = keepAliveMs;
  const [ofNode] = server.listeners("connection") as [(this: Server, socket: Socket) => void];
  const serveHttp = ofNode.bind(server);
  const parts = direct && { direct, connections, serveHttp, idleMs, keepAliveMs };
  const serve = parts ? (socket: Socket): void => new DirectConnection(parts, socket).start() : serveHttp;
  server.off("connection", ofNode).on("connection", (plain: Socket) => {
    if (tls === undefined) return serve(plain);
    acceptTls(plain, tls, (socket) => {
      if (socket !== plain) connections.wrapped(plain, socket);
      serve(socket);
    });
  });
  return connections.attach(server.setTimeout(idleMs));
}
