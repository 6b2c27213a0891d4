import { isLoopback } from "@dister/model";
import { type Clock, DEFAULT_PORTS, DisterError, type Rng } from "@dister/types";
import { type TokenSource, tokenFromEnvironment } from "./token-source.ts";

/** Options for the connection to a cluster. */
export interface ClientOptions {
  /**
   * API addresses of nodes, default `http://127.0.0.1:4168`. Any node can serve every call; the others are used when it
   * is unreachable or unavailable. The node that replied last is tried first.
   */
  readonly urls?: string | readonly string[];
  /**
   * Time limit of a call including retries, 1 to 2,147,483,647 milliseconds, default 10,000. With several URLs each
   * attempt has an equal share, so that one unresponsive node does not use all the time. With less than a few seconds,
   * calls fail during an election.
   */
  readonly timeoutMs?: number;
  /** Number of retries, default 8; 0: one attempt at one node. */
  readonly retries?: number;
  /** The token, or a function that returns the current one; empty: none. Default: {@link tokenFromEnvironment}. */
  readonly token?: string | TokenSource;
  /** Sends the token to other machines even without https; default: false. */
  readonly insecure?: boolean;
  /** Replaces the fetch function of the platform. */
  readonly fetch?: typeof globalThis.fetch;
}

/** External components; default: those of the platform. */
export interface ClientComponents {
  readonly clock?: Pick<Clock, "nowMs" | "setTimer">;
  readonly rng?: Pick<Rng, "next">;
}

/** Validated settings with defaults. Addresses have no trailing slash. */
export interface Settings {
  readonly urls: readonly string[];
  readonly timeoutMs: number;
  readonly retries: number;
  /** @throws DisterError `DISTER_ERR_INVALID` if the token cannot be sent safely. */
  readonly token: TokenSource;
  readonly fetch: typeof globalThis.fetch;
  readonly clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly rng: Pick<Rng, "next">;
}

const DEFAULTS = Object.freeze({
  urls: `http://127.0.0.1:${DEFAULT_PORTS.api}`,
  timeoutMs: 10_000,
  retries: 8,
});

const OPTIONS: readonly string[] = [
  "urls",
  "token",
  "insecure",
  "timeoutMs",
  "retries",
  "fetch",
] satisfies (keyof ClientOptions)[];

const TIMER_MS_MAX = 2_147_483_647;

/** Clock and random numbers for every platform with fetch; those of `@dister/types/system` require Node.js. */
const platform: Required<ClientComponents> = {
  clock: {
    nowMs: () => performance.now(),
    setTimer(delayMs, fire) {
      const timer = setTimeout(fire, delayMs);
      return { cancel: () => clearTimeout(timer) };
    },
  },
  rng: { next: () => Math.random() },
};

/** @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
export function resolveSettings(options: ClientOptions, components: ClientComponents): Settings {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined) throw invalid("option", unknown, `one of ${OPTIONS.join(", ")}`);
  const urls = [options.urls ?? DEFAULTS.urls].flat();
  if (urls.length === 0) throw invalid("urls", "an empty list", "at least one address");
  const retries = options.retries ?? DEFAULTS.retries;
  if (!Number.isSafeInteger(retries) || retries < 0) {
    throw invalid("retries", String(retries), "an integer from 0");
  }
  const bases = urls.map((url, position) => baseUrl(url, `urls.${position}`));
  return {
    urls: bases,
    token: checkedTokenSource(options, bases),
    timeoutMs: checkedTimeout(options.timeoutMs ?? DEFAULTS.timeoutMs),
    retries,
    // Resolved at each call, because a program can replace it.
    fetch: options.fetch ?? ((input, init) => globalThis.fetch(input, init)),
    clock: components.clock ?? platform.clock,
    rng: components.rng ?? platform.rng,
  };
}

function checkedTokenSource(
  { token = tokenFromEnvironment(), insecure }: ClientOptions,
  urls: readonly string[],
): TokenSource {
  const exposed = urls.find((url) => !insecure && url.startsWith("http:") && !isLoopback(new URL(url).hostname));
  return () => {
    const secret = typeof token === "string" ? token : token();
    if (secret === "") return secret;
    if (!/^[\x21-\x7e]{1,200}$/.test(secret)) throw invalid("token", "[redacted]", "text that starts with dister_");
    if (exposed !== undefined) throw invalid("address", exposed, "https or a loopback address, to send a token");
    return secret;
  };
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
export function checkedTimeout(timeoutMs: number): number {
  if (timeoutMs >= 1 && timeoutMs <= TIMER_MS_MAX) return timeoutMs;
  throw invalid("timeoutMs", String(timeoutMs), `milliseconds from 1 to ${TIMER_MS_MAX}`);
}

export function invalid(field: string, got: string, allowed: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got, allowed });
}

/**
 * Validates text for a query: an empty name would request the complete list, and half of a surrogate pair would arrive
 * as a different character.
 */
export function checkedName(name: string, field = "name"): string {
  if (typeof name === "string" && name !== "" && name.isWellFormed()) return name;
  throw invalid(field, typeof name === "string" ? JSON.stringify(name.slice(0, 80)) : typeof name, "well-formed text");
}

function baseUrl(text: string, field: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const usable =
    (url?.protocol === "http:" || url?.protocol === "https:") &&
    url.username === "" &&
    url.password === "" &&
    url.search === "" &&
    url.hash === "";
  // Do not repeat the value, because it can contain a password.
  if (!usable) throw invalid(field, "[redacted]", "an http or https URL without user, query, and fragment");
  return url.origin + url.pathname.replace(/\/+$/, "");
}
