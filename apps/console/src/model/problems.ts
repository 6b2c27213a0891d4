import type { HealthReport } from "@dister/client";
import { type Application, namesText, problemsOf } from "@dister/deploy/internal/browser";
import { countText, isMachineFault, serviceProblems } from "@dister/model";
import { processOfService } from "@dister/model/deploys";
import { NODE_PROBLEMS, type NodeProblem, SEVERITIES } from "@dister/types/internal";
import { hrefOf } from "./address.ts";
import { type Host, hostTitle, instancesOf, isFailing } from "./hosts.ts";
import { isDown, isUsable, type ShownService, stateOf } from "./services.ts";
import type { Status } from "./status.ts";

export interface Problem extends NodeProblem {
  /** The address whose failures this problem combines. */
  readonly address?: string;
}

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
  return problems.sort(byUrgency);
}

/**
 * Gives one problem to each address with two or more failures: failing instances, and faults of its machine. That problem replaces
 * those faults, and the problem of each service that fails only at such addresses.
 */
export function groupByHost(
  problems: readonly NodeProblem[],
  services: readonly ShownService[],
  hosts: readonly Host[],
): Problem[] {
  const machineFaults = problems.filter(isMachineFault);
  const faultsOf = ({ machine }: Host) => machineFaults.filter(({ node }) => node === machine?.name);
  const failed = hosts.filter((host) => {
    const failingCount = host.instances.filter(isFailing).length;
    return failingCount > 0 && failingCount + faultsOf(host).length >= 2;
  });
  const faults = new Set(failed.flatMap(faultsOf));
  const covered = new Set(failed.flatMap(({ instances }) => instances.map(({ instance }) => instance)));
  const failing = instancesOf(services).filter(isFailing);
  const byService = Map.groupBy(failing, ({ service }) => service.name);
  const byApplication = Map.groupBy(failing, ({ service }) => processOfService(service.name).application);
  const causes = new Map(Object.entries({ serviceDown: byService, serviceDegraded: byService, absent: byApplication }));
  const isCovered = ({ type, service = "" }: NodeProblem) =>
    causes
      .get(type)
      ?.get(service)
      ?.every(({ instance }) => covered.has(instance));
  const others = problems.filter((one) => !faults.has(one) && !isCovered(one));
  return [...failed.map((host) => hostProblem(host, faultsOf(host))), ...others].sort(byUrgency);
}

function hostProblem(host: Host, faults: readonly NodeProblem[]): Problem {
  const failing = host.instances.filter(isFailing);
  const affected = [...new Set(failing.map(({ service }) => service))];
  const down = affected.filter(isDown);
  const needsOperator = faults.length > 0 || failing.some(({ instance }) => instance.state === "absent");
  const effect = down.length > 0 ? `Down: ${namesText(down)}` : `Served by other instances: ${namesText(affected)}`;
  const isSilent = faults.some(({ type }) => type === "memberDown" || type === "machineAway");
  return {
    type: "host",
    address: host.address,
    severity: down.length > 0 ? "critical" : needsOperator ? "warning" : "info",
    title: `${hostTitle(host)} ${isSilent ? "does not answer, and has" : "has"} ${countText(failing.length, "failing instance")}`,
    advice: [...faults.map(({ title, advice }) => `${title}. ${advice}`), effect].join(" "),
  };
}

/** A node that is not ready comes first, because all other problems may be stale. */
function byUrgency(a: NodeProblem, b: NodeProblem): number {
  const rankOf = ({ type, severity }: NodeProblem) => (type === "notReady" ? -1 : SEVERITIES.indexOf(severity));
  return rankOf(a) - rankOf(b);
}

/** Returns the address of the page with the details of a problem. */
export function problemHref({ type, service, address }: Problem): string {
  if (address !== undefined) return hrefOf("services", { address });
  if (service !== undefined) return hrefOf(`services/${service}`);
  return hrefOf(type === "quota" ? "usage" : "members");
}

function watchedProblems({ name, instances }: ShownService): NodeProblem[] {
  const health = instances.map((one) => ({ state: stateOf(one), isUsable: isUsable(one), lastResort: one.lastResort }));
  return serviceProblems(name, health).map((one) => ({ ...one, severity: NODE_PROBLEMS[one.type] }));
}
