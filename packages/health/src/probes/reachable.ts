/** Start of the output of failed checks that got a response: a status, a reply, or a protocol error. */
const REPLIES = [
  "status ",
  "grpc status ",
  "NOT_SERVING",
  "SERVICE_UNKNOWN",
  "SQLSTATE ",
  "ER_",
  "error ",
  "invalid reply",
  "login refused",
  "closed ",
  "more than ",
  "not a valid HTTP",
];

/** Errors of connections that the target refused or closed, or that failed in TLS. */
const ERRORS = /\b(?:ECONNREFUSED|ECONNRESET|EPIPE|EPROTO|ERR_SSL_|ERR_TLS_)|CERT|SIGNATURE/;

/**
 * True if the output of a failed check proves that the target is reachable, so that the cause is the target and not the
 * network or the checking node. False for timeouts, for unknown names and unreachable networks, for checks that this
 * machine failed to run, and for scripts, which can fail for any of these reasons.
 */
export function isReachable(output: string): boolean {
  return REPLIES.some((reply) => output.startsWith(reply)) || ERRORS.test(output);
}
