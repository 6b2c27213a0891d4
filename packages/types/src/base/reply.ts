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
  readonly logid?: number;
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

/** Every reply of the HTTP API. */
export interface ApiReply<T = unknown> extends ReplyMetadata {
  /** 1: success; 0: failure, with the reason in `message`. */
  readonly result: 0 | 1;
  readonly message: string;
  readonly data: T;
  /** Only if `result` is 0: a code of the error catalog. */
  readonly code?: ErrorCode;
  /** With `code`: the variable parts of the message. */
  readonly details?: ErrorDetails;
}
