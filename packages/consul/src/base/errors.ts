import { DisterError, type ErrorCode, isDisterError } from "@dister/types";
import type { AdapterReply } from "@dister/types/internal";

/** An error with the HTTP status and the text that Consul would return. Consul's clients depend on both. */
export class ConsulError extends DisterError {
  readonly consulStatus: number;
  readonly headers: Readonly<Record<string, string>>;

  constructor(status: number, message: string, headers: Readonly<Record<string, string>> = {}) {
    super("DISTER_ERR_INVALID", {}, { message });
    this.consulStatus = status;
    this.headers = headers;
  }
}

export function unsupported(what: string, instead?: string): ConsulError {
  return new ConsulError(400, `${what} is not supported by dister${instead === undefined ? "" : `: ${instead}`}`);
}

const NO_LEADER: ReadonlySet<ErrorCode> = new Set([
  "DISTER_ERR_NO_LEADER",
  "DISTER_ERR_NOT_LEADER",
  "DISTER_ERR_NOT_FORMED",
  "DISTER_ERR_TIMEOUT",
  "DISTER_ERR_PEER_UNREACHABLE",
]);

const DEFAULT_TOKEN_ADVICE =
  "For local callers, you can instead give the node a default token: consul acl set-agent-token default";

/**
 * A response header that marks an error as temporary, which the HTTP status alone does not show. When a client node delivers a
 * write that it has queued during an outage, this header tells it to try again.
 */
export const RETRYABLE_HEADER = "X-Dister-Retryable";

/**
 * A response header that marks the error which an agent (a node that registers its machine in the cluster) gets if another agent has
 * its name. A machine that reboots with a new address gets this error too, until the lease that its agent held before the reboot has
 * expired. So queued writes are tried again, but new writes fail.
 */
export const NAME_TAKEN_HEADER = "X-Dister-Name-Taken";

export function nameTaken(conflict: string): ConsulError {
  return new ConsulError(500, `This agent cannot join: ${conflict}`, { [NAME_TAKEN_HEADER]: "true" });
}

/**
 * Converts an error into a reply as Consul would send it. Every failure of the cluster becomes a 500, because Patroni repeats a
 * request after a 500, but demotes its primary after a 503.
 */
export function errorReply(error: unknown): AdapterReply {
  if (error instanceof ConsulError) return text(error.consulStatus, error.message, error.headers);
  if (!isDisterError(error)) return text(500, "internal error");
  const { code, httpStatus: status, message, details } = error;
  if (code === "DISTER_ERR_DENIED" && "need" in details)
    return text(403, `Permission denied: ${details["caller"]} lacks ${details["need"]}`);
  if (code === "DISTER_ERR_TOKEN" && details["got"] === "none")
    return text(403, `Permission denied: ${message}. ${DEFAULT_TOKEN_ADVICE}`);
  if (status === 401 || status === 403) return text(403, `Permission denied: ${message}`);
  if (status === 405) return text(status, message, { Allow: String(details["allowed"]) });
  // A full state or disk (507) is not marked as retryable. It needs an operator, and retrying would block the reports that are
  // queued behind a registration.
  const marks = error.retryable && status !== 507 ? { [RETRYABLE_HEADER]: "true" } : {};
  if (status === 400 || status === 404 || status === 413 || status === 429) return text(status, message, marks);
  if (code === "DISTER_ERR_UNKNOWN_OUTCOME")
    return text(500, "No cluster leader: the write may still be applied", marks);
  return text(500, NO_LEADER.has(code) ? "No cluster leader" : message, marks);
}

function text(status: number, message: string, headers = {}): AdapterReply {
  return { status, headers: { "Content-Type": "text/plain; charset=utf-8", ...headers }, body: [message] };
}
