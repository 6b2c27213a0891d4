// A default import, because older versions of Node.js lack `getCACertificates`. With a named import, they would fail to load the
// program before it can report that they are too old.
import tls, { type SecureContext } from "node:tls";
import type { ProbeOptions } from "./probe.ts";

let shared: SecureContext | undefined;

/**
 * Returns a context that trusts the CAs of Node.js, those of the system, and the given ones. It is slow, because it parses hundreds
 * of certificates.
 */
export function trustedContext(...pems: readonly string[]): SecureContext {
  const ca = new Set([...tls.getCACertificates("default"), ...tls.getCACertificates("system"), ...pems]);
  return tls.createSecureContext({ ca: [...ca] });
}

/** Returns the context for the TLS connections of a probe. The default is created at its first use. */
export function contextOf({ secureContext }: Pick<ProbeOptions, "secureContext">): SecureContext {
  if (secureContext !== undefined) return secureContext;
  shared ??= trustedContext();
  return shared;
}
