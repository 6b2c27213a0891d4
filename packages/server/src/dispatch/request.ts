import { type ClusterId, DisterError, type LogId } from "@dister/types";
import type { ApiError, ApiReply, BodyKey, Caller, OperationName, Route } from "@dister/types/internal";
import type { BodyLimits } from "@dister/types/internal/api";
import type { CallAccount } from "./call-account.ts";

/** Identifies the state that a reply was read from, or the write that it confirms. */
export interface ReplySource {
  /** Log id of the state that was read, or of the write. */
  readonly logId: LogId | undefined;
  /** The id of the cluster to which `logId` belongs. */
  readonly cluster?: ClusterId;
}

/** A reply, in the form that every transport sends. */
export interface Reply<Data = unknown> extends ReplySource {
  /** HTTP status. */
  readonly status: number;
  /** The body of the reply. Its data can contain parts that are generated while they are encoded; see {@link jsonChunks}. */
  readonly body: ApiReply<Data>;
}

export interface ErrorReply extends Reply {
  readonly body: ApiError;
}

/**
 * A request as a transport passes it to the dispatcher. Nothing in it is validated.
 *
 * Duties of the transport:
 * 1. `signal` aborts when the caller has disconnected or canceled the request.
 * 2. `body` does no parsing of its own, and records the size of the body in `account`.
 * 3. The dispatcher calls `send` last. If `send` throws, the dispatcher calls it once more with that error.
 * 4. `send` and `push` resolve only when the memory of a large value is free.
 */
export interface ApiRequest {
  readonly operation: OperationName;
  /** The route by which the operation was called. Metrics and the audit trail use it as the name of the request. */
  readonly route: Route;
  readonly caller: Caller;
  readonly account: CallAccount;
  /** The parameters of the path and of the query. They are read only after the body has arrived. */
  readonly query: unknown;
  /** The `Idempotency-Key` that the caller has chosen, with which it can retry the request safely. */
  readonly requestId: unknown;
  /** In place of `requestId`: an id that the library has numbered. */
  readonly numberedId?: unknown;
  /** The request id that a forwarding client node has chosen, so that its own retries are safe. */
  readonly attemptId?: string | undefined;
  /** The fingerprint of the request as a client node has received it, if that node has changed the body. */
  readonly fingerprint?: number | undefined;
  /** Upper limit for the wait, in milliseconds. A client node that retries a long poll passes the time that remains. */
  readonly waitMsMax?: number | undefined;
  /** Log id after which a stream of events continues. */
  readonly resumeFrom?: LogId | undefined;
  /** For each kind of stream that this transport cannot carry, the error message. */
  readonly withoutStreams: { readonly events?: string; readonly bytes?: string };
  /** Aborts when the caller is gone. A transport can create the signal lazily, at its first use. */
  readonly signal: AbortSignal;
  /** True while the caller has not yet read earlier replies, so that the output buffer is full. */
  readonly isFull?: boolean;
  /** Resolves once `isFull` has become false. It may be true again by the time the caller continues. */
  whenWritable?(): Promise<void>;
  /**
   * Returns the body, or a promise of it: bytes, a parsed value if it was part of a JSON message, or undefined if there is none.
   */
  body(limits: BodyLimits): unknown;
  /**
   * Names the body of a successful reply. Returns true if the transport still has that body from an earlier request, and will
   * ignore the data that `send` gets.
   */
  reuseBody?(key: BodyKey): boolean;
  /** Keeps the connection open while the request waits for this long. */
  hold?(waitMs: number): void;
  /** Sends a value of a stream, and resolves when the caller can take more. */
  push?(value: unknown, source: ReplySource): Promise<void>;
  /**
   * Sends the reply, or ends a stream with it.
   * @throws DisterError `DISTER_ERR_ACCOUNT`, `DISTER_ERR_TOO_LARGE` if nothing was sent.
   */
  send(reply: Reply): Promise<void> | void;
  /** Set if the transport has sent another status than that of the reply. */
  readonly sentStatus?: number | undefined;
}

/** The abort reason when a caller is gone. All signals share this one object, because thousands of callers can leave at once. */
export const CALLER_GONE = new DisterError("DISTER_ERR_CANCELED");

/** The abort reason when a client node no longer waits for this server. It may have repeated the request at another one. */
export const CALLER_MOVED = new DisterError("DISTER_ERR_CANCELED");

export function errorBody({ message, code, details }: DisterError): ApiError {
  return { code, detail: message, ...(Object.keys(details).length > 0 && { details }) };
}
