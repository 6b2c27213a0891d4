import { isOwnMachine, isSafeMethod } from "@dister/types";
import type { AllowAddress } from "./address-guard.ts";

export type Header = readonly [name: string, value: string];

/** One request of a `web` check. */
export interface WebRequest {
  readonly url: URL;
  readonly method: string;
  /** Without the defaults. */
  readonly headers: readonly Header[];
  readonly body: string | undefined;
  readonly allow: AllowAddress;
}

export const REDIRECT_STATUSES: readonly number[] = [301, 302, 303, 307, 308];

const DEFAULT_HEADERS: readonly Header[] = [
  ["accept", "*/*"],
  ["user-agent", "dister-health"],
];

/** The last header of a name counts. */
export function hostHeaderOf({ url, headers }: WebRequest): Header {
  return headers.findLast(([name]) => name.toLowerCase() === "host") ?? ["Host", url.host];
}

export function requestText(request: WebRequest): string {
  const { url, method, headers, body } = request;
  const hasLength = body !== undefined || !isSafeMethod(method);
  const length: Header[] = hasLength ? [["Content-Length", String(Buffer.byteLength(body ?? ""))]] : [];
  const all: Header[] = [hostHeaderOf(request), ...DEFAULT_HEADERS, ...headers, ...length, ["Connection", "close"]];
  const fields = new Map(all.map((header) => [header[0].toLowerCase(), header.join(": ")]));
  return [`${method} ${url.pathname}${url.search} HTTP/1.1`, ...fields.values(), "", body ?? ""].join("\r\n");
}

/**
 * The request after a redirect; undefined for an invalid location. Headers, body, and a method that writes remain with their
 * server. Only this machine can redirect to this machine, because a check of it needs a right of its own.
 */
export function redirected(request: WebRequest, status: number, location: string): WebRequest | undefined {
  const url = URL.parse(location, request.url.href);
  if (url === null || !isHttp(url)) return undefined;
  const plain = { ...request, url, method: request.method === "HEAD" ? "HEAD" : "GET", body: undefined };
  if (isSameServer(request.url, url)) return status >= 307 ? { ...request, url } : plain;
  if (isOwnMachine(withoutBrackets(request.url.hostname))) return { ...plain, headers: [] };
  return { ...plain, headers: [], allow: (address, host) => request.allow(address, host) && !isOwnMachine(address) };
}

export function isHttp({ protocol }: URL): boolean {
  return protocol === "http:" || protocol === "https:";
}

export function withoutBrackets(host: string): string {
  return host.replace(/^\[|\]$/g, "");
}

/** The same origin, or the step from port 80 to 443. */
function isSameServer(from: URL, to: URL): boolean {
  return from.host === to.host && (from.protocol === to.protocol || to.protocol === "https:");
}
