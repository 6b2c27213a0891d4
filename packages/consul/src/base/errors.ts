import { type AdapterReply, DisterError, type ErrorCode, isDisterError } from "@dister/types";

/** An error with the status and the text of Consul, on which its clients depend. */
export class ConsulError extends DisterError {
  readonly consulStatus: number;

  constructor(status: number, message: string) {
    super("DISTER_ERR_INVALID", {}, { message });
    this.consulStatus = status;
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

/** Marks an error that ends by itself, which its status does not show. An agent then repeats a kept request. */
export const RETRYABLE_HEADER = "X-Dister-Retryable";

/** The start of the reply to an agent whose name is taken. After a reboot at another address, that ends with the old lease. */
export const CANNOT_JOIN = "This agent cannot join";

/** Every failure of the cluster is a 500: Patroni repeats a request after that, but demotes its primary after a 503. */
export function errorReply(error: unknown): AdapterReply {
  if (error instanceof ConsulError) return text(error.consulStatus, error.message);
  if (!isDisterError(error)) return text(500, "internal error");
  const { code, httpStatus: status, message, details } = error;
  if (status === 401 || status === 403)
    return text(403, `Permission denied: ${message.replace(/^permission denied: /, "")}`);
  if (status === 405) return text(status, message, { Allow: String(details["allowed"]) });
  // A full state or disk needs an operator, and must not hold up the reports that wait behind a registration.
  const marks = error.retryable && status !== 507 ? { [RETRYABLE_HEADER]: "true" } : {};
  if (status === 400 || status === 404 || status === 413 || status === 429) return text(status, message, marks);
  if (code === "DISTER_ERR_UNKNOWN_OUTCOME")
    return text(500, "No cluster leader: the write may still be applied", marks);
  return text(500, NO_LEADER.has(code) ? "No cluster leader" : message, marks);
}

function text(status: number, message: string, headers = {}): AdapterReply {
  return { status, headers: { "Content-Type": "text/plain; charset=utf-8", ...headers }, body: [message] };
}
