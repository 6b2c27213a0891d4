import { connect, isIP, type Socket } from "node:net";
import { checkServerIdentity, connect as connectTls } from "node:tls";
import { guardedLookup } from "./address-guard.ts";
import { certificateNames, type HttpRequest, withoutBrackets } from "./http-request.ts";
import type { ProbeOptions } from "./probe.ts";
import { contextOf } from "./trusted-certificates.ts";

/**
 * Opens the connection for a request. With https, the certificate must be valid for one of its {@link certificateNames}.
 * @param name - the one of these names that is requested from the server.
 */
export function openFor(request: HttpRequest, name: string, options: ProbeOptions): Socket {
  const { url, allow } = request;
  const host = withoutBrackets(url.hostname);
  const lookup = guardedLookup(host, allow, options.lookup);
  if (url.protocol === "http:") return connect({ host, port: Number(url.port || 80), lookup });
  return connectTls({
    host,
    port: Number(url.port || 443),
    lookup,
    ...(isIP(name) === 0 && { servername: name }),
    secureContext: contextOf(options),
    checkServerIdentity(_name, certificate) {
      const errors = certificateNames(request).map((one) => checkServerIdentity(one, certificate));
      return errors.includes(undefined) ? undefined : errors[0];
    },
    // Set this explicitly, so that no environment variable can turn the verification off.
    rejectUnauthorized: options.verify !== false,
  });
}
