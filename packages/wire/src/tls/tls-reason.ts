/**
 * Reasons for TLS failures by error code. An alert is sent by the peer and describes a problem that it found on this
 * side.
 */
const REASONS: ReadonlyMap<string, string> = new Map([
  ["CERT_HAS_EXPIRED", "its certificate has expired, or that of a CA in its chain or in Tls.ca"],
  ["CERT_NOT_YET_VALID", "its certificate is not valid yet: are both clocks right?"],
  ["CERT_REVOKED", "its certificate was revoked"],
  ["DEPTH_ZERO_SELF_SIGNED_CERT", "its certificate is self-signed, not signed by the CA in Tls.ca"],
  ["SELF_SIGNED_CERT_IN_CHAIN", "its certificate is not signed by the CA in Tls.ca"],
  ["UNABLE_TO_GET_ISSUER_CERT", "its certificate is not signed by the CA in Tls.ca"],
  ["UNABLE_TO_GET_ISSUER_CERT_LOCALLY", "its certificate is not signed by the CA in Tls.ca"],
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", "its certificate is not signed by the CA in Tls.ca"],
  ["CERT_SIGNATURE_FAILURE", "its certificate is not signed by the CA in Tls.ca"],
  ["CERT_UNTRUSTED", "its certificate is not signed by the CA in Tls.ca"],
  ["INVALID_PURPOSE", "its certificate is not valid for a node"],
  ["INVALID_CA", "its certificate is signed by a certificate that is not a CA"],
  ["ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE", "it sent no certificate"],
  ["ERR_SSL_UNSUPPORTED_PROTOCOL", "it uses an older version than TLS 1.3"],
  ["ERR_SSL_WRONG_VERSION_NUMBER", "it does not use TLS, but Tls is set on this node"],
  ["ERR_SSL_HTTP_REQUEST", "it sent an HTTP request to a port for nodes"],
  ["ERR_SSL_PACKET_LENGTH_TOO_LONG", "it does not use TLS, but Tls is set on this node"],
  ["ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION", "it does not support TLS 1.3"],
  ["ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED", "it requires a certificate and got none"],
  ["ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED", "it rejects the certificate of this node, or that of its CA, as expired"],
  ["ERR_SSL_TLSV1_ALERT_UNKNOWN_CA", "it rejects the certificate of this node: unknown CA"],
  ["ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE", "it does not accept the certificate of this node"],
]);

/** Returns a readable reason for a TLS error; undefined for any other error. */
export function tlsReason(error: { readonly code?: string | undefined }): string | undefined {
  const { code } = error;
  if (code === undefined) return undefined;
  return REASONS.get(code) ?? (code.startsWith("ERR_SSL_") ? `TLS failed (${code})` : undefined);
}

/** Returns a readable reason for a failed certificate verification. */
export function certificateReason(code: string): string {
  return REASONS.get(code) ?? `its certificate is not accepted (${code})`;
}

/** True for the start of a TLS handshake or alert record: `16 03` or `15 03`. No frame starts like that. */
export function looksLikeTls(bytes: Uint8Array): boolean {
  return (bytes[0] === 0x16 || bytes[0] === 0x15) && (bytes.length === 1 || bytes[1] === 0x03);
}
