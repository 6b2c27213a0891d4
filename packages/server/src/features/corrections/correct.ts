// The rule by which a node without a leader corrects the instances of a service (packages/dns/DESIGN.md).

import { isAbsent, isHealthy, passesOwnChecks, usability, worstStatus } from "@dister/model/services";
import type { Service, ServiceInstance } from "@dister/types";
import type { CheckStatus } from "@dister/types/internal";

/** The result of a check that this node runs for an instance on its own machine. */
export type OwnResult = "passing" | "warning" | "failed" | "noAnswer";

/** What the last connection to a port has found. `closed` is a refusal, or no answer. */
export type PortState = "open" | "closed";

/** What this node has seen of an instance. */
export interface Seen {
  /** One entry for each check of the instance; undefined if this node has no result of its own. */
  readonly checks: readonly (OwnResult | undefined)[];
  readonly port: PortState | undefined;
}

/** An instance as this node answers with it, where that differs from the stored instance. */
export interface Correction {
  readonly instance: ServiceInstance;
  readonly reason: "checkPasses" | "checkFails" | "portClosed";
}

export type StaleInstance = Pick<ServiceInstance, "id" | "sinceMs" | "lease">;

type Settings = Pick<Service, "lastResort">;

/**
 * Returns the corrections of a service. They change only `health`, so drains, maintenance, and the checks of machines still hold.
 *
 * Closed ports count only if some instance of the service is known to be reachable. Otherwise the service may use UDP, or be behind
 * a firewall, and there is no better instance to prefer.
 */
export function correct(
  service: Settings & Pick<Service, "instances">,
  seenOf: (instance: ServiceInstance) => Seen,
): Correction[] {
  const byChecks: Correction[] = [];
  const byPorts: Correction[] = [];
  let isAnyReachable = false;
  for (const stored of service.instances) {
    const { checks, port } = seenOf(stored);
    const health = healthByOwnChecks(service, stored, checks);
    const instance = health === stored.health ? stored : { ...stored, health };
    const isCheckedHere = checks.some((result) => result !== undefined);
    if (usability(instance) !== usability(stored) || (instance !== stored && isHealthy(instance))) {
      byChecks.push({ instance, reason: passesOwnChecks(instance) ? "checkPasses" : "checkFails" });
    }
    if (!getsTraffic(instance)) continue;
    isAnyReachable ||= port === "open" || (isCheckedHere && instance.local !== undefined && isHealthy(instance));
    if (port === "closed" && !isCheckedHere && isHealthy(instance)) {
      byPorts.push({ instance: { ...instance, health: "unreachable" }, reason: "portClosed" });
    }
  }
  return isAnyReachable ? [...byChecks, ...byPorts] : byChecks;
}

/**
 * Returns the corrections that a node keeps when it is up to date again: those for closed ports, unless the cluster has since changed
 * the status of the instance, or another process has registered it. `definedIndex` cannot tell, because `dister recover` changes each.
 * @param stale - the instances as they were while the state was stale. It can have several versions of one.
 */
export function keptCorrections(corrections: readonly Correction[], stale: readonly StaleInstance[]): Correction[] {
  const byId = Map.groupBy(stale, ({ id }) => id);
  return corrections.filter(({ instance: { id, sinceMs, lease }, reason }) => {
    return reason === "portClosed" && byId.get(id)?.some((old) => old.sinceMs === sinceMs && old.lease === lease);
  });
}

/** Whether callers may be sent to an instance, if only as a last resort. An instance with weight 0 could not be one. */
export function getsTraffic(instance: ServiceInstance): boolean {
  const { weight, health, consul } = instance;
  const isWeightless = weight === 0 || (health === "warning" && consul?.warningWeight === 0);
  return !isWeightless && usability(instance) !== "none";
}

/** Returns the health that the cluster would give an instance for these results. A check without a result keeps its stored status. */
function healthByOwnChecks(
  { lastResort = true }: Settings,
  stored: ServiceInstance,
  results: Seen["checks"],
): ServiceInstance["health"] {
  if (isAbsent(stored) || results.every((result) => result === undefined)) return stored.health;
  if (results.includes("failed")) return "critical";
  if (results.includes("noAnswer")) return lastResort && usability(stored) !== "none" ? "unreachable" : "critical";
  // Results cannot stand in for a lease or a report that the cluster has missed.
  if (stored.away || stored.portFailure || stored.health === "silent") return stored.health;
  const statuses = stored.checkStates.map(({ status }, at) => ({ status: (results[at] as CheckStatus) ?? status }));
  const worst = worstStatus(statuses);
  return worst === "passing" || worst === "warning" ? worst : stored.health;
}
