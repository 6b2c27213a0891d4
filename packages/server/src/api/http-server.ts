import { createServer, type IncomingMessage, type RequestListener, type Server } from "node:http";
import type { SecureContext } from "node:tls";
import type { OpenConnections } from "./open-connections.ts";
import { acceptTls } from "./optional-tls.ts";

/** Time limit for active requests when the node stops. */
export const ANSWER_MS = 4_000;
/** Time limit to receive a complete request. */
const REQUEST_MS = 30_000;

interface HttpServerOptions {
  readonly tls: (() => SecureContext) | undefined;
  /** Time without traffic after which a connection is closed: during a request, and between requests. */
  readonly idleMs: number;
  readonly keepAliveMs: number;
}

/** Creates a server with limited connections and optional TLS. */
export function httpServer(
  listener: RequestListener,
  connections: OpenConnections,
  { tls, idleMs, keepAliveMs }: HttpServerOptions,
): Server {
  // Java and `curl --http2` offer an upgrade to HTTP/2 with ordinary requests.
  const shouldUpgradeCallback = ({ headers }: IncomingMessage): boolean =>
    headers.upgrade?.toLowerCase() === "websocket";
  const server = createServer({ requireHostHeader: false, shouldUpgradeCallback }, connections.inTurn(listener));
  server.requestTimeout = REQUEST_MS;
  server.keepAliveTimeout = keepAliveMs;
  if (tls !== undefined) acceptTls(server, tls, (plain, secure) => connections.wrapped(plain, secure));
  return connections.attach(server.setTimeout(idleMs));
}
