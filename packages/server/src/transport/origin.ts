import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import { isIP, type Socket } from "node:net";
import { DisterError } from "@dister/types";
import { NUMBERED_ID_HEADER } from "@dister/types/internal";
import { REPLY_HEADERS } from "./http-errors.ts";

/** Allowed hosts and web origins, in addition to local programs. */
export interface OriginOptions {
  /**
   * The names that are allowed in the `Host` header, besides localhost. IP addresses are always allowed, except for `0.x.x.x`,
   * `::`, and IPv4-mapped IPv6 addresses.
   */
  readonly hosts: readonly string[];
  /** Web origins that may call the API from a browser. */
  readonly origins: readonly string[];
}

/**
 * Addresses that are refused as hosts. They reach loopback, but browsers send no `Sec-Fetch-Site` to them, so a web page would
 * pass for a local program.
 */
const DISGUISED_LOOPBACK = /^(?:0\.|::$|::ffff:)/;
const METHODS = "GET, HEAD, POST, PUT, DELETE";

/**
 * Protects the API from foreign web pages, by checking the `Host` and `Origin` headers of a request.
 * @returns the request's origin if it is listed in `options.origins`; undefined if the request is not cross-origin.
 * @throws DisterError `DISTER_ERR_FORBIDDEN` if the host or the origin is not allowed.
 */
export function allowedOrigin(
  { headers, httpVersion, url = "", socket }: IncomingMessage,
  options: OriginOptions,
): string | undefined {
  // Prevents DNS rebinding: a page whose name resolves to 127.0.0.1 sends that name as host.
  const { host = "", origin } = headers;
  const name = hostName(host);
  const isKnown = name === "localhost" || (isIP(name) !== 0 && !DISGUISED_LOOPBACK.test(name));
  // A browser always sends the header. The health checks of HAProxy and other load balancers use HTTP/1.0 without it.
  const needsHost = headers.host !== undefined || httpVersion !== "1.0";
  if (needsHost && !isKnown && !options.hosts.includes(name)) {
    throw new DisterError("DISTER_ERR_FORBIDDEN", { reason: `host ${JSON.stringify(name)} is not in Api.hosts` });
  }
  if (origin === undefined || isOwnOrigin(origin, host, socket)) {
    assertOwnSite(headers, url);
    return undefined;
  }
  if (options.origins.includes(origin)) return origin;
  throw new DisterError("DISTER_ERR_FORBIDDEN", { reason: `origin ${JSON.stringify(origin)} is not in Api.origins` });
}

/**
 * Sets the headers of CORS for a request of an allowed origin.
 * @returns true for a preflight request, which is answered.
 */
export function answerCors(response: ServerResponse, origin: string): boolean {
  const { method, headers } = response.req;
  response.setHeader("access-control-allow-origin", origin);
  response.setHeader(
    "access-control-expose-headers",
    "x-dister-logid, x-dister-cluster, x-dister-stale, x-dister-cached, retry-after",
  );
  response.setHeader("vary", "origin");
  if (method !== "OPTIONS" || headers["access-control-request-method"] === undefined) return false;
  response.writeHead(204, {
    ...REPLY_HEADERS,
    "access-control-allow-methods": METHODS,
    "access-control-allow-headers": `authorization, content-type, idempotency-key, ${NUMBERED_ID_HEADER}`,
    "access-control-max-age": "600",
  });
  response.end();
  return true;
}

/**
 * Rejects requests for images, scripts, and objects of other web pages. These have no origin, and the page could detect
 * whether the URL exists. Only the console can be opened by a link.
 */
function assertOwnSite(headers: IncomingHttpHeaders, url: string): void {
  const site = headers["sec-fetch-site"];
  if (site === undefined || site === "same-origin" || site === "none") return;
  if (headers["sec-fetch-dest"] === "document" && /^\/(?:ui\/|(?:ui)?(?:\?|$))/.test(url)) return;
  throw new DisterError("DISTER_ERR_FORBIDDEN", { reason: "a web page of another origin sent the request" });
}

/** True for requests of the console, which has the same origin as the API. */
export function isOwnOrigin(origin: string, host: string, socket: Socket): boolean {
  const scheme = "encrypted" in socket ? "https" : "http";
  return origin.toLowerCase() === `${scheme}://${host.toLowerCase()}`;
}

function hostName(header: string): string {
  const [plain, bracketed] = /^\[([^\]]*)\](?::\d+)?$|^[^:]*/.exec(header)!;
  return (bracketed ?? plain).toLowerCase();
}
