import type { Socket } from "node:net";
import { type SecureContext, TLSSocket } from "node:tls";

/** First byte of a TLS handshake. No HTTP request starts with it. */
const HANDSHAKE = 0x16;
const FIRST_BYTE_MS = 30_000;

/**
 * Accepts TLS and plain text on the same port, so that local programs need no change when TLS is turned on.
 * @param context - returns the certificate for a new connection.
 * @param serve - receives the socket that has the requests of the connection.
 */
export function acceptTls(plain: Socket, context: () => SecureContext, serve: (socket: Socket) => void): void {
  const close = (): void => void plain.destroy();
  plain.on("error", close).setTimeout(FIRST_BYTE_MS, close);
  plain.once("readable", () => {
    const first = plain.read() as Buffer | null;
    if (first === null || !plain.writable) return close();
    plain.setTimeout(0, close).unshift(first);
    serve(first[0] === HANDSHAKE ? new TLSSocket(plain, { isServer: true, secureContext: context() }) : plain);
  });
}
