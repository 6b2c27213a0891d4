import type { Finding, InstanceState } from "@dister/types/internal";
import { commandLine } from "../text/command-line.ts";
import { countText } from "../text/units.ts";
import { NODE_CHECKS_SERVICE } from "./catalog.ts";

/** What the problems of a service depend on, for each of its instances. */
export interface InstanceHealth {
  readonly state: InstanceState | "starting";
  /** Whether the instance gets requests, and not only as a last resort. */
  readonly isUsable: boolean;
  readonly lastResort?: boolean | undefined;
}

/** Whether a problem of a node takes the instances on its machine out of use, and so can cause problems of services. */
export function isMachineFault({ type }: { readonly type: string }): boolean {
  return ["memberDown", "machineAway", "machineCheck", "agent"].includes(type);
}

/** Returns the worst problem of a service, if it has any. */
export function serviceProblems(service: string, instances: readonly InstanceHealth[]): Finding[] {
  // A failing check of a machine is a problem of that machine.
  if (service === NODE_CHECKS_SERVICE) return [];
  const usableCount = instances.filter(({ isUsable }) => isUsable).length;
  const advice =
    instances.length === 0
      ? `Register an instance, or run \`${commandLine("service rm", service)}\`.`
      : `${usableCount} of ${countText(instances.length, "instance")} in use. Run \`${commandLine("service checks", service)}\` to see why.`;
  const found = (type: Finding["type"], text: string) => [{ type, service, title: `${service} ${text}`, advice }];
  if (usableCount === 0) {
    const hasLastResort = instances.some(({ lastResort }) => lastResort);
    return found("serviceDown", hasLastResort ? "has no passing instance, so callers get a last resort" : "is down");
  }
  const countOf = (wanted: InstanceState): number => instances.filter(({ state }) => state === wanted).length;
  const criticalCount = countOf("critical");
  if (criticalCount > 0) return found("serviceDegraded", `has ${countText(criticalCount, "critical instance")}`);
  const warningCount = countOf("warning");
  return warningCount > 0 ? found("serviceDegraded", `has ${countText(warningCount, "warning")}`) : [];
}
