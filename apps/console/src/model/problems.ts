import type { HealthReport } from "@dister/client";
import { type Application, problemsOf } from "@dister/deploy/internal/browser";
import { serviceProblems } from "@dister/model";
import { NODE_PROBLEMS, type NodeProblem, SEVERITIES } from "@dister/types/internal";
import { hrefOf } from "./address.ts";
import { isUsable, type ShownService, stateOf } from "./services.ts";
import type { Status } from "./status.ts";

/**
 * Returns the node's list of problems with those of the applications, most urgent first. For the services that the page watches, it
 * applies the node's rule itself, so that their problems appear at once, and without the right `observe`.
 */
export function findProblems(
  health: HealthReport | undefined,
  status: Status | undefined,
  services: readonly ShownService[],
  applications: readonly Application[] = [],
): NodeProblem[] {
  const watched = new Set<string | undefined>(services.map(({ name }) => name));
  const problems: NodeProblem[] = [
    ...(status?.nodeProblems ?? []).filter(({ service }) => !watched.has(service)),
    ...services.flatMap(watchedProblems),
    ...applications.flatMap(problemsOf).map((one) => ({ ...one, severity: "warning" as const })),
  ];
  if (health?.ready === false) {
    const title = health.leader === null ? "No leader" : "This node is not ready";
    problems.unshift({
      type: "notReady",
      severity: "critical",
      title,
      advice: status?.waitingFor ?? health.reason ?? "",
    });
  }
  return problems.sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
}

/** Returns the address of the page with the details of a problem. */
export function problemHref({ type, service }: NodeProblem): string {
  if (service !== undefined) return hrefOf(`services/${service}`);
  return hrefOf(type === "quota" ? "usage" : "members");
}

function watchedProblems({ name, instances }: ShownService): NodeProblem[] {
  const health = instances.map((one) => ({ state: stateOf(one), isUsable: isUsable(one), lastResort: one.lastResort }));
  return serviceProblems(name, health).map((one) => ({ ...one, severity: NODE_PROBLEMS[one.type] }));
}
