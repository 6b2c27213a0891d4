import type { Socket } from "node:net";
import { DriverSocket, type HostOptions, startTls, usesTls } from "./driver-socket.ts";
import { type Finish, failureOf, reasonOf } from "./probe.ts";

/** Use of a connection by a probe. */
export interface ConnectionHandler {
  /** Called when the connection is ready for data: with `tls`, after the certificate was verified. */
  readonly onOpen: (stream: Socket) => void;
  /** Protocol to request in the TLS handshake (ALPN); none unless set. */
  readonly alpn?: string;
}

/**
 * Connects to a target, with TLS if `tls` is set. A connection that fails, or closes before the probe has finished,
 * is a failure.
 * @returns a function that closes the connection.
 */
export function openConnection(options: HostOptions, finish: Finish, { onOpen, alpn }: ConnectionHandler): () => void {
  const socket = new DriverSocket(options, finish);
  socket.on("error", (error) => finish(failureOf(error, socket), reasonOf(error)));
  socket.on("close", () => finish("broken", "closed without a reply"));
  socket.on("connect", () => {
    if (!usesTls(options)) return onOpen(socket);
    const encrypted = startTls(socket, options, finish, alpn);
    encrypted.on("secureConnect", () => onOpen(encrypted));
    return undefined;
  });
  socket.connect();
  return () => socket.destroy();
}
