import { parseUrl } from "../addresses/host-and-port.ts";

/** Headers that belong to the connection or to the body length; a check sets them itself. */
const REFUSED_HEADERS = new Set(
  "connection content-length expect keep-alive te trailer transfer-encoding upgrade proxy-connection".split(" "),
);
/** Maximum number of headers of one check. */
export const CHECK_HEADERS_MAX = 20;
/** Every request of an `http` check has this header, so that a node can tell a check from a program of its machine. */
export const CHECK_MARK_HEADER = "x-dister-check";
export const URL_CHARS_MAX = 2_048;

/** True for the HTTP methods that change nothing at their target. The default method, GET, is one of them. */
export function isSafeMethod(method = "GET"): boolean {
  return ["GET", "HEAD", "OPTIONS"].includes(method);
}

/**
 * Moves the user and the password of `url` into `headers`, which are kept secret. An explicit Authorization header comes later in
 * the list, and wins. The check has not been validated yet.
 */
export function withLoginAsHeader(check: unknown): unknown {
  if (typeof check !== "object" || check === null) return check;
  const { url: text, headers = "" } = check as Record<string, unknown>;
  const url = typeof text === "string" && text.length <= URL_CHARS_MAX && text.includes("@") ? parseUrl(text) : null;
  if (url === null || url.username + url.password === "" || typeof headers !== "string") return check;
  const login = `${url.username}:${url.password}`;
  const bytes = login.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCodePoint(Number.parseInt(hex, 16)));
  url.username = "";
  url.password = "";
  return { ...check, url: url.href, headers: `Authorization: Basic ${btoa(bytes)}\n${headers}`.trimEnd() };
}

/**
 * Parses the headers of an `http` check, one `name: value` per line; returns undefined if the text is invalid or has a
 * header that checks cannot send.
 */
export function parseCheckHeaders(text: string): [name: string, value: string][] | undefined {
  const lines = text.split(/\r?\n/).filter((line) => line !== "");
  if (lines.length > CHECK_HEADERS_MAX) return undefined;
  const headers: [string, string][] = [];
  for (const line of lines) {
    const colon = line.indexOf(":");
    const name = line.slice(0, Math.max(0, colon));
    const value = line.slice(colon + 1).trim();
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name) || !/^[\x20-\x7e\t]*$/.test(value)) return undefined;
    if (REFUSED_HEADERS.has(name.toLowerCase())) return undefined;
    headers.push([name, value]);
  }
  return headers;
}

/**
 * Parses the expected statuses of an `http` check, for example `200,300-399`, into inclusive ranges; undefined if
 * invalid.
 */
export function parseExpectedStatus(text: string): [first: number, last: number][] | undefined {
  if (text === "2xx") return [[200, 299]];
  const ranges: [number, number][] = [];
  for (const part of text.split(",")) {
    const [, from, to] = /^\s*([1-5]\d\d)(?:-([1-5]\d\d))?\s*$/.exec(part) ?? [];
    if (from === undefined) return undefined;
    const first = Number(from);
    const last = Number(to ?? from);
    if (first > last) return undefined;
    ranges.push([first, last]);
  }
  return ranges;
}
