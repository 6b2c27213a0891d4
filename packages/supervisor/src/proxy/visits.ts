// Reads from the headers of a request who its caller is, and from those of a reply what the caller gets.

import { isIPv6 } from "node:net";
import { parseCookie } from "../routes/cookie.ts";
import { pathOf, routeName } from "../routes/route-name.ts";
import type { Answer, Cookie, Visit } from "../routes/visit.ts";
import { type Field, fieldValue, parseFields, type ReplyHead, type RequestHead } from "./message-head.ts";

/** The most addresses at the end of `X-Forwarded-For` that can belong to balancers. */
const HOPS_MAX = 8;
/** Only this many characters of a header tell browsers apart. */
const HASHED_CHARS_MAX = 512;
/** A `Host` that nginx has written itself, because its configuration does not pass on the real one. */
const UPSTREAM_HOST = /^(?:[^.]*|[\d.]+:\d+)$/;
/** Some balancers write the caller's port behind its address. */
const WITH_PORT = /^(?:\[(.*)\](?::\d+)?|([\d.]+):\d+)$/;

/** The headers with which a program tells a cache in front to store a page. */
const CACHE_HEADERS = /^(?:x-accel-expires|surrogate-control|edge-control)$|cache-control$/;
const SHARED_DIRECTIVE = /^(?:public|private|s-maxage)/i;

/** Reads the requests of one proxy, and handles its cookie. */
export class VisitReader {
  readonly cookieName: string;
  readonly #isBalancer: (address: string) => boolean;
  readonly #routeOf: typeof routeName;
  /**
   * How many requests of a balancer have lacked each header. If it writes only one of them, a visitor can forge the other. But no
   * visitor can remove a header, so the one that is missing less often is the balancer's.
   */
  readonly #missing = { forwardedFor: 0, realIp: 0 };

  /** @param isBalancer - whether an address in `X-Forwarded-For` is that of a further balancer. */
  constructor(cookieName: string, isBalancer: (address: string) => boolean, routeOf = routeName) {
    this.cookieName = cookieName;
    this.#isBalancer = isBalancer;
    this.#routeOf = routeOf;
  }

  /** @param untrustedPeer - the address of the caller, unless that is a trusted balancer. */
  read({ method, target, fields }: RequestHead, untrustedPeer: string | undefined): Visit {
    const address = untrustedPeer ?? this.#forwardedAddress(fields);
    const cookies = fieldValue(fields, "cookie");
    const agent = fieldValue(fields, "user-agent") ?? "";
    const site = fieldValue(fields, "sec-fetch-site");
    const isFromPage = site === undefined ? hasOwnReferer(fields) : site === "same-origin";
    const destination = destinationOf(fields);
    // A form of the site's own page belongs to that page.
    const mayLoad = method === "GET" || (method === "POST" && site !== undefined && !isFromPage);
    return {
      route: this.#routeOf(method, pathOf(target)),
      isPageLoad: mayLoad && destination === "page",
      // Such a page gets no cookie, so it must come from the version that will get its calls.
      isFromPage: isFromPage || destination === "side page",
      address: address === undefined ? undefined : hashOf(networkOf(address)),
      browser: hashOf(agent, address === undefined ? hashOf(cookies ?? "") : undefined),
      cookie: cookies === undefined ? undefined : this.#ownCookie(cookies),
    };
  }

  /** Returns the request as the program is to see it. */
  withoutCookie(request: RequestHead): RequestHead {
    const start = `${this.cookieName}=`;
    const hasCookie = ({ key, value }: Field): boolean => key === "cookie" && value.includes(start);
    if (!request.fields.some(hasCookie)) return request;
    const fields = request.fields.flatMap((field) => {
      if (!hasCookie(field)) return field;
      const pairs = field.value.split(";").filter((pair) => !pair.trimStart().startsWith(start));
      const value = pairs.join(";").trimStart();
      return value === "" ? [] : { key: field.key, value, line: `${field.line.slice(0, "cookie".length)}: ${value}` };
    });
    return { ...request, fields };
  }

  /** Returns a page with the cookie. No cache in front may store it, because that would hand the cookie to other visitors. */
  withCookie(reply: ReplyHead, cookie: string): ReplyHead {
    const { fields } = uncached(reply);
    return { ...reply, fields: [...fields, ...parseFields([`Set-Cookie: ${this.cookieName}=${cookie}`], "lenient")] };
  }

  /** Only the end of `X-Forwarded-For` counts, because a balancer appends to whatever the visitor has sent. */
  #forwardedAddress(fields: readonly Field[]): string | undefined {
    const forwardedFor = fieldValue(fields, "x-forwarded-for");
    const realIp = fieldValue(fields, "x-real-ip");
    if (forwardedFor === undefined) this.#missing.forwardedFor++;
    if (realIp === undefined) this.#missing.realIp++;
    if (forwardedFor === undefined || (realIp !== undefined && this.#missing.realIp < this.#missing.forwardedFor))
      return realIp;
    if (!forwardedFor.includes(",")) return forwardedFor;
    const hops = forwardedFor.slice(-HASHED_CHARS_MAX).split(",").slice(-HOPS_MAX);
    return (hops.findLast((hop) => !this.#isBalancer(hop.trim())) ?? hops[0]!).trim();
  }

  #ownCookie(cookies: string): Cookie | undefined {
    const start = `${this.cookieName}=`;
    if (!cookies.includes(start)) return undefined;
    const pair = cookies.split(/[;,]/).find((one) => one.trimStart().startsWith(start));
    return pair === undefined ? undefined : parseCookie(pair.trim().slice(start.length));
  }
}

/** Returns a reply that only the caller's own cache may store. */
export function uncached(reply: ReplyHead): ReplyHead {
  const given = fieldValue(reply.fields, "cache-control")?.split(",") ?? [];
  const kept = given.map((one) => one.trim()).filter((one) => !SHARED_DIRECTIVE.test(one));
  // nginx obeys the second header even if its configuration ignores the first.
  const added = parseFields([`Cache-Control: ${["private", ...kept].join(", ")}`, "X-Accel-Expires: 0"], "lenient");
  return { ...reply, fields: [...reply.fields.filter(({ key }) => !CACHE_HEADERS.test(key)), ...added] };
}

export function isHtml({ fields }: ReplyHead): boolean {
  return fieldValue(fields, "content-type")?.toLowerCase().includes("html") === true;
}

/** Returns a hash of the address that a request asks for, by which {@link answerOf} recognizes a redirect to it. */
export function selfOf({ method, target, fields }: RequestHead): Self | undefined {
  if (method !== "GET") return undefined;
  const host = fieldValue(fields, "x-forwarded-host") ?? fieldValue(fields, "host") ?? "";
  return { target: hashOf(target), length: target.length, host: UPSTREAM_HOST.test(host) ? undefined : hashOf(host) };
}

/** The address of a request, without its text. The host is undefined if a balancer has replaced it. */
export interface Self {
  readonly target: number;
  readonly length: number;
  readonly host: number | undefined;
}

export function answerOf({ status, fields }: ReplyHead, visit: Visit, self: Self | undefined): Answer {
  if (status >= 300 && status < 400 && status !== 304)
    return { status, isLoop: self !== undefined && leadsTo(fieldValue(fields, "location") ?? "", self) };
  if (!visit.isPageLoad) return { status };
  const type = fieldValue(fields, "content-type")?.toLowerCase() ?? "html";
  return { status, isPage: type.includes("html") && status !== 204 };
}

/** The scheme is ignored, because the commonest loop is that of a program which does not see that its caller uses HTTPS. */
function leadsTo(location: string, self: Self): boolean {
  const host = hostOf(location);
  const target = host === undefined ? location : location.slice(location.indexOf("//") + 2 + host.length) || "/";
  const isSameHost = host === undefined || self.host === undefined || hashOf(host) === self.host;
  return isSameHost && target.length === self.length && hashOf(target) === self.target;
}

/**
 * Returns what a browser will do with the reply. A `side page` is that of a frame or a prefetch, beside which the present page stays.
 * Browsers send the headers `Sec-Fetch-*` only over HTTPS and to localhost.
 */
function destinationOf(fields: readonly Field[]): "page" | "side page" | "other" {
  const destination = fieldValue(fields, "sec-fetch-dest");
  if (destination === "document") return fieldValue(fields, "sec-purpose") === undefined ? "page" : "side page";
  if (destination !== undefined) return destination.endsWith("frame") ? "side page" : "other";
  if (fieldValue(fields, "sec-fetch-mode") === "navigate") return "page";
  const wantsHtml = fieldValue(fields, "accept")?.includes("text/html") === true;
  return wantsHtml && !fieldValue(fields, "x-requested-with") ? "page" : "other";
}

function hasOwnReferer(fields: readonly Field[]): boolean {
  const referer = fieldValue(fields, "referer");
  if (referer === undefined) return false;
  const host = fieldValue(fields, "x-forwarded-host") ?? fieldValue(fields, "host") ?? "";
  // nginx's `$host` has no port.
  return UPSTREAM_HOST.test(host) || hostOf(referer)?.split(":", 1)[0] === host.split(":", 1)[0];
}

function hostOf(url: string): string | undefined {
  return /^(?:https?:)?\/\/([^/?]*)/.exec(url)?.[1];
}

/** One subscriber has a whole /64 of IPv6. */
function networkOf(given: string): string {
  if (!given.includes(":")) return given;
  const address = given.replace(WITH_PORT, "$1$2");
  if (address.includes(".") || !isIPv6(address)) return address;
  const [before = [], after = []] = address.split("::").map((part) => part.split(":").filter(Boolean));
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => "0");
  return [...before, ...zeros, ...after].slice(0, 4).join(":");
}

/** FNV-1a, with a final mix so that all 32 bits are usable. */
function hashOf(text: string, seed = 0x811c9dc5): number {
  let hash = seed;
  const end = Math.min(text.length, HASHED_CHARS_MAX);
  for (let at = 0; at < end; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}
