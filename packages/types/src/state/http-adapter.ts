import type { Effect } from "../base/routes.ts";
import type { AccountName, Caller } from "./backend.ts";

/** A node with the id that it has, or would get, as an agent. */
export interface AgentNode {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  /** Why the machine with this name is not its own. */
  readonly conflict?: string | undefined;
}

export interface AdapterRequest {
  readonly method: string;
  /** Path and query as received. */
  readonly url: string;
  /** By names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** With the token of the header `Authorization`. */
  readonly caller: Caller;
  /** The client node that has relayed the request; default: this member has received it. */
  readonly node?: AgentNode | undefined;
  /**
   * Returns the id of the agent of the caller's machine, after it has a lease and is a node of the catalog. Absent if the caller
   * is on another machine than a member.
   * @throws DisterError `DISTER_ERR_FORBIDDEN`, `DISTER_ERR_CONFLICT`, and as a write.
   */
  readonly joinAgent?: (() => Promise<string>) | undefined;
  /** Aborts when the client has disconnected. */
  readonly signal: AbortSignal;
  /**
   * Enters the request into the account of its caller. Call it before all other methods.
   * @throws DisterError `DISTER_ERR_ACCOUNT`, as do `hold` and `body`.
   */
  admit(caller: AccountName | Promise<AccountName>, effect: Effect): Promise<void> | undefined;
  /** Call it before the request waits for a change. */
  hold(): void;
  /**
   * Receives the body; called at most once.
   * @throws DisterError `DISTER_ERR_TOO_LARGE`.
   */
  body(bytesMax: number): Promise<Uint8Array>;
  /** Resolves when the host has time and memory for expensive work: one change can wake thousands of requests. */
  turn(): Promise<void>;
}

export interface AdapterReply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Bytes, or parts of a text, which are generated while they are sent. */
  readonly body: Uint8Array | Iterable<string>;
  /** For a text that many requests receive: bodies with the same name have the same parts, and are encoded once. */
  readonly bodyName?: string;
}

/**
 * The HTTP API of another system, without a server: connections, TLS, and their limits belong to its host.
 *
 * Duties:
 * 1. `handle` never rejects.
 * 2. A reply shows one state, however late its body is generated.
 * 3. No request waits longer than 11 minutes, or beyond its signal.
 */
export interface HttpAdapter {
  handle(request: AdapterRequest): Promise<AdapterReply>;
  /** The reply for an error, including those of the host. */
  errorReply(error: unknown): AdapterReply;
  /** Fails all waiting requests. */
  stop(): void;
}

/** A request that a client node sends to the adapter of a server. */
export interface RelayedRequest extends Pick<AdapterRequest, "method" | "url" | "signal"> {
  readonly secret: string | undefined;
  readonly body: Uint8Array;
  /** Milliseconds for which the server can hold it on purpose. */
  readonly waitMs: number;
  /** The URL for a further attempt, some time after the first; absent if the request must not be executed twice. */
  readonly repeatUrl?: ((elapsedMs: number) => string) | undefined;
  /** What it can change. After its reply, local reads of that include the change. */
  readonly changes: readonly ("keys" | "services")[];
}

/** A client node as an adapter uses it. */
export interface AdapterRelay {
  /**
   * Verifies the channel of a caller; the server verifies its token.
   * @returns its account, and the token to send.
   * @throws DisterError `DISTER_ERR_FORBIDDEN`, `DISTER_ERR_TOKEN`.
   */
  identify(caller: Caller): { account: AccountName | Promise<AccountName>; secret: string | undefined };
  /**
   * Returns the reply of a server, of another one if the first has failed.
   * @throws DisterError `DISTER_ERR_NO_SERVER`, `DISTER_ERR_UNKNOWN_OUTCOME`, `DISTER_ERR_CANCELED`.
   */
  send(request: RelayedRequest): Promise<AdapterReply>;
}
