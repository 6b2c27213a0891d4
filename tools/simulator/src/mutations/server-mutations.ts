import type { Mutation } from "./mutation.ts";

const SERVER = "packages/server/src";

/** Bugs in the gateway and its retries. */
export const GATEWAY_MUTATIONS: readonly Mutation[] = [
  {
    name: "retry-with-new-id",
    bug: "the gateway repeats a write with a new request id",
    file: `${SERVER}/gateway/gateway.ts`,
    find: "else this.#enqueue(write);",
    replace: 'else this.#enqueue({ ...write, requestId: write.requestId.concat("+") });',
    seedsMax: 20,
    detectedBy: ["17-write-outcomes"],
  },
  {
    name: "earlier-attempt-forgotten",
    bug: "the error of the last attempt is reported although an earlier one can take effect",
    file: `${SERVER}/gateway/retry.ts`,
    find: 'attempts.maybeDone ||= effect === "unknown";',
    replace: "",
    seedsMax: 20,
    detectedBy: ["17-write-outcomes"],
  },
  {
    name: "broken-call-counts-as-unsent",
    bug: "a call on a broken connection counts as never sent",
    file: "packages/types/src/base/errors.ts",
    find: 'this.details["sent"] === false',
    replace: 'this.details["sent"] !== undefined',
    seedsMax: 300,
    detectedBy: ["17-write-outcomes"],
  },
  {
    name: "batch-shares-result",
    bug: "all writes of a batch get the result of the last one",
    file: `${SERVER}/gateway/gateway.ts`,
    find: "const result = results[at];",
    replace: "const result = results.at(-1);",
    seedsMax: 100,
    detectedBy: ["17-write-outcomes"],
  },
  {
    name: "read-shares-started-barrier",
    bug: "a read shares a read barrier of the gateway that has started before",
    file: `${SERVER}/gateway/gateway.ts`,
    find: "        this.#nextBarrier = undefined;\n        resolve(this.#barrier(this.#deadline()));",
    replace: "        resolve(this.#barrier(this.#deadline()).finally(() => (this.#nextBarrier = undefined)));",
    seedsMax: 1000,
    detectedBy: ["10-reads-see-every-commit"],
  },
];

/** Bugs in the renewal and expiry of leases. */
export const LEASE_MUTATIONS: readonly Mutation[] = [
  {
    name: "renewal-without-barrier",
    bug: "a leader renews leases without confirming its leadership",
    file: `${SERVER}/peers/peers.ts`,
    find: "if (kind.readBarrier) {",
    replace: "if (false) {",
    seedsMax: 500,
    detectedBy: ["18-lease-expiry"],
  },
  {
    name: "renewal-not-recorded",
    bug: "a renewal does not extend the lease",
    file: `${SERVER}/features/leases/lease-keeper.ts`,
    find: "clock.nowMs() + ttlMs",
    replace: "0",
    seedsMax: 20,
    detectedBy: ["18-lease-expiry"],
  },
  {
    name: "renewal-after-proposed-end",
    bug: "a lease is renewed although its end can still be committed",
    file: `${SERVER}/features/leases/lease-keeper.ts`,
    find: "this.#expiresMs!.set(id, OVER);",
    replace: "",
    seedsMax: 300,
    detectedBy: ["18-lease-expiry"],
  },
  {
    name: "expiry-forwarded",
    bug: "a deposed leader forwards the expiry of leases to the new one",
    file: `${SERVER}/features/leases/lease-keeper.ts`,
    find: "gateway.writeAsLeader(",
    replace: "gateway.write(",
    seedsMax: 500,
    detectedBy: ["18-lease-expiry"],
  },
  {
    name: "inherited-leases-never-expire",
    bug: "a new leader ignores the existing leases",
    file: `${SERVER}/features/leases/lease-keeper.ts`,
    find: "for (const lease of state.leases()) this.#leaseChanged(lease.id, lease);",
    replace: "",
    seedsMax: 20,
    detectedBy: ["18-lease-expiry"],
  },
];

/** Bugs in access control. */
export const TOKEN_MUTATIONS: readonly Mutation[] = [
  {
    name: "revocation-not-checked",
    bug: "the state machine applies a write whose token was revoked after it was allowed",
    file: "packages/store/src/access/commands.ts",
    find: 'if (given.token !== "") {',
    replace: "if (false) {",
    seedsMax: 200,
    detectedBy: ["19-authorized-writes"],
  },
  {
    name: "role-change-keeps-rules-index",
    bug: "a change of a role does not invalidate earlier decisions",
    file: "packages/store/src/access/commands.ts",
    find: 'wasOn && "tokens" in change',
    replace: "wasOn",
    seedsMax: 300,
    detectedBy: ["19-authorized-writes"],
  },
  {
    name: "authorization-not-in-log",
    bug: "the gateway omits the authorization of a write",
    file: `${SERVER}/gateway/gateway.ts`,
    find: "this.#enqueue({ command, requestId, authorization, ",
    replace: "this.#enqueue({ command, requestId, ",
    seedsMax: 100,
    detectedBy: ["19-authorized-writes"],
  },
  {
    name: "rule-prefix-ignored",
    bug: "a rule allows names without its prefix",
    file: `${SERVER}/dispatch/policy.ts`,
    find: "name.startsWith(prefix)",
    replace: "true",
    seedsMax: 20,
    detectedBy: ["19-authorized-writes"],
  },
];
