import { isIP, type Socket } from "node:net";
import { type ConnectionOptions, checkServerIdentity, connect, type PeerCertificate, type TLSSocket } from "node:tls";
import { groupProblem, isClientCertificate } from "./peer-certificate.ts";
import type { TlsCredentials } from "./tls-credentials.ts";

/** TLS configuration of peer connections. */
export interface PeerTls {
  /**
   * Returns this node's current certificate, key, and CA. It is called for every connection, so new certificates need no restart.
   */
  readonly credentials: () => TlsCredentials;
  /** If true, the peer's certificate must name the dialed host, and not only the group. Default: false. */
  readonly strictHosts?: boolean;
}

/** TLS configuration and the group whose certificates are accepted. */
export interface TlsSide {
  readonly tls: PeerTls;
  readonly group: string;
}

/** Size of the keying material that only the two ends of a connection have; RFC 9266 describes the idea. */
const CHANNEL_BYTES = 32;
const CHANNEL_LABEL = "EXPORTER-dister-handshake";

/**
 * Connects with TLS 1.3. The certificate of the peer must chain to the CA and belong to the group; this cannot be
 * disabled. The socket emits `secureConnect` after the verification.
 */
export function connectTls(address: { readonly host: string; readonly port: number }, side: TlsSide): TLSSocket {
  const options: ConnectionOptions = {
    ...address,
    secureContext: side.tls.credentials().context,
    rejectUnauthorized: true,
    checkServerIdentity: (host, certificate) => serverProblem(host, certificate, side),
    ...(isIP(address.host) === 0 ? { servername: address.host } : {}),
  };
  return connect(options);
}

function serverProblem(host: string, certificate: PeerCertificate, { tls, group }: TlsSide): Error | undefined {
  const problem = groupProblem(certificate.subjectaltname, group);
  if (problem !== undefined) return new Error(`its certificate ${problem}`);
  // Refuse the certificate of a client node. Nodes dial only servers, and a stolen client certificate must not pass for a
  // server's.
  if (isClientCertificate(certificate.subjectaltname, group)) return new Error("its certificate is for a client node");
  if (!tls.strictHosts || checkServerIdentity(host, certificate) === undefined) return undefined;
  return new Error(`its certificate does not name ${host}, and Tls.strictHosts is set`);
}

/** Subject alternative names of the peer's certificate, as Node.js formats them; undefined without TLS. */
export function certificateNamesOf(socket: Socket | TLSSocket): string | undefined {
  return "getPeerX509Certificate" in socket ? socket.getPeerX509Certificate()?.subjectAltName : undefined;
}

/** Subject of the peer's certificate, as Node.js formats it; undefined without one. */
export function certificateSubjectOf(socket: Socket | TLSSocket): string | undefined {
  return "getPeerX509Certificate" in socket ? socket.getPeerX509Certificate()?.subject : undefined;
}

/** Keying material that only the two ends of a TLS connection have; empty without TLS. */
export function channelOf(socket: Socket | TLSSocket): Uint8Array {
  if (!("exportKeyingMaterial" in socket)) return new Uint8Array(0);
  return socket.exportKeyingMaterial(CHANNEL_BYTES, CHANNEL_LABEL, Buffer.alloc(0));
}
