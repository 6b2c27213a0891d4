import type { Effect } from "../base/routes.ts";
import type { AccountName, Caller } from "./backend.ts";

export interface AdapterRequest {
  readonly method: string;
  /** Path and query as received. */
  readonly url: string;
  /** By names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** With the token of the header `Authorization`. */
  readonly caller: Caller;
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
