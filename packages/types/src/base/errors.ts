/**
 * What a failed call has done:
 * - `none`: it had no effect.
 * - `unknown`: it may have taken effect.
 * - `decided`: the cluster evaluated the call against its state, and the error is the result.
 */
export type ErrorEffect = "none" | "unknown" | "decided";

/** An entry of the error catalog. `message` has `{name}` placeholders for `details`. */
export interface ErrorKind {
  readonly message: string;
  /** HTTP status of a reply with this error. */
  readonly status: number;
  readonly effect: ErrorEffect;
  /** True if the same request can succeed later. */
  readonly retryable: boolean;
  /** True if the error ends within moments, once another leader or server takes over. Nodes retry such calls themselves. */
  readonly failover: boolean;
}

const kind =
  (effect: ErrorEffect, retry: "never" | "later" | "failover") =>
  (status: number, message: string): ErrorKind =>
    Object.freeze({ message, status, effect, retryable: retry !== "never", failover: retry === "failover" });

const rejected = kind("none", "never");
const unavailable = kind("none", "later");
const misdirected = kind("none", "failover");
const decided = kind("decided", "never");
const interrupted = kind("unknown", "failover");
const fault = kind("unknown", "never");

/** The only definition of each error code. docs/reference/errors.md explains them. */
export const ERRORS = Object.freeze({
  // Table: Requests
  DISTER_ERR_INVALID: rejected(400, "invalid {field}: got {got}, expected {allowed}"),
  DISTER_ERR_CONFIG: rejected(500, "invalid {key}: got {got}, expected {allowed}"),
  DISTER_ERR_BODY: rejected(400, "invalid request body: {reason}"),
  DISTER_ERR_TOO_LARGE: rejected(413, "{field} too large: {bytes} bytes, expected at most {allowed}"),
  DISTER_ERR_ROUTE: rejected(404, "unknown endpoint: {method} {path}"),
  DISTER_ERR_METHOD: rejected(405, "invalid method: got {method}, expected {allowed} for {path}"),
  DISTER_ERR_MEDIA_TYPE: rejected(415, "invalid content-type: got {got}, expected {allowed}"),
  DISTER_ERR_FORBIDDEN: rejected(403, "refused: {reason}"),
  DISTER_ERR_TOKEN: rejected(
    401,
    "invalid token: got {got}, expected a valid token in the header Authorization: Bearer",
  ),
  DISTER_ERR_DENIED: rejected(403, "permission denied: {caller} lacks {need}"),
  DISTER_ERR_QUOTA: rejected(
    429,
    "quota of '{owner}' exceeded: got {used} + {amount} {what}, expected at most {limit}",
  ),
  DISTER_ERR_RULES_CHANGED: unavailable(503, "access rules changed during the request"),

  // Table: Data
  DISTER_ERR_KEY_NOT_FOUND: decided(404, "no key named '{key}'"),
  DISTER_ERR_TOO_MANY_KEYS: rejected(400, "too large data size, need a key, a prefix or a page to search"),
  DISTER_ERR_CONFLICT: decided(409, "condition not met: {reason}"),
  DISTER_ERR_IDEMPOTENCY_KEY_REUSED: decided(
    422,
    "the idempotency key {requestId} was already used for another operation or other arguments; nothing was written",
  ),
  DISTER_ERR_ERASED: decided(
    410,
    "the write was applied, but a purge has erased the values that it returned; do not repeat the write",
  ),
  DISTER_ERR_LEASE_NOT_FOUND: decided(404, "no lease {id}: it has ended, or never existed"),
  DISTER_ERR_ROLLOUT: decided(409, "the rollout for {service} ended with the status {status}: {reason}"),
  DISTER_ERR_LOCK_HELD: decided(409, "lock '{name}' is held by another lease"),
  DISTER_ERR_LOCK_NESTED: rejected(
    409,
    "lock '{name}' is already held by the function that requests it; locks are not reentrant, so remove the inner call",
  ),
  DISTER_ERR_SERVICE_NOT_FOUND: decided(404, "no service named '{name}'"),
  DISTER_ERR_INSTANCE_NOT_FOUND: decided(404, "service '{name}' has no instance '{id}'"),
  DISTER_ERR_MACHINE_NOT_FOUND: decided(404, "the cluster has no record of a machine '{name}': see dister node ls"),
  DISTER_ERR_NO_HEALTHY_INSTANCE: decided(503, "service '{name}' has no eligible instance: {reason}"),

  // Table: Deploys
  DISTER_ERR_COMMIT_UNRESOLVED: rejected(400, "the release does not name exactly one commit"),
  DISTER_ERR_FILE_DIFFERS: rejected(409, "the commit has another dister.yaml; pull, or add --file"),
  DISTER_ERR_INSTANCE_ABSENT: rejected(409, "an instance is absent or not in use; bring it back, or add --force"),
  DISTER_ERR_STILL_RUNNING: rejected(409, "what would be removed still runs; stop it first"),
  DISTER_ERR_DRIFTED: rejected(409, "a machine has drifted; run dister reconcile"),
  DISTER_ERR_RELEASE_COMMAND_UNKNOWN: rejected(409, "the outcome of the release command is unknown; rerun or skip it"),
  DISTER_ERR_NO_KEYPAIR: rejected(409, "the service has no key pair; run dister keypair create"),
  DISTER_ERR_NO_ROLLBACK_TARGET: rejected(409, "there is no such version to return to; name another"),
  DISTER_ERR_NOTHING_TO_DO: rejected(409, "there is nothing to abort, accept, dismiss, reconcile, or restart"),

  // Table: Leaders and outcomes
  DISTER_ERR_NO_LEADER: misdirected(503, "leader not found, please try again after leader election done"),
  DISTER_ERR_NO_SERVER: misdirected(503, "this client node has no available server: {reason}"),
  DISTER_ERR_NOT_LEADER: misdirected(503, "this node is not the leader; the leader is {leader}"),
  DISTER_ERR_NOT_FORMED: misdirected(503, "this node is not part of a cluster: {reason}"),
  DISTER_ERR_UNKNOWN_OUTCOME: interrupted(
    504,
    "request {requestId} may or may not have been applied; it is safe to repeat it with the same request id",
  ),
  DISTER_ERR_BEHIND: misdirected(503, "this node is behind the cluster: {reason}. Try again, or use another node"),
  DISTER_ERR_STALE: unavailable(
    503,
    "the data of this node is {ageMs} ms old, but the request allows at most {allowed} ms. Use another node, or raise maxStaleMs",
  ),
  DISTER_ERR_TIMEOUT: interrupted(504, "{what} took longer than {timeoutMs} ms"),
  DISTER_ERR_BUSY: unavailable(503, "{what} is at its limit of {limit}"),
  DISTER_ERR_ACCOUNT: unavailable(429, "limit of {resource} reached on this node: {caller} uses {used} of {allowed}"),
  DISTER_ERR_TRANSFERRING: misdirected(
    503,
    "the leadership is being transferred to another member; try again in a moment",
  ),
  DISTER_ERR_CANCELED: fault(499, "the caller has canceled the request"),
  DISTER_ERR_CLOSED: fault(499, "the client is closed"),
  DISTER_ERR_STOPPED: unavailable(503, "{what} has stopped"),

  // Table: Members
  DISTER_ERR_MEMBERSHIP_PENDING: unavailable(
    503,
    "another membership change is in progress; try again when it has finished",
  ),
  DISTER_ERR_MEMBERSHIP: rejected(409, "membership change rejected: {reason}"),
  DISTER_ERR_STATE_VERSION: rejected(409, "the cluster's state version is {required}: {reason}"),
  DISTER_ERR_BOOTSTRAP: rejected(409, "bootstrap proposal rejected: {reason}"),
  DISTER_ERR_IDENTITY: rejected(500, "unusable data directory: {reason}"),
  DISTER_ERR_OUTDATED: rejected(500, "the data directory is an old copy: {reason}"),
  DISTER_ERR_DIVERGED: fault(500, "the state at index {index} differs from that of a majority of the members"),

  // Table: Peers
  DISTER_ERR_PEER_UNREACHABLE: interrupted(503, "peer {peer} is not reachable: {reason}"),
  DISTER_ERR_PEER_METHOD: rejected(501, "peer {peer} does not support the method {method}"),
  DISTER_ERR_PEER_FORBIDDEN: rejected(403, "a {caller} is not allowed to call {method}; only a {allowed} is"),
  DISTER_ERR_HANDSHAKE: rejected(403, "handshake with {peer} rejected: {reason}"),
  DISTER_ERR_FRAME: fault(400, "bad frame: {reason}"),
  DISTER_ERR_MESSAGE: fault(400, "bad message: {reason}"),

  // Table: Disk and data
  DISTER_ERR_LOG_GAP: fault(500, "log entries must follow index {lastIndex}, got {index}"),
  DISTER_ERR_LOG_COMPACTED: fault(500, "log entry {index} is compacted, the first entry is {firstIndex}"),
  DISTER_ERR_LOG_CORRUPT: fault(500, "the log is damaged: {file} at byte {offset}: {reason}"),
  DISTER_ERR_LOCKED: rejected(500, "{path} is in use by process {pid}"),
  DISTER_ERR_DISK_FULL: kind("unknown", "later")(507, "no space left for {path}; free some space on that disk"),
  DISTER_ERR_STATE_FULL: unavailable(
    507,
    "the state is full: it uses {bytes} bytes, and State.bytesMax allows {allowed}. Raise it on all servers, or delete keys",
  ),
  DISTER_ERR_DISK: fault(500, "{operation} of {path} failed: {reason}"),
  DISTER_ERR_DAMAGED: fault(500, "{path} is damaged: {reason}"),
  DISTER_ERR_NEWER: rejected(
    500,
    "{what} needs a newer release of dister: it has version {got}, and this release supports up to version {supported}",
  ),
  DISTER_ERR_STORE: fault(500, "unusable database: {reason}"),
  DISTER_ERR_SNAPSHOT: fault(500, "snapshot rejected: {reason}"),
  DISTER_ERR_COMMAND: fault(500, "invalid command in a log entry: {reason}"),
  DISTER_ERR_ENTRY: fault(
    500,
    "log entry {index} is committed but no member can apply it: {reason}; `dister recover` continues with all entries before it",
  ),
  DISTER_ERR_INTERNAL: fault(500, "internal error"),
} as const satisfies Record<string, ErrorKind>);

/**
 * The kind of a failure, such as `DISTER_ERR_TIMEOUT`. A code never changes its meaning.
 * @see docs/reference/errors.md
 */
export type ErrorCode = keyof typeof ERRORS;

/** Values for the placeholders of a message; clients receive them, so they never include secrets. */
export type ErrorDetails = Readonly<Record<string, string | number | boolean | null>>;

/**
 * What `details.condition` of a `DISTER_ERR_CONFLICT` can be: the condition that was not met. The list can grow.
 * The comments below are the text of docs/reference/errors.md.
 */
export const CONFLICT_CONDITIONS = [
  /** The lock `details.lock` is not held with this token. Stop the work that the lock protects. It is checked before the conditions on keys. */
  "fence",
  /** The key `details.key` has changed. Read it, and try again. `kv import` names no key. */
  "ifModifyIndex",
  /** The key `details.key` exists. */
  "ifAbsent",
  /** Another registration has taken the instance. */
  "ifLease",
  /** An instance or a role has been changed, created, or removed since the copy with this `revision` was read. */
  "revision",
  /** A Consul session holds the key, so it cannot get another lease. */
  "unlocked",
  /** The counter `details.key` holds no integer, or the sum is too large. */
  "integerValue",
  /** The cluster already has its first token. */
  "noTokens",
  /** A token would have the role `details.role`, which would not exist. */
  "roleExists",
  /** No token would keep the right `admin` without an expiry. */
  "adminRemains",
  /** The change would break a rule for the policies of Consul. */
  "policy",
  /** Another node, machine, token, or instance has the name or the id. */
  "nameFree",
  /** A machine cannot take its new name yet. Only nodes get this error. */
  "renameAllowed",
  /** The drain of a zone would leave a service without an instance in use. */
  "instancesLeft",
  /** The cluster has as many machines as a server accepts, so a new machine cannot join. */
  "belowLimit",
  /** The node or the old cluster still runs. */
  "stopped",
  /** The cluster was not created with `dister init`, and has no CA. */
  "hasCa",
  /** The CA has been replaced in the meantime. */
  "currentCa",
  /** The application has got another version in the meantime. */
  "currentVersion",
  /** The change to accept was rolled back. */
  "notRolledBack",
  /** The version is still baking, so there is nothing to dismiss yet. */
  "notBaking",
  /** The instance cannot return to service, because its machine is drained, or its own process has drained it. */
  "notDrained",
  /** The release command of the application has not ended, or has failed. */
  "releaseCommandDone",
] as const;
export type ConflictCondition = (typeof CONFLICT_CONDITIONS)[number];

function templateOf(code: ErrorCode): string {
  if (Object.hasOwn(ERRORS, code)) return ERRORS[code].message;
  const allowed = "a key of ERRORS, such as DISTER_ERR_TIMEOUT";
  throw new DisterError("DISTER_ERR_INVALID", { field: "code", got: String(code), allowed });
}

function fill(template: string, details: ErrorDetails): string {
  return template.replace(/\{(\w+)\}/g, (whole, name: string) => {
    if (!Object.hasOwn(details, name)) return whole;
    const value = details[name];
    // A duration that was computed from the clock has a long fraction.
    return String(typeof value === "number" && name.endsWith("Ms") ? Math.round(value) : value);
  });
}

/**
 * An operational error: a failure that can occur in a correct system. Callers match `code`, never the message. Broken
 * invariants are different: an assertion stops the node.
 */
export class DisterError extends Error {
  override readonly name = "DisterError";
  /** The kind of the failure. docs/reference/errors.md lists all codes. */
  readonly code: ErrorCode;
  /** The values in the message by name, such as `field`, `got`, and `allowed` for `DISTER_ERR_INVALID`. */
  readonly details: ErrorDetails;

  /** Builds the message from `details` and the template in {@link ERRORS}, unless `options.message` is given. */
  constructor(code: ErrorCode, details: ErrorDetails = {}, options?: { cause?: unknown; message?: string }) {
    super(options?.message ?? fill(templateOf(code), details), options);
    this.code = code;
    this.details = details;
  }

  /**
   * Makes `instanceof` work across copies of this class. A program may load several: the client bundles its own, as ESM and as
   * CommonJS.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: subclasses inherit this method, and must not accept every DisterError.
    return Function.prototype[Symbol.hasInstance].call(this, value) || (this === DisterError && isDisterError(value));
  }

  /**
   * The HTTP status of a reply that carries this error. It is not named `status`, because Express and Fastify would send that to
   * their own callers.
   */
  get httpStatus(): number {
    return ERRORS[this.code].status;
  }

  /** True if the same request can succeed later. */
  get retryable(): boolean {
    return ERRORS[this.code].retryable;
  }

  /**
   * What the failed call has done: the effect listed in the catalog, or `none` if the call was never sent (`details.sent` is
   * false).
   */
  get effect(): ErrorEffect {
    return this.details["sent"] === false ? "none" : ERRORS[this.code].effect;
  }
}

/** Returns a `DISTER_ERR_CONFLICT`. Programs read `condition` and the names in `subject`, and people read `reason`. */
export function conflict(condition: ConflictCondition, reason: string, subject?: ErrorDetails): DisterError {
  return new DisterError("DISTER_ERR_CONFLICT", { condition, ...subject, reason });
}

/**
 * True for a {@link DisterError}, optionally with the given code. Works across copies of this package.
 * @example
 * ```js
 * try {
 *   await client.kv.set("owner", "ann", { ifAbsent: true });
 * } catch (error) {
 *   if (!isDisterError(error, "DISTER_ERR_CONFLICT")) throw error;
 * }
 * ```
 */
export function isDisterError(error: unknown, code?: ErrorCode): error is DisterError {
  if (!(error instanceof Error) || error.name !== "DisterError") return false;
  const found = (error as DisterError).code;
  return Object.hasOwn(ERRORS, found) && (code === undefined || found === code);
}

/**
 * Throws on a broken invariant, a condition that only a bug or a faulty disk can violate. Callers must not catch the error to
 * continue.
 * @param got - a number to append to the message. Unlike a template string, it costs nothing while the condition holds.
 */
export function invariant(condition: boolean, message: string, got?: number): asserts condition {
  if (!condition) throw new Error(`invariant broken: ${message}${got === undefined ? "" : `, got ${got}`}`);
}

/**
 * Throws if data was written in a newer format than this release supports. Every reader of a format calls this first, because
 * such data is intact, and must be neither repaired nor replaced.
 * @throws DisterError `DISTER_ERR_NEWER`.
 */
export function assertNotNewer(what: string, versions: { readonly got: number; readonly supported: number }): void {
  if (versions.got > versions.supported) throw new DisterError("DISTER_ERR_NEWER", { what, ...versions });
}

/**
 * Like {@link assertNotNewer}, but also refuses a lower version, which no release has written.
 * @throws DisterError `DISTER_ERR_NEWER`.
 */
export function assertFormat(what: string, versions: { readonly got: number; readonly supported: number }): void {
  assertNotNewer(what, versions);
  const message = `${what} is unknown: it has version ${versions.got}, and this release reads version ${versions.supported}`;
  if (versions.got < versions.supported) throw new DisterError("DISTER_ERR_NEWER", { what, ...versions }, { message });
}
