// The warnings that come before a growing cluster meets a limit. Those of owners and of client nodes are in `cluster-problems.ts` and
// `client-limit.ts`.

import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { bytesText, countText, numberText } from "@dister/model/text";
import { REUSABLE_BYTES_MAX } from "@dister/store/internal";
import { LIMITS } from "@dister/types";
import {
  type AccountUse,
  type Finding,
  type NodeResource,
  QUOTA_WARNING_PART,
  RESOURCES,
  type StateSizes,
} from "@dister/types/internal";
import { ALL_CALLERS } from "../../dispatch/accounts.ts";

const OWNERS_ADVICE = "Run `dister owner ls` to see who uses them, and delete some.";

/** What each account holds, in the words of its callers. Idle connections fill theirs by design, and give way to new ones. */
const ACCOUNT_TEXTS: Partial<Record<NodeResource, string>> = {
  lastingConnections: "the connections for WebSockets and blocking queries",
  waitBytes: "the memory for watches and blocking queries",
  callBytes: "the memory for running requests",
  renewalBytes: "the memory for renewals of leases and reports of checks",
  replyBytes: "the memory for unsent replies",
  queueBytes: "the memory for changes that wait for slow watchers",
};

/** Finds the limits of the replicated state that are nearly reached. */
export function* limitProblems(
  { total, tokens, machines, recentRemovalCount, claimCounts, services }: StateSizes,
  stateBytesMax: number,
): Generator<Finding> {
  // A state beyond its limit has the problem `stateFull`.
  if (isNear(total.bytes, stateBytesMax) && total.bytes <= stateBytesMax) {
    yield limit(
      `The state uses ${bytesText(total.bytes)}, and State.bytesMax allows ${bytesText(stateBytesMax)}`,
      "At that limit, keys can only be deleted. Delete some, or raise State.bytesMax on all servers.",
    );
  }
  // Without tokens, the totals are the quota of the only owner.
  for (const resource of tokens.count === 0 ? [] : (["leases", "claims", "requestBytes"] as const)) {
    const { what, total: max } = RESOURCES[resource];
    if (!isNear(total[resource], max)) continue;
    const title = `All owners together have ${numberText(total[resource])} ${what}, and the cluster holds ${numberText(max)}`;
    yield limit(title, `At that limit, further ones are refused. ${OWNERS_ADVICE}`);
  }
  if (isNear(tokens.bytes, REUSABLE_BYTES_MAX)) {
    yield limit(
      `The cluster has ${countText(tokens.count, "token")}, and room for ${roomText(tokens, REUSABLE_BYTES_MAX)}`,
      "At that limit, no machine can join with a reusable invitation. A machine keeps its token until it is removed. Run `dister node ls`, and remove those that are gone with `dister node rm`.",
    );
  }
  if (isNear(machines.bytes, LIMITS.serviceBytesMax)) {
    yield limit(
      `The cluster has records of ${countText(machines.count, "machine")}, and room for the metadata of ${roomText(machines, LIMITS.serviceBytesMax)}`,
      "At that limit, the catalog takes no further nodes or metadata. Remove the machines that are gone with `dister node rm`.",
    );
  }
  // The state forgets the oldest removals by itself, which does no harm once their certificates have expired.
  if (isNear(recentRemovalCount, LIMITS.removedNodesMax)) {
    yield limit(
      `The certificates of ${countText(recentRemovalCount, "removed client node")} may still be valid, and the cluster can refuse ${numberText(LIMITS.removedNodesMax)}`,
      "Beyond that limit, the machines that were removed first can connect again, though without their tokens. To end their certificates, run `dister cert rotate`, and restart the servers one at a time.",
    );
  }
  // Those who see problems need not have the right to read keys, so the title names no lock.
  const fullLockCount = claimCounts.filter((count) => isNear(count, LIMITS.claimsPerLockMax)).length;
  if (fullLockCount > 0) {
    yield limit(
      `At least ${100 * QUOTA_WARNING_PART} % of the ${numberText(LIMITS.claimsPerLockMax)} claims that a lock can have are taken for ${countText(fullLockCount, "lock")}`,
      "At that limit, further claims are refused. Run `dister lock ls` to see which, and let fewer programs wait for one lock.",
    );
  }
  for (const service of services) yield* serviceLimitProblems(service);
}

function serviceLimitProblems(service: StateSizes["services"][number]): Finding[] {
  const { name, count, bytes } = service;
  // The checks of the machines have one instance for each, and a full table of machines makes room by itself.
  const isNumerous = name !== NODE_CHECKS_SERVICE && isNear(count, LIMITS.serviceInstancesMax);
  if (!isNumerous && !isNear(bytes, LIMITS.serviceBytesMax)) return [];
  const max = Math.min(LIMITS.serviceInstancesMax, fittingCount(service, LIMITS.serviceBytesMax));
  const title = `The service ${name} has ${countText(count, "instance")}, and room for ${numberText(max)} of their size`;
  return [limit(title, "At that limit, new instances are refused. Remove those that are gone, or split the service.")];
}

/**
 * The titles name no amount, so that two reports of one member are the same problem.
 * @param full - the accounts of a member that are nearly full.
 */
export function accountProblems(full: readonly AccountUse[]): Finding[] {
  return full.flatMap(({ caller, resource }): Finding[] => {
    const what = ACCOUNT_TEXTS[resource];
    if (what === undefined) return [];
    const isAll = caller === ALL_CALLERS;
    const title = `${isAll ? "All callers use" : `The caller ${caller} uses`} at least ${100 * QUOTA_WARNING_PART} % of ${isAll ? "" : "its share of "}${what}`;
    const remedy = isAll ? "spread the callers over more servers" : "give its programs tokens with different names";
    const advice = `At that limit, further requests are refused with DISTER_ERR_ACCOUNT. Give the servers more memory, or ${remedy}.`;
    return [{ type: "account", title, advice }];
  });
}

function isNear(used: number, max: number): boolean {
  return used >= QUOTA_WARNING_PART * max;
}

function limit(title: string, advice: string): Finding {
  return { type: "limit", title, advice };
}

/** How many records of the present average size fit. */
function fittingCount({ count, bytes }: StateSizes["tokens"], bytesMax: number): number {
  return Math.floor((count * bytesMax) / bytes);
}

function roomText(records: StateSizes["tokens"], bytesMax: number): string {
  return `about ${numberText(fittingCount(records, bytesMax))}`;
}
