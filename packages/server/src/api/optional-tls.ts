import type { Server } from "node:http";
import type { Socket } from "node:net";
import { type SecureContext, TLSSocket } from "node:tls";

/** First byte of a TLS handshake. No HTTP request starts with it. */
const HANDSHAKE = 0x16;
const FIRST_BYTE_MS = 30_000;

/**
 * Lets a new HTTP server accept TLS on the same port, so that local programs need no change when TLS is turned on.
 * @param context - returns the certificate for a new connection.
 * @param onWrapped - receives the socket that the requests of a connection have from now on.
 */
export function acceptTls(
  server: Server,
  context: () => SecureContext,
  onWrapped: (plain: Socket, secure: Socket) => void,
): void {
  const [serveHttp] = server.listeners("connection") as [(this: Server, socket: Socket) => void];
  server.off("connection", serveHttp).on("connection", (plain: Socket) => {
    const close = (): void => void plain.destroy();
    plain.on("error", close).setTimeout(FIRST_BYTE_MS, close);
    plain.once("readable", () => {
      const first = plain.read() as Buffer | null;
      if (first === null || !plain.writable) return close();
      plain.setTimeout(0, close).unshift(first);
      if (first[0] !== HANDSHAKE) return serveHttp.call(server, plain);
      const secure = new TLSSocket(plain, { isServer: true, secureContext: context() });
      onWrapped(plain, secure);
      serveHttp.call(server, secure);
    });
  });
}
