import { DisterError } from "@dister/types";
import { isOwnMachine } from "@dister/types/internal/addresses";
import type { CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { checkedInteger, invalid } from "../connection/settings.ts";

/** What `register` uses of a server of `node:net`, `node:http`, or `node:http2`. */
export interface ListeningServer {
  /** Null until it listens. */
  address(): { readonly address: string; readonly port: number } | string | null;
  /** Adds a listener for one event. */
  once(event: "listening" | "close", listener: () => void): unknown;
  /** Removes a listener. */
  off(event: "listening" | "close", listener: () => void): unknown;
  /** Stops listening, and calls back when the last connection has ended. */
  close(callback: () => void): unknown;
  /** Closes the connections that have no request in progress. */
  closeIdleConnections?(): void;
  /** Ends all connections. */
  closeAllConnections?(): void;
}

/** Where a server listens. Without `host`: at all addresses of this machine. */
export interface BoundAddress {
  readonly host?: string | undefined;
  /** Null for a background worker, which does not listen on any port. */
  readonly port: number | null;
}

const LOOPBACK = "127.0.0.1";

export function isServer(target: ListeningServer | BoundAddress): target is ListeningServer {
  return typeof (target as Partial<ListeningServer> | undefined)?.address === "function";
}

export function isWildcard(host: string): boolean {
  return /^[0.:]*$/.test(host);
}

/**
 * Waits until a server listens, and returns its address. It does not handle the server's errors, which are left to the
 * application.
 */
export async function boundAddress(target: ListeningServer | BoundAddress, signal: AbortSignal): Promise<BoundAddress> {
  if (typeof target === "function") {
    const message = "the server is a function, such as an Express app. Pass the server that app.listen() returns";
    throw invalid("server", "a function", "the server that its listen() returns", message);
  }
  if (!isServer(target)) {
    if (target?.port !== null) checkedInteger("server.port", target?.port, 1, 65_535);
    return { host: target.host, port: target.port };
  }
  if (target.address() === null) {
    await new Promise<void>((resolve) => {
      const end = (): void => {
        target.off("listening", end);
        signal.removeEventListener("abort", end);
        resolve();
      };
      target.once("listening", end);
      signal.addEventListener("abort", end);
    });
  }
  signal.throwIfAborted();
  const bound = target.address();
  if (bound === null || typeof bound === "string") throw invalid("server", bound ?? "no address", "a TCP server");
  return { host: bound.address, port: bound.port };
}

/**
 * Returns the host at which others can reach a server: the address that the server is bound to, or else this machine's address on
 * the route to the cluster. If the node is at loopback, the route to a member of the cluster is used instead.
 */
export async function ownHost(core: Core, host: string | undefined, options: CallOptions): Promise<string> {
  if (host !== undefined && !isWildcard(host)) return host;
  const route = async (to: string) =>
    isOwnMachine(to) ? LOOPBACK : core.platform.localAddress(to, host === "0.0.0.0");
  for (const url of core.settings.urls) {
    const local = await route(new URL(url).hostname.replace(/^\[|\]$/g, ""));
    if (local !== undefined && !isOwnMachine(local)) return local;
  }
  // Each address is tried once, so that a start does not wait for a cluster that is down.
  const oneRound = { retries: core.settings.urls.length - 1, isBackground: true };
  const { memberHost: peer } = await core.caller.call("token.self", oneRound, options);
  const local = await route(peer);
  if (local !== undefined) return local;
  throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", {
    peer,
    reason: "this machine has no route to it, so its own address is unknown; set the option host",
  });
}
