import { CHECK_MARK_HEADER, isSafeMethod } from "@dister/types/internal";
import { isOwnMachine } from "@dister/types/internal/addresses";
import type { AllowAddress } from "./address-guard.ts";

export type Header = readonly [name: string, value: string];

/** One request of an `http` check. */
export interface HttpRequest {
  readonly url: URL;
  readonly method: string;
  /** The headers from the check's definition, without the default headers. */
  readonly headers: readonly Header[];
  readonly body: string | undefined;
  readonly allow: AllowAddress;
  /** The only name for which the certificate may be valid, if the check's definition has one. */
  readonly tls?: string | undefined;
}

export const REDIRECT_STATUSES: readonly number[] = [301, 302, 303, 307, 308];

const DEFAULT_HEADERS: readonly Header[] = [
  ["accept", "*/*"],
  ["user-agent", "dister-health"],
  [CHECK_MARK_HEADER, "1"],
];

/** Returns the `Host` header to send. If the check defines several, the last counts. */
export function hostHeaderOf({ url, headers }: HttpRequest): Header {
  return headers.findLast(([name]) => name.toLowerCase() === "host") ?? ["Host", url.host];
}

/**
 * Returns the names of which the certificate must have one, in the order in which they are requested from the server. A header
 * `Host` can name a site with a certificate of its own, or only select a site behind the certificate of the URL's host.
 */
export function certificateNames(request: HttpRequest): string[] {
  if (request.tls !== undefined) return [request.tls];
  const names = [hostHeaderOf(request)[1].replace(/:\d*$/, ""), request.url.hostname];
  return [...new Set(names.map(withoutBrackets))];
}

export function requestText(request: HttpRequest): string {
  const { url, method, headers, body } = request;
  const hasLength = body !== undefined || !isSafeMethod(method);
  const length: Header[] = hasLength ? [["Content-Length", String(Buffer.byteLength(body ?? ""))]] : [];
  const all: Header[] = [hostHeaderOf(request), ...DEFAULT_HEADERS, ...headers, ...length, ["Connection", "close"]];
  const fields = new Map(all.map((header) => [header[0].toLowerCase(), header.join(": ")]));
  return [`${method} ${url.pathname}${url.search} HTTP/1.1`, ...fields.values(), "", body ?? ""].join("\r\n");
}

/**
 * Returns the request that follows a redirect; undefined for an invalid location. Headers, the body, and a method that writes are
 * never sent to another server. Only a target on this machine may redirect to this machine, because checking this machine needs a
 * special right.
 */
export function redirected(request: HttpRequest, status: number, location: string): HttpRequest | undefined {
  const url = URL.parse(location, request.url.href);
  if (url === null || !isHttp(url)) return undefined;
  const plain = { ...request, url, method: request.method === "HEAD" ? "HEAD" : "GET", body: undefined };
  if (isSameServer(request.url, url)) return status >= 307 ? { ...request, url } : plain;
  const elsewhere = { ...plain, headers: [], tls: undefined };
  if (isOwnMachine(withoutBrackets(request.url.hostname))) return elsewhere;
  return { ...elsewhere, allow: (address, host) => request.allow(address, host) && !isOwnMachine(address) };
}

export function isHttp({ protocol }: URL): boolean {
  return protocol === "http:" || protocol === "https:";
}

export function withoutBrackets(host: string): string {
  return host.replace(/^\[|\]$/g, "");
}

/** Whether two URLs have the same origin, or differ only by an upgrade from http to https. */
function isSameServer(from: URL, to: URL): boolean {
  return from.host === to.host && (from.protocol === to.protocol || to.protocol === "https:");
}
