import type { Socket } from "node:net";
import { createServer, type Server, type TLSSocket } from "node:tls";
import { invariant } from "@dister/types/internal";
import { groupProblem } from "./peer-certificate.ts";
import type { TlsSide } from "./peer-tls.ts";
import type { TlsCredentials } from "./tls-credentials.ts";
import { certificateReason, tlsReason } from "./tls-reason.ts";

interface Pending {
  readonly resolve: (socket: TLSSocket) => void;
  readonly reject: (error: Error) => void;
}

const DISCONNECTED = "it closed the connection during the TLS handshake";

/**
 * Performs the TLS handshake for accepted sockets. Node.js verifies the chain of a client certificate only inside a TLS server,
 * so this class passes the sockets to a server that listens on no port.
 */
export class TlsAcceptor {
  readonly #side: TlsSide;
  readonly #server: Server;
  /**
   * The handshakes in progress, by address and port of the peer. Node.js returns a new TLS socket, so the original socket cannot
   * be the key.
   */
  readonly #pending = new Map<string, Pending>();
  /** The TLS handshakes in progress, by their TLS socket. A handshake from `#pending` is added once that socket is known. */
  readonly #pendingOf = new WeakMap<TLSSocket, Pending>();
  #credentials: TlsCredentials;

  constructor(side: TlsSide) {
    this.#side = side;
    this.#credentials = side.tls.credentials();
    this.#server = createServer({
      ...this.#credentials.serverOptions,
      requestCert: true,
      rejectUnauthorized: true,
    });
    this.#server.on("secureConnection", (socket) => this.#secured(socket));
    this.#server.on("tlsClientError", (error, socket) => this.#failed(error, socket));
    // The socket of a rejected certificate has no address when Node.js reports the error. The `keylog` event comes
    // shortly before and is the only one with both the socket and its address. The keys themselves are not read.
    this.#server.on("keylog", (_line, socket) => this.#recognize(socket));
  }

  /**
   * Performs the server side of a TLS 1.3 handshake. The peer must have a certificate of the CA and the group.
   * @returns the encrypted socket. Rejects with a readable reason; the socket is destroyed then.
   */
  accept(socket: Socket): Promise<TLSSocket> {
    this.#renew();
    return new Promise((resolve, reject) => {
      const key = keyOf(socket);
      if (key === undefined) {
        socket.destroy();
        reject(new Error(DISCONNECTED));
        return;
      }
      const pending: Pending = { resolve, reject };
      this.#pending.set(key, pending);
      socket.on("error", () => {});
      socket.once("close", () => {
        if (this.#pending.get(key) !== pending) return;
        this.#pending.delete(key);
        // Wait one turn of the event loop, so that a more specific error can reject the promise first.
        setImmediate(() => pending.reject(new Error(DISCONNECTED)));
      });
      this.#server.emit("connection", socket);
    });
  }

  #renew(): void {
    const newest = this.#side.tls.credentials();
    if (newest === this.#credentials) return;
    this.#credentials = newest;
    this.#server.setSecureContext(newest.serverOptions);
  }

  #recognize(socket: TLSSocket): Pending | undefined {
    const known = this.#pendingOf.get(socket);
    const key = keyOf(socket);
    if (known !== undefined || key === undefined) return known;
    const pending = this.#pending.get(key);
    if (pending !== undefined) this.#pendingOf.set(socket, pending);
    return pending;
  }

  #secured(socket: TLSSocket): void {
    const pending = this.#recognize(socket);
    invariant(pending !== undefined && socket.authorized, "only a client whose certificate was verified gets here");
    this.#pending.delete(keyOf(socket) ?? "");
    const problem = groupProblem(socket.getPeerX509Certificate()?.subjectAltName, this.#side.group);
    if (problem === undefined) {
      pending.resolve(socket);
      return;
    }
    socket.destroy();
    pending.reject(new Error(`its certificate ${problem}`));
  }

  #failed(error: NodeJS.ErrnoException, socket: TLSSocket): void {
    const pending = this.#recognize(socket);
    // The chain is verified after the TLS handshake, and a failure is reported as a closed socket.
    const code = socket.authorizationError as unknown;
    const untrusted = typeof code === "string" ? certificateReason(code) : undefined;
    pending?.reject(new Error(untrusted ?? tlsReason(error) ?? DISCONNECTED));
    socket.destroy();
  }
}

function keyOf(socket: Socket): string | undefined {
  return socket.remoteAddress === undefined ? undefined : `${socket.remoteAddress} ${socket.remotePort}`;
}
