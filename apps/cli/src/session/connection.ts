import { accessSync, constants, existsSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { type Client, type ClientOptions, connect as connectClient, type WriteOptions } from "@dister/client";
import { keptAgent, lightFetch } from "@dister/client/internal";
import { verifiedFetch } from "@dister/client/internal/node";
import { localNodeKeyPath } from "@dister/model/access";
import { decodeText, fileProblem } from "@dister/model/text";
import { isDisterError, LIMITS } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import { InvalidArgumentError } from "commander";
import type { Tunnel } from "../ssh/tunnel.ts";
import { TOKEN_VARIABLE } from "../terminal/credentials.ts";
import { usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import type { AnswerWait } from "../terminal/waiting.ts";
import { splitList } from "./arguments.ts";

/** Options of every command. */
export interface GlobalOptions {
  readonly json?: boolean;
  readonly api?: readonly string[];
  readonly ssh?: readonly string[];
  readonly fromSsh?: boolean;
  readonly timeout?: number;
  readonly requestId?: string;
}

/** The client of a command, with the options of its writes. */
export interface Connection {
  readonly client: Client;
  readonly urls: readonly string[];
  readonly write: WriteOptions;
  /** The value of `--timeout`, for a command that has a time limit of its own. */
  readonly timeoutMs?: number | undefined;
  /** Present if the client goes through SSH. */
  readonly tunnel?: Tunnel | undefined;
}

export const LOCAL_URL = `http://127.0.0.1:${DEFAULT_PORTS.api}`;
/** Where `dister init` and `dister join` save the token of root on a server. */
const ROOT_TOKEN_PATHS = ["/etc/dister/root.token", "/etc/dister/server.token"];
/** Where `dister join` saves the token of the node. It is the only token on a client node's machine. */
const NODE_TOKEN_PATH = "/etc/dister/node.token";

/** Attempts per address: enough to bridge a restart of a node, few enough to fail fast without one. */
const ROUNDS = 4;

/**
 * API addresses from `--api`, else from `DISTER_URL`, else that of the local node.
 * @throws CommanderError if `DISTER_URL` is invalid.
 */
export function apiUrls(options: GlobalOptions, io: Io): readonly string[] {
  if (options.api !== undefined) return options.api;
  const text = io.env["DISTER_URL"] ?? "";
  if (text === "") return [LOCAL_URL];
  try {
    return readApi(text);
  } catch (error) {
    throw new InvalidArgumentError(`environment variable DISTER_URL: ${(error as Error).message}`);
  }
}

export function connect(
  options: GlobalOptions &
    Pick<Io, "env"> &
    Pick<Connection, "tunnel"> & {
      readonly warn?: ((message: string) => void) | undefined;
      readonly wait?: AnswerWait;
    },
  urls: readonly string[],
  overrides: ClientOptions = {},
): Connection {
  const { timeout: timeoutMs, requestId, env, warn, tunnel, wait } = options;
  const onError = (error: Error): void => {
    if (!isDisterError(error) || !("fallback" in error.details)) return;
    // The notice explains the wait, and the answers of the other servers do not pass through `wait`.
    wait?.[Symbol.dispose]();
    warn?.(error.message);
  };
  // Use HTTP, because most commands make one call, for which a WebSocket is slower. `onError` prints only notices of a fallback,
  // because commands report outages themselves.
  const defaults = { transport: "http", retries: ROUNDS * urls.length - 1, onError } as const;
  const fetch = fetchThrough(tunnel);
  const watched = wait && {
    fetch: wait.watching(fetch),
    verifiedFetch: (trustFile: string) => wait.watching(verifiedFetch(trustFile)),
  };
  // A tunnel verifies its other end itself, so the client adds no TLS.
  const tunneled = tunnel && {
    env: { DISTER_TOKEN: tunnel.token },
    socketAgent: tunnel,
    localTrustFile: () => undefined,
  };
  const platform = { env: withRootToken(env, urls), fetch, ...watched, ...(warn && { warn }), ...tunneled };
  const client = connectClient({ urls, timeoutMs, ...defaults, ...overrides, platform });
  return { client, urls, tunnel, timeoutMs, write: requestId === undefined ? {} : { requestId } };
}

/**
 * Returns the `fetch` of a command. Only other machines get the global agents, because with NODE_USE_ENV_PROXY=1 these send every
 * request to the proxy, with its token.
 */
function fetchThrough(tunnel: Tunnel | undefined): typeof fetch {
  return lightFetch((url) => tunnel ?? (isLoopback(url.hostname) ? keptAgent(url) : undefined));
}

/** Returns the token with which this user would call these addresses, or an empty text. */
export function ownToken(env: Io["env"], urls: readonly string[]): string {
  const { DISTER_TOKEN_FILE: path, DISTER_TOKEN: token = "" } = withRootToken(env, urls);
  try {
    return path ? decodeText(readFileSync(path), path).trim() : token;
  } catch (error) {
    throw usageError(`cannot read DISTER_TOKEN_FILE, ${path}: ${fileProblem(error)}`);
  }
}

/**
 * Adds the token that root has on a server, unless the user has set a token variable, even an empty one.
 * The token is used only if this user can read it, and only for the installed node, which the client verifies by its key.
 */
function withRootToken(env: Io["env"], urls: readonly string[]): Io["env"] {
  const path = mayUseInstalledToken(env, urls) ? ROOT_TOKEN_PATHS.find(isReadable) : undefined;
  return path === undefined ? env : { ...env, DISTER_TOKEN_FILE: path };
}

/**
 * Returns a client with the token of the installed node, if that node is not ready, and root has no other token. A client node
 * without a server shows its status only to that token.
 */
export async function clientOfUnreadyNode(
  { client, urls, tunnel, timeoutMs }: Connection,
  env: Io["env"],
): Promise<Connection["client"] | undefined> {
  if (tunnel !== undefined || !mayUseInstalledToken(env, urls)) return undefined;
  if ([...ROOT_TOKEN_PATHS, NODE_TOKEN_PATH].find(isReadable) !== NODE_TOKEN_PATH) return undefined;
  const health = await client.health().catch(() => undefined);
  if (health?.ready !== false) return undefined;
  const options = { env: { ...env, DISTER_TOKEN_FILE: NODE_TOKEN_PATH }, ...(timeoutMs && { timeout: timeoutMs }) };
  return connect(options, urls).client;
}

function mayUseInstalledToken(env: Io["env"], urls: readonly string[]): boolean {
  const isSet = Object.entries(env).some(([name, value]) => TOKEN_VARIABLE.test(name) && value !== undefined);
  return !isSet && urls.join() === LOCAL_URL && existsSync(localNodeKeyPath(DEFAULT_PORTS.api));
}

function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

/** Parses one `--api`, which is repeatable and accepts a list. */
export function readApi(text: string, before: readonly string[] = []): readonly string[] {
  const urls = splitList(text).map(withScheme);
  if (urls.length === 0) throw new InvalidArgumentError("Expected an address, for example http://127.0.0.1:4168.");
  try {
    connectClient({ urls });
  } catch {
    throw new InvalidArgumentError("Expected an http or https address without user, query, and fragment.");
  }
  return [...before, ...urls];
}

function withScheme(address: string): string {
  return address.includes("://") ? address : `http://${address}`;
}

/** The name under which operators see this client: as the author of a rollout, or as the subscriber of a key. */
export function clientName(who: string): string {
  return `${who}@${hostname()}`.replace(/[^!-~]/g, "_").slice(0, LIMITS.nameCharsMax);
}
