import type { Effect } from "../base/routes.ts";
import type { AccountName, Caller } from "./backend.ts";

/**
 * A node in its role as the agent of its machine, which checks the instances there. If the node is not an agent yet, `id` is the
 * id that it would get.
 */
export interface AgentNode {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  /** Set if the machine record with this node's name belongs to someone else. The text says why this node cannot take it over. */
  readonly conflict?: string | undefined;
}

export interface AdapterRequest {
  readonly method: string;
  /** Path and query as received. */
  readonly url: string;
  /** The headers, by their names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The sender, with the token from the header `Authorization`. */
  readonly caller: Caller;
  /** The client node that relayed the request. Absent if this member received it directly. */
  readonly node?: AgentNode | undefined;
  /**
   * Makes sure that the agent on the caller's machine has a lease and is listed in the catalog, and returns its id. Absent if the
   * caller reached a member from another machine.
   * @throws DisterError `DISTER_ERR_FORBIDDEN`, `DISTER_ERR_CONFLICT`, and the errors of a write.
   */
  readonly joinAgent?: (() => Promise<string>) | undefined;
  /** Aborts when the client has disconnected. */
  readonly signal: AbortSignal;
  /**
   * Charges the request to the account of its caller. Call it before all other methods.
   * @throws DisterError `DISTER_ERR_ACCOUNT`, as do `hold` and `body`.
   */
  admit(caller: AccountName | Promise<AccountName>, effect: Effect): Promise<void> | undefined;
  /** Counts the request towards its caller's limit of waiting requests. Call it before the request waits for a change. */
  hold(): void;
  /**
   * Receives the body; called at most once.
   * @throws DisterError `DISTER_ERR_TOO_LARGE`.
   */
  body(bytesMax: number): Promise<Uint8Array>;
  /**
   * Resolves when the node that serves the request has time and memory for expensive work. Await it before such work, because one
   * change can wake thousands of waiting requests.
   */
  turn(): Promise<void>;
  /** True if the server has this body cached, and needs neither time nor memory to send it. */
  hasSmallBody?(key: BodyKey): boolean;
}

export interface AdapterReply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Bytes, or parts of a text, which are generated while they are sent. */
  readonly body: Uint8Array | Iterable<string>;
  /** Present if other requests can get the same body, which is then encoded only once. */
  readonly bodyKey?: BodyKey | undefined;
  /** Present in the reply of a relay: the log id that the server had applied when it answered. */
  readonly logId?: number | undefined;
}

/** Identifies the body of a reply. Bodies with the same name and the same sources must be equal. */
export interface BodyKey {
  /** What was asked for, with the caller's rights if the body depends on them. */
  readonly name: string;
  /** Everything that the body is made from. Objects must be immutable, and are compared by identity. */
  readonly sources: readonly (object | string | number | undefined)[];
}

/**
 * Implements the HTTP API of another system, such as Consul. It only handles requests: connections, TLS, and their limits are
 * left to the HTTP server that it runs in.
 *
 * Duties:
 * 1. `handle` never rejects.
 * 2. A reply shows the cluster's state at one moment, however late its body is generated.
 * 3. No request waits longer than 11 minutes, or after its signal has aborted.
 */
export interface HttpAdapter {
  handle(request: AdapterRequest): Promise<AdapterReply>;
  /**
   * Converts an error to an HTTP reply in the format of the adapter's API. It is also used for errors of the HTTP server that the
   * adapter runs in.
   */
  errorReply(error: unknown): AdapterReply;
  /** Fails all waiting requests. */
  stop(): void;
}

/** A request that a client node sends to the adapter of a server. */
export interface RelayedRequest extends Pick<AdapterRequest, "method" | "url" | "signal"> {
  readonly secret: string | undefined;
  readonly body: Uint8Array;
  /** Milliseconds for which the server may delay its reply on purpose, as in a long poll. */
  readonly waitMs: number;
  /** Returns the URL for a retry, given the time since the first attempt. Absent if a second execution could have another result. */
  readonly repeatUrl?: ((elapsedMs: number) => string) | undefined;
  /** True if the request writes to the log. Each attempt then gets a request id, with which even such a request can be repeated. */
  readonly isCommand?: boolean | undefined;
  /** What the request may change. After the reply, the client node's local reads of that data include the change. */
  readonly changes: readonly ("keys" | "services")[];
}

/** What an HTTP adapter, such as the Consul API, needs from a client node in order to forward requests to the servers. */
export interface AdapterRelay {
  /**
   * Verifies that the caller may use its channel. The token itself is verified by the server.
   * @returns the caller's account, and the token to send.
   * @throws DisterError `DISTER_ERR_FORBIDDEN`, `DISTER_ERR_TOKEN`.
   */
  identify(caller: Caller): { account: AccountName | Promise<AccountName>; secret: string | undefined };
  /**
   * Sends a request to a server and returns the reply. If that server fails, it tries another.
   * @throws DisterError `DISTER_ERR_NO_SERVER`, `DISTER_ERR_UNKNOWN_OUTCOME`, `DISTER_ERR_CANCELED`.
   */
  send(request: RelayedRequest): Promise<AdapterReply>;
}
