import { DisterError, LIMITS } from "@dister/types";
import { DEFAULT_PORTS, SUBSCRIBER_NAME } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import type { Platform } from "./platform.ts";
import { type TokenSource, tokenFromEnvironment } from "./token-source.ts";

/** Options for the connection to a cluster. */
export interface ClientOptions {
  /**
   * The API addresses of nodes, as an array or a comma-separated string. Default: `DISTER_URL`, otherwise
   * `http://127.0.0.1:4168`. Any node can serve every call; the client moves to the next node when the current one is unreachable
   * or unavailable. With only the node that `dister init` or `dister join` has installed here, it falls back to the servers.
   */
  readonly urls?: string | readonly string[] | undefined;
  /**
   * The token, or a function that returns the current token. An empty string means no token. Default: the content of the file
   * `DISTER_TOKEN_FILE`, which is read again when it changes, otherwise `DISTER_TOKEN`.
   */
  readonly token?: string | TokenSource | undefined;
  /**
   * PEM file with the CA of the cluster, or with the public key of one node; empty: none. Default: `DISTER_CA_FILE`. With it, the
   * client uses TLS for every address, and trusts no other CA. Without this option, the node that `dister init` or `dister join` has
   * installed on this machine is verified by its own key, whatever `DISTER_CA_FILE` says.
   */
  readonly caFile?: string | undefined;
  /** Sends the token to other machines even without https; default: only if `DISTER_INSECURE` is `true`. */
  readonly insecure?: boolean | undefined;
  /**
   * Name of this program for operators, up to 128 visible ASCII characters; default: its script and host, such as
   * `server.js@web1`.
   */
  readonly name?: string | undefined;
  /**
   * Time limit of a call including retries, 1 to 2,147,483,647 milliseconds, default 10,000. With several URLs each
   * attempt has an equal share, so that one unresponsive node does not use all the time. With less than a few seconds,
   * calls fail during an election.
   */
  readonly timeoutMs?: number | undefined;
  /** Largest number of retries of a call; 0: one attempt at one node. Default: as many as fit into `timeoutMs`. */
  readonly retries?: number | undefined;
  /**
   * `websocket` (default without `fetch`): one connection for all calls and watches, and HTTP where a proxy refuses it.
   * `http`: a request for each call, which is slower.
   */
  readonly transport?: "websocket" | "http" | undefined;
  /**
   * Replaces the fetch function of the platform for requests to the cluster. It must verify certificates itself, also with
   * `caFile`, which only makes its addresses https.
   */
  readonly fetch?: typeof globalThis.fetch | undefined;
  /**
   * Directory in which `config` saves the last good value of each key, for a start without the cluster; default: none. The values
   * are not encrypted. Use a directory for only one cluster. A directory that other users can write is not used, and `onError` is told.
   */
  readonly cacheDir?: string | undefined;
  /** Receives the errors of work in the background, which continues. Default: a warning, once for each outage or problem. */
  readonly onError?: ((error: Error) => unknown) | undefined;
  /** For tests and simulations: replaces parts of the platform, such as `clock` and `env`. */
  readonly platform?: Partial<Platform> | undefined;
}

/** Validated settings with defaults. Addresses have no trailing slash. */
export interface Settings {
  readonly urls: readonly string[];
  /**
   * Returns the current token.
   * @throws DisterError `DISTER_ERR_INVALID` if the token cannot be sent safely.
   */
  readonly token: TokenSource;
  readonly name: string;
  /** A random id, which distinguishes this client from other subscribers with the same name. */
  readonly id: string;
  readonly timeoutMs: number;
  readonly retries: number;
  readonly transport: "websocket" | "http";
  /** For each URL, the file with which its node is verified, if there is one. */
  readonly trustFiles: ReadonlyMap<string, string | undefined>;
  readonly fetches: ReadonlyMap<string, typeof globalThis.fetch>;
  readonly cacheDir: string | undefined;
  readonly onError: ClientOptions["onError"];
}

const DEFAULTS = Object.freeze({
  urls: `http://127.0.0.1:${DEFAULT_PORTS.api}`,
  timeoutMs: 10_000,
  retries: Number.MAX_SAFE_INTEGER,
});

const CLIENT_OPTIONS = [
  "urls",
  "token",
  "caFile",
  "insecure",
  "name",
  "timeoutMs",
  "retries",
  "transport",
  "fetch",
  "cacheDir",
  "onError",
  "platform",
] as const;

const PLATFORM_PARTS = [
  "clock",
  "rng",
  "env",
  "fetch",
  "apiFetch",
  "showsRedirects",
  "programName",
  "uniqueId",
  "afterTurn",
  "keepAlive",
  "openSocket",
  "socketAgent",
  "localTrustFile",
  "verifiedFetch",
  "readFile",
  "fileNameOf",
  "writeFile",
  "localAddress",
  "ownAddresses",
  "onStopSignal",
  "clusterWorker",
  "onBodyEnd",
  "warn",
  "supervision",
  "enclosingLocks",
] as const;

const TIMER_MS_MAX = 2_147_483_647;

/** @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
export function resolveSettings(options: ClientOptions, platform: Platform): Settings {
  assertOptions(options, CLIENT_OPTIONS);
  if (options.platform !== undefined) assertOptions(options.platform, PLATFORM_PARTS, "platform");
  for (const name of ["fetch", "onError"] as const)
    if (options[name] !== undefined) assertFunction(options[name], name);
  const { transport = options.fetch ? "http" : "websocket", onError } = options;
  if (transport !== "websocket" && transport !== "http") throw invalid("transport", transport, "websocket or http");
  const nodes = checkedUrls(options.urls, platform).map((url) => accessTo(url, options, platform));
  const urls = nodes.map(({ url }) => url);
  return {
    urls,
    token: checkedTokenSource(options, urls, platform),
    name: programName(options.name, platform),
    id: platform.uniqueId(),
    timeoutMs: checkedTimeout(options.timeoutMs ?? DEFAULTS.timeoutMs),
    retries: checkedInteger("retries", options.retries ?? DEFAULTS.retries, 0, DEFAULTS.retries),
    transport,
    trustFiles: new Map(nodes.map(({ url, trustFile }) => [url, trustFile])),
    fetches: new Map(nodes.map(({ url, fetch }) => [url, fetch])),
    cacheDir: options.cacheDir === undefined ? undefined : checkedName(options.cacheDir, "cacheDir"),
    onError,
  };
}

/** Decides how to reach one node. If a file exists to verify the node, the URL changes to https, and plain http is never tried. */
function accessTo(given: string, { caFile, fetch, platform: replaced }: ClientOptions, platform: Platform) {
  const trustFile = caFile ?? platform.localTrustFile?.(given) ?? platform.env["DISTER_CA_FILE"];
  if (!trustFile) return { url: given, fetch: fetch ?? replaced?.fetch ?? platform.apiFetch ?? platform.fetch };
  if (platform.verifiedFetch === undefined)
    throw invalid("caFile", trustFile, "none in a browser", "the option caFile cannot be used in a browser");
  return { url: given.replace(/^http:/, "https:"), trustFile, fetch: fetch ?? platform.verifiedFetch(trustFile) };
}

function checkedUrls(given: ClientOptions["urls"], { env }: Platform): string[] {
  const list = given ?? (env["DISTER_URL"] || DEFAULTS.urls);
  const urls = typeof list === "string" ? list.split(",") : list;
  if (!Array.isArray(urls) || urls.some((url) => typeof url !== "string"))
    throw invalid("urls", typeof given, "a string, or an array of strings");
  if (urls.length === 0) throw invalid("urls", "an empty list", "at least one address");
  return urls.map((url, position) => baseUrl(url, given === undefined ? "DISTER_URL" : `urls.${position}`));
}

function programName(name: string | undefined, platform: Platform): string {
  const { nameCharsMax } = LIMITS;
  const visible = (text: string): string => text.replace(/[^!-~]/g, "_");
  if (name === undefined) return visible(platform.programName()).slice(0, nameCharsMax);
  if (SUBSCRIBER_NAME.test(checkedName(name)) && name.length <= nameCharsMax) return name;
  throw invalid("name", JSON.stringify(name.slice(0, 80)), `1 to ${nameCharsMax} visible ASCII characters`);
}

function checkedTokenSource(options: ClientOptions, urls: readonly string[], platform: Platform): TokenSource {
  const { token = tokenFromEnvironment(platform), insecure = platform.env["DISTER_INSECURE"] === "true" } = options;
  if (typeof token !== "string" && typeof token !== "function")
    throw invalid("token", typeof token, "a string, or a function that returns one");
  const exposed = urls.find((url) => !insecure && url.startsWith("http:") && !isLoopback(new URL(url).hostname));
  return () => {
    const secret = typeof token === "string" ? token : token();
    if (secret === "") return secret;
    if (!/^[\x21-\x7e]{1,200}$/.test(secret)) throw invalid("token", "[redacted]", "text that starts with dister_");
    if (exposed !== undefined) {
      const message = `refusing to send a token to ${exposed} without encryption. Use https, and set DISTER_CA_FILE to the CA file of the cluster`;
      throw invalid("address", exposed, "https or a loopback address, to send a token", message);
    }
    return secret;
  };
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
export function checkedTimeout(timeoutMs: number): number {
  if (timeoutMs >= 1 && timeoutMs <= TIMER_MS_MAX) return timeoutMs;
  throw invalid("timeoutMs", String(timeoutMs), `milliseconds from 1 to ${TIMER_MS_MAX}`);
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
export function checkedInteger(field: string, value: number, min: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value;
  const got = typeof value === "string" ? `the text ${JSON.stringify(value)}` : String(value);
  throw invalid(field, got, `an integer from ${min}${max < Number.MAX_SAFE_INTEGER ? ` to ${max}` : ""}`);
}

/** A list of exactly the fields of `Options`. If a name is missing or superfluous, the error of the compiler shows that name. */
export type OptionNames<Options, Names extends readonly string[]> = Names &
  NoInfer<Record<Exclude<keyof Options, Names[number]> | Exclude<Names[number], keyof Options>, never>>;

/**
 * Refuses unknown options. Otherwise a misspelled option in JavaScript would be silently ignored.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function assertOptions<Options extends object, const Names extends readonly string[]>(
  options: Options,
  names: OptionNames<Options, Names>,
  field = "options",
): void {
  if (options === SURPLUS) throw surplusArgument();
  if (typeof options !== "object" || options === null)
    throw invalid(field, typeof options, `an object with the fields ${names.join(", ")}`);
  for (const name in options) {
    if (!names.includes(name)) throw unknownOption(name, names);
  }
}

/** Takes the place of the options in a call that has an argument after them. {@link assertOptions} refuses it. */
export const SURPLUS: object = Object.freeze({});

export function surplusArgument(got = "a further argument"): DisterError {
  return invalid("argument after the options", got, "none. Put all options into one object");
}

/**
 * Refuses undefined for an option that protects: a condition, a lifetime, or a dry run. In JavaScript, that is what a wrong property
 * yields, and the call would then go ahead without the protection.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function assertConditions<Options extends object>(
  options: Options,
  names: readonly (keyof Options & string)[],
): void {
  for (const name of names) {
    if (Object.hasOwn(options ?? {}, name) && options[name] === undefined)
      throw invalid(name, "undefined", `a value. For a call without ${name}, leave the field out`);
  }
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
export function assertFunction(value: unknown, field: string): void {
  if (typeof value !== "function") throw invalid(field, typeof value, "a function");
}

export function invalid(field: string, got: string, allowed: string, message?: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got, allowed }, message === undefined ? {} : { message });
}

/**
 * Validates text for a query: an empty name would request the complete list, and half of a surrogate pair would arrive
 * as a different character.
 */
export function checkedName(name: string, field = "name"): string {
  if (typeof name === "string" && name !== "" && name.isWellFormed()) return name;
  throw invalid(field, typeof name === "string" ? JSON.stringify(name.slice(0, 80)) : typeof name, "well-formed text");
}

function baseUrl(address: string, field: string): string {
  const text = address.includes("://") ? address : `http://${address.trim()}`;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const usable =
    (url?.protocol === "http:" || url?.protocol === "https:") &&
    url.username === "" &&
    url.password === "" &&
    url.search === "" &&
    url.hash === "";
  // Do not repeat the value, because it can contain a password.
  if (!usable) throw invalid(field, "[redacted]", "an http or https URL without user, query, and fragment");
  return url.origin + url.pathname.replace(/(?<!\/)\/+$/, "");
}

function unknownOption(name: string, names: readonly string[]): DisterError {
  const list = names.join(", ");
  const advice = name === "ifVersion" ? "A version is no condition: use ifModifyIndex" : `The options are: ${list}`;
  return invalid("option", name, `one of ${list}`, `unknown option ${name}. ${advice}`);
}
