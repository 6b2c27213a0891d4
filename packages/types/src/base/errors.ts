/** An entry of the error catalog. `message` has `{name}` placeholders for `details`. */
export interface ErrorKind {
  readonly message: string;
  /** HTTP status of a reply with this error. */
  readonly status: number;
  /** True if the same request can succeed later. */
  readonly retryable: boolean;
}

const kind = (status: number, message: string, retryable = false): ErrorKind =>
  Object.freeze({ message, status, retryable });

/** The error catalog: the only definition of each code. A test keeps docs/reference/errors.md equal. */
export const ERRORS = Object.freeze({
  DISTER_ERR_INVALID: kind(400, "invalid {field}: got {got}, expected {allowed}"),
  DISTER_ERR_CONFIG: kind(500, "invalid {key}: got {got}, expected {allowed}"),
  DISTER_ERR_BODY: kind(400, "invalid request body: {reason}"),
  DISTER_ERR_TOO_LARGE: kind(413, "{field} too large: {bytes} bytes, expected at most {allowed}"),
  DISTER_ERR_ROUTE: kind(404, "unknown endpoint: {method} {path}"),
  DISTER_ERR_METHOD: kind(405, "invalid method: got {method}, expected {allowed} for {path}"),
  DISTER_ERR_MEDIA_TYPE: kind(415, "invalid content-type: got {got}, expected {allowed}"),
  DISTER_ERR_FORBIDDEN: kind(403, "refused: {reason}"),
  DISTER_ERR_TOKEN: kind(401, "invalid token: got {got}, expected a valid token in the header Authorization: Bearer"),
  DISTER_ERR_DENIED: kind(403, "permission denied: {caller} lacks {need}"),
  DISTER_ERR_RULES_CHANGED: kind(503, "access rules changed during the request", true),

  DISTER_ERR_KEY_NOT_FOUND: kind(404, "data not found"),
  DISTER_ERR_TOO_MANY_KEYS: kind(400, "too large data size, need a key, a prefix or a page to search"),
  DISTER_ERR_CONFLICT: kind(409, "condition not met: {reason}"),
  DISTER_ERR_LEASE_NOT_FOUND: kind(404, "no lease {id}: it has ended, or never existed"),
  DISTER_ERR_LOCK_HELD: kind(409, "lock '{name}' is held by another lease"),
  DISTER_ERR_SERVICE_NOT_FOUND: kind(404, "no service named '{name}'"),
  DISTER_ERR_INSTANCE_NOT_FOUND: kind(404, "service '{name}' has no instance '{id}'"),
  DISTER_ERR_NO_HEALTHY_NODE: kind(503, "no nodes of this service are alive", true),

  DISTER_ERR_NO_LEADER: kind(503, "leader not found, please try again after leader election done", true),
  DISTER_ERR_NO_SERVER: kind(503, "this client node has no available server: {reason}", true),
  DISTER_ERR_NOT_LEADER: kind(503, "this node is not the leader, {leader} is", true),
  DISTER_ERR_NOT_FORMED: kind(503, "this node is not part of a cluster: {reason}", true),
  DISTER_ERR_UNKNOWN_OUTCOME: kind(
    504,
    "the outcome of request {requestId} is unknown; repeating it with the same id is safe",
    true,
  ),
  DISTER_ERR_STALE: kind(503, "the state of this node is {ageMs} ms old, expected at most {allowed}", true),
  DISTER_ERR_TIMEOUT: kind(504, "{what} took longer than {timeoutMs} ms", true),
  DISTER_ERR_BUSY: kind(503, "{what} is at its limit of {limit}", true),
  DISTER_ERR_TRANSFERRING: kind(503, "leadership transfer in progress", true),
  DISTER_ERR_STOPPED: kind(503, "{what} has stopped", true),

  DISTER_ERR_MEMBERSHIP_PENDING: kind(503, "another membership change is in progress", true),
  DISTER_ERR_MEMBERSHIP: kind(409, "membership change rejected: {reason}"),
  DISTER_ERR_STATE_VERSION: kind(409, "the cluster's state version is {required}: {reason}"),
  DISTER_ERR_FOUNDING: kind(409, "founding proposal rejected: {reason}"),
  DISTER_ERR_IDENTITY: kind(500, "unusable data directory: {reason}"),
  DISTER_ERR_OUTDATED: kind(500, "the data directory is an old copy: {reason}"),
  DISTER_ERR_DIVERGED: kind(500, "the state at index {index} differs from that of a majority of the members"),

  DISTER_ERR_PEER_UNREACHABLE: kind(503, "peer {peer} is not reachable: {reason}", true),
  DISTER_ERR_PEER_METHOD: kind(501, "peer {peer} does not support the method {method}"),
  DISTER_ERR_PEER_FORBIDDEN: kind(403, "call {method} rejected: got a {caller}, expected a {allowed}"),
  DISTER_ERR_HANDSHAKE: kind(403, "handshake with {peer} rejected: {reason}"),
  DISTER_ERR_FRAME: kind(400, "bad frame: {reason}"),
  DISTER_ERR_MESSAGE: kind(400, "bad message: {reason}"),

  DISTER_ERR_LOG_GAP: kind(500, "log entries must follow index {lastIndex}, got {index}"),
  DISTER_ERR_LOG_COMPACTED: kind(500, "log entry {index} is compacted, the first entry is {firstIndex}"),
  DISTER_ERR_LOG_CORRUPT: kind(500, "the log is damaged: {file} at byte {offset}: {reason}"),
  DISTER_ERR_LOCKED: kind(500, "{path} is in use by process {pid}"),
  DISTER_ERR_DISK_FULL: kind(507, "no space left for {path}", true),
  DISTER_ERR_STATE_FULL: kind(
    507,
    "the state is full: {bytes} bytes, expected at most {allowed} (State.bytesMax); delete keys first",
    true,
  ),
  DISTER_ERR_DISK: kind(500, "{operation} of {path} failed: {reason}"),
  DISTER_ERR_STORE: kind(500, "unusable database: {reason}"),
  DISTER_ERR_SNAPSHOT: kind(500, "snapshot rejected: {reason}"),
  DISTER_ERR_COMMAND: kind(500, "invalid command in a log entry: {reason}"),
  DISTER_ERR_ENTRY: kind(
    500,
    "log entry {index} is committed but no member can apply it: {reason}; `dister recover` continues with all entries before it",
  ),
  DISTER_ERR_INTERNAL: kind(500, "internal error"),
} as const satisfies Record<string, ErrorKind>);

/** All codes of a {@link DisterError}. */
export type ErrorCode = keyof typeof ERRORS;

/** Values for the placeholders of a message; clients receive them, so they never include secrets. */
export type ErrorDetails = Readonly<Record<string, string | number | boolean | null>>;

function fill(template: string, details: ErrorDetails): string {
  return template.replace(/\{(\w+)\}/g, (whole, name: string) =>
    Object.hasOwn(details, name) ? String(details[name]) : whole,
  );
}

/**
 * An operational error: a failure that can occur in a correct system. Callers match `code`, never the message. Broken
 * invariants are different: an assertion stops the node.
 */
export class DisterError extends Error {
  override readonly name = "DisterError";
  readonly code: ErrorCode;
  readonly details: ErrorDetails;

  constructor(code: ErrorCode, details: ErrorDetails = {}, options?: { cause?: unknown; message?: string }) {
    super(options?.message ?? fill(ERRORS[code].message, details), options);
    this.code = code;
    this.details = details;
  }

  /** HTTP status of a reply that carries this error. */
  get status(): number {
    return ERRORS[this.code].status;
  }

  /** True if the same request can succeed later. */
  get retryable(): boolean {
    return ERRORS[this.code].retryable;
  }
}

/** True for a {@link DisterError}, optionally with the given code. Works across copies of this package. */
export function isDisterError(error: unknown, code?: ErrorCode): error is DisterError {
  if (!(error instanceof Error) || error.name !== "DisterError") return false;
  const found = (error as DisterError).code;
  return Object.hasOwn(ERRORS, found) && (code === undefined || found === code);
}

/**
 * Throws on a broken invariant, a condition that only a bug or a faulty disk can violate. Callers must not catch the
 * error to continue.
 * @param got - added to the message. Unlike a template, it costs nothing while the condition holds.
 */
export function invariant(condition: boolean, message: string, got?: number): asserts condition {
  if (!condition) throw new Error(`invariant broken: ${message}${got === undefined ? "" : `, got ${got}`}`);
}
