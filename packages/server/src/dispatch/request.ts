import {
  type ApiReply,
  type Caller,
  type ClusterId,
  DisterError,
  type LogId,
  type OperationName,
  type Route,
} from "@dister/types";
import type { BodyLimits } from "@dister/types/api";
import type { CallAccount } from "./call-account.ts";

/** What a reply was read from, or written to. */
export interface ReplySource {
  /** Log id of the state that was read, or of the write. */
  readonly logId: LogId | undefined;
  /** The cluster of `logId`. */
  readonly cluster?: ClusterId;
}

/** A reply, in the form that every transport sends. */
export interface Reply<Data = unknown> extends ReplySource {
  /** HTTP status. */
  readonly status: number;
  /** Its data can have parts that are generated while they are encoded, see {@link jsonChunks}. */
  readonly body: ApiReply<Data>;
}

/**
 * A request as a transport passes it to the dispatcher. Nothing in it is validated.
 *
 * Duties of the transport:
 * 1. `signal` aborts when the caller has disconnected or canceled the request.
 * 2. `body` parses nothing that was not parsed before, and enters the size into `account`.
 * 3. The dispatcher calls `send` last, and once more with the error if it has thrown.
 * 4. `send` and `push` resolve only when the memory of a large value is free.
 */
export interface ApiRequest {
  readonly operation: OperationName;
  /** One of the routes of the operation; its name in metrics and the audit trail. */
  readonly route: Route;
  readonly caller: Caller;
  readonly account: CallAccount;
  readonly query: unknown;
  /** Chosen by the caller, who can repeat the request with it. */
  readonly requestId: unknown;
  /** Chosen by the client node that forwards the request, for its own attempts. */
  readonly attemptId?: string | undefined;
  /** What remains of the wait of a request that a client node repeats. */
  readonly waitMsMax?: number | undefined;
  /** Log id after which a stream of events continues. */
  readonly resumeFrom?: LogId | undefined;
  /** Reasons why this transport cannot carry a kind of stream. */
  readonly withoutStreams: { readonly events?: string; readonly bytes?: string };
  /** Can be created at its first use. */
  readonly signal: AbortSignal;
  /** True while earlier replies wait for the caller. */
  readonly isFull?: boolean;
  /** Resolves when `isFull` has been false. */
  whenWritable?(): Promise<void>;
  /** Returns the bytes of the body, the value if it was part of a JSON message, or undefined for none; or a promise of that. */
  body(limits: BodyLimits): unknown;
  /** Keeps the connection open while the request waits for this long. */
  hold?(waitMs: number): void;
  /** Sends a value of a stream, and resolves when the caller can take more. */
  push?(value: unknown, source: ReplySource): Promise<void>;
  /**
   * Sends the reply, or ends a stream with it.
   * @throws DisterError `DISTER_ERR_ACCOUNT`, `DISTER_ERR_TOO_LARGE` if nothing was sent.
   */
  send(reply: Reply): Promise<void> | void;
}

/** The reason of the signal when a caller is gone. It is one object, because thousands of callers can leave at once. */
export const CALLER_GONE = new DisterError("DISTER_ERR_CANCELED");

export function errorBody({ message, code, details }: DisterError, data: unknown = null): ApiReply {
  return { result: 0, message, data, code, ...(Object.keys(details).length > 0 && { details }) };
}
