import { writtenAddress } from "./host-and-port.ts";

/** Loopback and unspecified addresses as a URL writes them, also mapped to IPv6, and the names under `localhost`. */
const OWN_MACHINE = /^(?:(?:127|0)(?:\.\d+){3}|\[::1?\]|\[::ffff:(?:7f[\da-f]{2}|0):[\da-f]+\]|(?:.+\.)?localhost\.?)$/;

/**
 * True if a host is a loopback or unspecified address or `localhost`, in any notation. It does not detect other names that
 * resolve to this machine.
 */
export function isOwnMachine(host: string): boolean {
  // Parsing as a URL normalizes the host: lower case, and 127.1 becomes 127.0.0.1. A URL cannot contain an IPv6 zone, so remove
  // it first.
  const written = host.includes(":") ? writtenAddress(host.replace(/%.*/, "")) : host;
  return OWN_MACHINE.test(URL.parse(`http://${written}`)?.hostname ?? host);
}
