import { isIP } from "node:net";
import { DisterError } from "@dister/types";
import type { FastifyReply, FastifyRequest } from "fastify";

/** Allowed hosts and web origins, in addition to local programs. */
export interface GuardOptions {
  /** Allowed host names besides localhost. IP addresses are always allowed. */
  readonly hosts: readonly string[];
  /** Web origins that may call the API from a browser. */
  readonly origins: readonly string[];
}

const METHODS = "GET, HEAD, POST, PUT, DELETE";

/**
 * Rejects requests of web pages, except those of allowed origins.
 * @returns the origin of a web page that is allowed by the options.
 * @throws DisterError `DISTER_ERR_FORBIDDEN`.
 */
export function allowedOrigin(
  { headers, url, socket }: Pick<FastifyRequest, "headers" | "url" | "socket">,
  options: GuardOptions,
): string | undefined {
  // Prevents DNS rebinding: a page whose name resolves to 127.0.0.1 sends that name as host.
  const { host = "", origin } = headers;
  if (!isLocalHost(host) && !options.hosts.includes(hostName(host))) {
    throw new DisterError("DISTER_ERR_FORBIDDEN", {
      reason: `host ${JSON.stringify(hostName(host))} is not in Api.hosts`,
    });
  }
  if (origin === undefined || isOwnOrigin(origin, host, "encrypted" in socket)) {
    assertOwnSite({ headers, url });
    return undefined;
  }
  if (options.origins.includes(origin)) return origin;
  throw new DisterError("DISTER_ERR_FORBIDDEN", { reason: `origin ${JSON.stringify(origin)} is not in Api.origins` });
}

/**
 * As {@link allowedOrigin}, with the headers for browsers.
 * @returns the reply if it was sent already (CORS preflight).
 */
export function guard(request: FastifyRequest, reply: FastifyReply, options: GuardOptions): FastifyReply | undefined {
  const origin = allowedOrigin(request, options);
  if (origin === undefined) return undefined;
  reply.headers({
    "access-control-allow-origin": origin,
    "access-control-expose-headers": "x-dister-logid",
    vary: "origin",
  });
  if (request.method !== "OPTIONS" || request.headers["access-control-request-method"] === undefined) return undefined;
  reply.headers({
    "access-control-allow-methods": METHODS,
    "access-control-allow-headers": "authorization, content-type, x-request-id",
    "access-control-max-age": "600",
  });
  return reply.status(204).send();
}

/**
 * Rejects requests for images, scripts, and objects of other web pages. These have no origin, and the page could detect
 * whether the URL exists. Only the console can be opened by a link.
 */
function assertOwnSite({ headers, url }: Pick<FastifyRequest, "headers" | "url">): void {
  const site = headers["sec-fetch-site"];
  if (site === undefined || site === "same-origin" || site === "none") return;
  if (headers["sec-fetch-dest"] === "document" && /^\/ui(?:[/?]|$)/.test(url)) return;
  throw new DisterError("DISTER_ERR_FORBIDDEN", { reason: "a web page of another origin sent the request" });
}

/** True for requests of the console, which has the same origin as the API. */
function isOwnOrigin(origin: string, host: string, isTls: boolean): boolean {
  return origin.toLowerCase() === `${isTls ? "https" : "http"}://${host.toLowerCase()}`;
}

/** True for an address or localhost, with or without a port. */
export function isLocalHost(header: string): boolean {
  if (header === lastLocalHost) return true;
  const name = hostName(header);
  if (name !== "localhost" && isIP(name) === 0) return false;
  lastLocalHost = header;
  return true;
}

/** Clients repeat the same host in all requests. */
let lastLocalHost: string | undefined;

function hostName(header: string): string {
  const bracketed = /^\[([^\]]*)\](?::\d+)?$/.exec(header);
  return (bracketed?.[1] ?? header.split(":")[0]!).toLowerCase();
}
