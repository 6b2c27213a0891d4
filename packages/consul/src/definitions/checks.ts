import { unescapedId } from "@dister/model/consul-catalog";
import { passesOwnChecks, reportedNote } from "@dister/model/services";
import type { Service, ServiceInstance } from "@dister/types";
import type { InstanceConfig, InstanceSpec } from "@dister/types/internal";
import { defaultCheckId, serviceIdOf, serviceNameOf } from "../base/ids.ts";
import { viewDefinition } from "./definition-view.ts";

/** The statuses of a check, from best to worst. */
export const STATUSES = ["passing", "warning", "critical"] as const;
export type CheckStatus = (typeof STATUSES)[number];

/** An instance with its service. */
export interface Entry {
  /** For the checks of a node: the index of their own last change, because their service changes with every node. */
  readonly modifyIndex?: number;
  readonly service: Service;
  readonly instance: ServiceInstance;
}

/** A check with its result. */
export interface CheckState {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly notes: string;
  readonly status: CheckStatus;
  readonly output: string;
  /** The `Definition` with which the check was registered. */
  readonly definition?: object;
}

/** The `serfHealth` check of a healthy node: one whose agent has a lease, or that has no agent. */
export const SERF_CHECK: CheckState = Object.freeze({
  id: "serfHealth",
  name: "Serf Health Status",
  type: "",
  notes: "",
  status: "passing",
  output: "Agent alive and reachable",
});

export const FAILED_SERF_CHECK: CheckState = Object.freeze({
  ...SERF_CHECK,
  status: "critical",
  output: "Agent not live or unreachable",
});

const FAILED_NODE_CHECK = { ...FAILED_SERF_CHECK, name: "Node checks", output: "A check of the machine does not pass" };
const FAILED_PORT_CHECK = {
  ...FAILED_SERF_CHECK,
  name: "Port check",
  output: "The agent or the program is silent, and the leader cannot connect to the port",
};

/** The id of the maintenance check of a node, and the prefix of the id of the maintenance check of a service. */
export const MAINTENANCE_ID = Object.freeze({ node: "_node_maintenance", service: "_service_maintenance:" });

const TYPES: Readonly<Record<string, string>> = { custom: "script" };

/** Returns the health of an instance as a Consul status. It ignores whether the instance is draining or in maintenance. */
export function statusOf(instance: ServiceInstance): CheckStatus {
  if (!passesOwnChecks(instance)) return "critical";
  return instance.health === "warning" ? "warning" : "passing";
}

/** Ids of the checks that dister runs, in the order of their definitions. */
export function checkIdsOf({ instance }: { readonly instance: InstanceConfig }): string[] {
  const ids = instance.checks.map(({ id }) => id);
  return ids.map((id, at) =>
    id === undefined ? defaultCheckId(serviceIdOf(instance), at, ids.length) : unescapedId(id),
  );
}

/**
 * Returns the ids of all checks of an instance. This includes checks that were registered through `catalog/register`, which never
 * run and only have a fixed status.
 */
export function allCheckIdsOf(instance: InstanceConfig): string[] {
  return [...checkIdsOf({ instance }), ...fixedChecksOf(instance).map(({ id }) => id)];
}

/** Returns the status of one check. A check without a result has the status of its instance. */
export function checkStatus(instance: ServiceInstance, at: number): CheckStatus {
  const { status = "unknown" } = instance.checkStates[at] ?? {};
  return status === "unknown" ? statusOf(instance) : status;
}

/** @param showsSecrets - whether a `Definition` has the secrets of its check. */
export function checksOfEntry(entry: Entry, showsSecrets = false): CheckState[] {
  const { instance } = entry;
  const checks = checkIdsOf(entry).map((id, at): CheckState => {
    const { type, name = `Service '${serviceNameOf(entry)}' check`, notes = "" } = instance.checks[at]!;
    const written = instance.consul?.definitions?.find((one) => one.id === id);
    return {
      ...(written && { definition: viewDefinition(instance.checks[at]!, written, showsSecrets) }),
      id,
      name,
      notes,
      type: TYPES[type] ?? type,
      status: checkStatus(instance, at),
      output: reportedNote(instance.checkStates[at]!.output),
    };
  });
  checks.push(...fixedChecksOf(instance));
  // Normally, the checks of the node show that an agent is away, or that a machine fails or is drained. An instance from dister's
  // own API is listed under a node without such checks, so it gets them itself.
  const id = serviceIdOf(instance);
  const hasNode = instance.machine !== undefined;
  if (instance.away && !hasNode) checks.push({ ...FAILED_SERF_CHECK, id: `${SERF_CHECK.id}:${id}` });
  if (instance.machineChecks && !hasNode) checks.push({ ...FAILED_NODE_CHECK, id: `_node_checks:${id}` });
  if (instance.portFailure) checks.push({ ...FAILED_PORT_CHECK, id: `_port:${id}` });
  const isDrained = instance.mode !== "active" && !(instance.machineDrained && hasNode);
  const isOff = isDrained || (statusOf(instance) === "critical" && checks.length === 0 && !instance.away);
  return isOff ? [...checks, maintenanceCheck(id, instance.consul?.maintenanceReason)] : checks;
}

/** Returns the critical check by which Consul shows a maintenance. @param serviceId - undefined for the maintenance of a node. */
export function maintenanceCheck(serviceId: string | undefined, reason = ""): CheckState {
  const names =
    serviceId === undefined
      ? { id: MAINTENANCE_ID.node, name: "Node Maintenance Mode" }
      : { id: MAINTENANCE_ID.service + serviceId, name: "Service Maintenance Mode" };
  return { ...names, type: "maintenance", notes: reason, status: "critical", output: "" };
}

/** Checks from `catalog/register`, which keep their status until the next registration. */
function fixedChecksOf({ consul }: InstanceSpec): CheckState[] {
  return (consul?.checks ?? []).map(({ id, name = "", status, notes = "", output = "" }) => {
    return { id, name, type: "", status, notes, output };
  });
}
