import type { HealthReport } from "@dister/client";
import { type Application, addedProblems } from "@dister/deploy/internal/browser";
import { serviceProblems } from "@dister/model/services";
import type { NodeProblem } from "@dister/types";
import { NODE_PROBLEMS, SEVERITIES } from "@dister/types/internal";
import { hrefOf } from "./address.ts";
import { isInUse, type ShownService, stateOf } from "./services.ts";
import type { Status } from "./status.ts";

/**
 * Returns the node's list of problems with those of the applications, most urgent first.
 * @param watched - the result of {@link watchedProblems} if the list may lack the services, because the caller cannot read it or
 * the node is stale. Otherwise empty.
 */
export function findProblems(
  health: HealthReport | undefined,
  status: Status | undefined,
  watched: readonly NodeProblem[],
  applications: readonly Application[] = [],
): NodeProblem[] {
  const listed = status?.nodeProblems ?? [];
  const named = new Set(listed.flatMap((one) => [one, ...(one.effects ?? [])]).map(({ service }) => service));
  const all = [
    ...listed,
    ...watched.filter(({ service }) => !named.has(service)),
    ...addedProblems(applications, listed),
  ];
  const problems = SEVERITIES.flatMap((severity) => all.filter((one) => one.severity === severity));
  if (health?.ready !== false) return problems;
  // A node that is not ready comes first, because all other problems may be stale.
  const title = health.leader === null ? "No leader" : "This node is not ready";
  const advice = status?.waitingFor ?? health.reason ?? "";
  return [{ type: "notReady", severity: "critical", title, advice }, ...problems];
}

/** Applies the node's rule to the services that the page watches. */
export function watchedProblems(services: readonly ShownService[]): NodeProblem[] {
  return services.flatMap(({ name, instances }) => {
    const health = instances.map((one) => ({
      state: stateOf(one),
      isUsable: isInUse(one),
      lastResort: one.lastResort,
    }));
    return serviceProblems(name, health).map(({ type, title, advice }) => {
      return { type, severity: NODE_PROBLEMS[type], service: name, title, advice };
    });
  });
}

/** Returns the address of the page with the details of a problem. */
export function problemHref({ type, service, address, count, effects }: NodeProblem): string {
  if (count !== undefined && ["machineAway", "machineStopped"].includes(type))
    return hrefOf("members", { state: "away" });
  const hasServices = effects?.some((effect) => effect.service !== undefined);
  if (hasServices && type !== "memberDown") return hrefOf("services", address === undefined ? {} : { address });
  if (service !== undefined) return hrefOf(`services/${service}`);
  return hrefOf(["quota", "limit"].includes(type) ? "usage" : "members");
}
