import type { ErrorCode, ErrorDetails } from "./errors.ts";

/** Metadata that a reply of the HTTP API has in addition to its value. */
export interface ReplyMetadata {
  /** Present if the value comes from the cache of a client node. */
  readonly cached?: true;
  /**
   * Recent changes can be missing: the node has no leader or server, or its state is older than two election timeouts.
   */
  readonly stale?: true;
  /**
   * With `cached` or `stale`: milliseconds since the value was last known to be complete. Absent on a member whose
   * state no leader has confirmed since its start.
   */
  readonly ageMs?: number;
  /** With `cached` or `stale`: the value includes all changes up to this log id. */
  readonly logId?: number;
  /** For keys: the value is bytes in base64. */
  readonly encoding?: "base64";
}

/** Who has acknowledged a change: the members that have applied it, and the client nodes and callers that watch it. */
export interface Propagation {
  readonly acknowledged: number;
  /**
   * The nodes and callers that had not acknowledged the change when the wait ended. A node is listed by its name, and a caller as
   * `name at address`.
   */
  readonly pending: readonly string[];
  /** Number of further pending callers. */
  readonly omitted?: number;
}

/** An error as a node sends it: the fields of RFC 9457 that vary, with the code. */
export interface ApiError {
  readonly code: ErrorCode;
  /** The message, for people. */
  readonly detail: string;
  /** The variable parts of the message. */
  readonly details?: ErrorDetails;
}

/** A successful reply. Over HTTP, `data` is the body, and the other fields are headers. */
export interface ApiSuccess<T = unknown> extends ReplyMetadata {
  readonly data: T;
  readonly code?: undefined;
}

/** A reply, whatever its transport. */
export type ApiReply<T = unknown> = ApiSuccess<T> | ApiError;
