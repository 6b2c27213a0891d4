// TLS 1.3 with a pre-shared key, on a connection that is already open. Nodes use it if they have a secret and no certificates.

import { constants } from "node:crypto";
import type { Socket } from "node:net";
import {
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
} from "node:tls";

/** TLS requires a name for the key. Each connection has only one key, so the name is always the same. */
const IDENTITY = "dister";

/** OpenSSL combines the key with an ephemeral key exchange, so a secret that leaks later does not open recorded traffic. */
const CONTEXT_OPTIONS: SecureContextOptions = {
  minVersion: "TLSv1.3",
  maxVersion: "TLSv1.3",
  // A key from `pskCallback` works only with the suites that use SHA-256.
  ciphers: "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256",
  ca: [],
  secureOptions: constants.SSL_OP_NO_TICKET,
};

let dialerContext: SecureContext | undefined;

/** Performs the client side of the TLS handshake. A listener that answers with a certificate instead of the key is refused. */
export function connectWithKey(socket: Socket, key: Uint8Array): Promise<TLSSocket> {
  dialerContext ??= createSecureContext(CONTEXT_OPTIONS);
  const encrypted = connect({
    socket,
    secureContext: dialerContext,
    pskCallback: () => ({ psk: key, identity: IDENTITY }),
    rejectUnauthorized: true,
    // Node.js calls this only if the key was not used.
    checkServerIdentity: () => new Error("it sent a certificate instead of using the secret"),
  });
  return new Promise((resolve, reject) => {
    encrypted.once("secureConnect", () => resolve(encrypted)).on("error", reject);
  });
}

interface Pending {
  readonly key: Uint8Array;
  readonly resolve: (socket: TLSSocket) => void;
  readonly reject: (error: Error) => void;
}

/** Performs the server side of the TLS handshakes of one port, with a TLS server that has no certificate and listens on no port. */
export class KeyAcceptor {
  #server: Server | undefined;
  /** The handshakes in progress, by the addresses of the connection, because Node.js reports only the new TLS socket. */
  readonly #pending = new Map<string, Pending>();

  /** The promise may stay pending if the socket closes. */
  accept(socket: Socket, key: Uint8Array): Promise<TLSSocket> {
    const addresses = addressesOf(socket);
    return new Promise((resolve, reject) => {
      const pending = { key, resolve, reject };
      this.#pending.set(addresses, pending);
      socket.once("close", () => {
        if (this.#pending.get(addresses) === pending) this.#pending.delete(addresses);
      });
      this.#server ??= this.#createServer();
      this.#server.emit("connection", socket);
    });
  }

  #createServer(): Server {
    const pskCallback = (socket: TLSSocket) => this.#pending.get(addressesOf(socket))?.key ?? null;
    return createServer({ ...CONTEXT_OPTIONS, pskCallback })
      .on("secureConnection", (socket) => {
        const pending = this.#take(socket.on("error", () => {}));
        if (pending === undefined) socket.destroy();
        else pending.resolve(socket);
      })
      .on("tlsClientError", (error, socket) => {
        this.#take(socket)?.reject(error);
        socket.destroy();
      });
  }

  #take(socket: TLSSocket): Pending | undefined {
    const addresses = addressesOf(socket);
    const pending = this.#pending.get(addresses);
    this.#pending.delete(addresses);
    return pending;
  }
}

function addressesOf(socket: Socket): string {
  return `${socket.localAddress} ${socket.remoteAddress} ${socket.remotePort}`;
}
