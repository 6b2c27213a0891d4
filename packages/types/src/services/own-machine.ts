import { writtenAddress } from "./instance-id.ts";

/** Loopback and unspecified addresses as a URL writes them, also mapped to IPv6, and the names under `localhost`. */
const OWN_MACHINE = /^(?:(?:127|0)(?:\.\d+){3}|\[::1?\]|\[::ffff:(?:7f[\da-f]{2}|0):[\da-f]+\]|(?:.+\.)?localhost\.?)$/;

/** True if a host means the machine that connects to it, in any notation. Other names can resolve to it, too. */
export function isOwnMachine(host: string): boolean {
  // A URL has lower case, 127.1 as 127.0.0.1, and no zone.
  const written = host.includes(":") ? writtenAddress(host.replace(/%.*/, ""), null) : host;
  return OWN_MACHINE.test(URL.parse(`http://${written}`)?.hostname ?? host);
}
