import { DisterError } from "@dister/types";
import { expect, it } from "vitest";
import { describeError } from "./failure.ts";

it.each([
  [false, /connect to local dister api failed.*On a server.*dister init.*dister join.*For development.*dister up/s],
  [true, /^(?!.*dister up).*ended before the reply was complete/s],
])("an unreachable node with sent = %s is described as %s", (sent, text) => {
  const peer = "http://127.0.0.1:4168";
  const error = new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason: "ECONNRESET", sent });
  expect(describeError(error, { urls: [peer], change: false }).text).toMatch(text);
});

const REMOTE = "https://10.0.0.1:4168";
const textOf = (error: DisterError): string => describeError(error, { urls: [REMOTE], change: false }).text;

it.each([
  new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: REMOTE, reason: "SELF_SIGNED_CERT_IN_CHAIN", sent: false }),
  new DisterError("DISTER_ERR_PEER_UNREACHABLE", {
    peer: REMOTE,
    reason: "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
    sent: false,
  }),
  new DisterError("DISTER_ERR_FORBIDDEN", { reason: "requests from other machines need https", needsTls: true }),
])("a command without the CA file is told where to get it after: $message", (error) => {
  expect(textOf(error)).toMatch(/\nSet DISTER_CA_FILE .* \/var\/lib\/dister\/certificates\/ca\.pem\.$/);
});

it.each([
  new DisterError("DISTER_ERR_TOKEN", { got: "none", isAnonymous: true }),
  new DisterError("DISTER_ERR_TOKEN", { got: "none from another machine", isAnonymous: true }),
  new DisterError("DISTER_ERR_DENIED", { caller: "the role anonymous", need: "the right observe", isAnonymous: true }),
])("a command without a token is told to use sudo, and nothing of a header, after: $message", (error) => {
  expect(textOf(error)).toMatch(/\nOn a server, repeat the command with sudo. Elsewhere, set DISTER_TOKEN_FILE/);
  expect(textOf(error)).not.toContain("header");
});

it("a command with a wrong token is told only where its token comes from", () => {
  expect(textOf(new DisterError("DISTER_ERR_TOKEN", { got: "an expired token" }))).toMatch(
    /\nThe token comes from DISTER_TOKEN_FILE or DISTER_TOKEN\. Without them, it is the default token of the node\.$/,
  );
});

it.each([
  [new DisterError("DISTER_ERR_NO_LEADER"), true],
  [new DisterError("DISTER_ERR_TIMEOUT", { what: "a write", timeoutMs: 1 }), false],
])("a write of unknown outcome says that the cluster has no leader only if a node has said so (%#)", (cause, says) => {
  const error = new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId: "mine" }, { cause });
  const { text } = describeError(error, { urls: [], change: true });
  expect([text.includes("The cluster has no leader"), text.includes("--request-id")]).toEqual([says, true]);
});
