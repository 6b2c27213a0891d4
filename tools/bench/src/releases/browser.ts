// What a browser does by itself: its headers, its cookies, and redirects. It knows nothing about dister.

import type { Clock } from "@dister/types";
import type { Chance } from "./chance.ts";
import { type Field, field, HOST, headerOf, type Reply, type Request, type Send } from "./messages.ts";

/** What every caller needs. */
export interface Surroundings {
  readonly clock: Clock;
  readonly chance: Chance;
  readonly send: Send;
}

/** What a request is for. A `document` replaces the page. */
export type Destination = keyof typeof DESTINATIONS;

export interface Fetch {
  readonly destination: Destination;
  readonly target: string;
  /** The fields of a form, which make the request a POST. */
  readonly form?: string | undefined;
}

/** @param target - where the last redirect has led. */
export type OnFetched = (reply: Reply | undefined, target: string) => void;

export const ORIGIN = `https://${HOST}`;
const REDIRECTS_MAX = 20;

const AGENTS = [
  "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/141.0.0.0 Safari/537.36",
  "Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/141.0.0.0 Mobile Safari/537.36",
  "Mozilla/5.0 (iPhone; CPU iPhone OS 18_6 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.6 Mobile/15E148 Safari/604.1",
  "Mozilla/5.0 (X11; Linux x86_64; rv:143.0) Gecko/20100101 Firefox/143.0",
].map((agent) => field("user-agent", agent));

function fetchFields(accept: string, mode: string, destination: string): Field[] {
  return [field("accept", accept), field("sec-fetch-mode", mode), field("sec-fetch-dest", destination)];
}

const DESTINATIONS = {
  document: [
    ...fetchFields("text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8", "navigate", "document"),
    field("sec-fetch-user", "?1"),
    field("upgrade-insecure-requests", "1"),
  ],
  script: fetchFields("*/*", "no-cors", "script"),
  style: fetchFields("text/css,*/*;q=0.1", "no-cors", "style"),
  call: fetchFields("*/*", "cors", "empty"),
};
const SAME_ORIGIN = field("sec-fetch-site", "same-origin");
const TYPED = [field("sec-fetch-site", "none")];
const LINKED = [field("sec-fetch-site", "cross-site"), field("referer", "https://search.invalid/")];
const FORM = [field("origin", ORIGIN), field("content-type", "application/x-www-form-urlencoded")];

/** The cookies of one site. All of them apply to every path. */
class CookieJar {
  readonly #cookies = new Map<string, { readonly pair: string; readonly endMs: number }>();
  #header: Field | undefined;
  /** When the first cookie in `#header` expires. */
  #endMs = Number.POSITIVE_INFINITY;

  store(line: string, nowMs: number): void {
    const pair = line.split(";", 1)[0]!;
    const seconds = Number(/; ?max-age=(-?\d+)/i.exec(line)?.[1] ?? Number.POSITIVE_INFINITY);
    this.#cookies.set(pair.split("=", 1)[0]!, { pair, endMs: nowMs + 1_000 * seconds });
    this.#endMs = nowMs;
  }

  header(nowMs: number): Field | undefined {
    if (nowMs < this.#endMs) return this.#header;
    const valid = [...this.#cookies.values()].filter(({ endMs }) => endMs > nowMs);
    this.#endMs = Math.min(...valid.map(({ endMs }) => endMs));
    this.#header = valid.length === 0 ? undefined : field("cookie", valid.map(({ pair }) => pair).join("; "));
    return this.#header;
  }
}

/** A browser with one tab. */
export class Browser {
  readonly jar = new CookieJar();
  readonly #surroundings: Surroundings;
  readonly #address: string;
  readonly #own: readonly Field[];
  /** The headers that say where a request comes from. */
  #source: readonly Field[];

  /** @param extra - headers for every request. */
  constructor(surroundings: Surroundings, address: string, extra: readonly Field[] = []) {
    const { chance } = surroundings;
    this.#surroundings = surroundings;
    this.#address = address;
    this.#own = [chance.among(AGENTS), field("accept-language", chance.of(0.1) ? "tr-TR" : "en-US"), ...extra];
    this.#source = chance.of(0.5) ? TYPED : LINKED;
  }

  /** Makes a page the source of the next requests. */
  show(target: string): void {
    this.#source = [SAME_ORIGIN, field("referer", ORIGIN + target)];
  }

  /** Follows redirects. In a loop, the last redirect is the reply. */
  fetch(fetch: Fetch, onFetched: OnFetched, redirects = 0): void {
    const { clock, send } = this.#surroundings;
    send(this.#address, this.#requestFor(fetch), (reply) => {
      if (reply === undefined) return onFetched(reply, fetch.target);
      for (const { key, value } of reply.fields) if (key === "set-cookie") this.jar.store(value, clock.nowMs());
      const location = reply.status >= 301 && reply.status <= 308 ? headerOf(reply, "location") : undefined;
      if (location === undefined || redirects === REDIRECTS_MAX) return onFetched(reply, fetch.target);
      const form = reply.status >= 307 ? fetch.form : undefined;
      this.fetch({ destination: fetch.destination, target: location, form }, onFetched, redirects + 1);
    });
  }

  #requestFor({ destination, target, form }: Fetch): Request {
    const fields = this.#own.slice();
    for (const one of DESTINATIONS[destination]) fields.push(one);
    for (const one of this.#source) fields.push(one);
    if (form !== undefined) fields.push(...FORM);
    const cookie = this.jar.header(this.#surroundings.clock.nowMs());
    if (cookie !== undefined) fields.push(cookie);
    return { method: form === undefined ? "GET" : "POST", target, fields, body: form ?? "" };
  }
}
