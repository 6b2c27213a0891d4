import { describe, expect, it } from "vitest";
import { isReachable } from "./reachable.ts";

describe("isReachable", () => {
  it.each([
    ...["connect ECONNREFUSED", "read ECONNRESET", "ECONNREFUSED", "status 503", "status 200, closed during the body"],
    ...["not a valid HTTP response", "CERT_HAS_EXPIRED", "DEPTH_ZERO_SELF_SIGNED_CERT", "ERR_TLS_CERT_ALTNAME_INVALID"],
    ...["UNABLE_TO_VERIFY_LEAF_SIGNATURE", "closed without a reply", "more than 524288 bytes"],
    ...["ER_ACCESS_DENIED_ERROR", "SQLSTATE 28P01", "login refused or invalid reply", "error WRONGPASS", "error reply"],
    ...["grpc status 14", "NOT_SERVING", "invalid reply"],
  ])("is true for the output: %s", (output) => expect(isReachable(output)).toBe(true));

  it.each([
    ...["timed out after 2000 ms", "connect ETIMEDOUT", "connect EHOSTUNREACH", "connect ENETUNREACH", "aborted"],
    ...["getaddrinfo ENOTFOUND", "getaddrinfo EAI_AGAIN", "connect EADDRNOTAVAIL", "connect EMFILE", "failed", ""],
    ...["address refused", "the driver is not installed on the checking node: npm install pg"],
    ...["custom checks are off on the checking node", "did not print 1, ended with exit code 1"],
    ...["no report within 15000 ms", "no report yet"],
    ...["the previous check is still running", "the check failed to run"],
  ])("is false for the output: %s", (output) => expect(isReachable(output)).toBe(false));
});
