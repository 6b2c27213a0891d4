import { CATALOG_META, type CatalogNodes, isAvailable, isHealthy, weightsOf } from "@dister/model";
import { instanceAddress, type Service } from "@dister/types";
import { type Host, hostOf } from "./host.ts";

const WEIGHT_MAX = 65_535;

/** An instance that answers include. */
export interface Endpoint {
  readonly host: Host;
  readonly port: number;
  /** As in an SRV record. */
  readonly weight: number;
  /** In lower case. */
  readonly tags: readonly string[];
}

/**
 * The healthy instances on healthy nodes, in the order of their registration: HAProxy takes the records that fit into its
 * buffer, and would exchange its servers all the time if these were different in each answer. An answer cannot be marked as
 * protected, so it has retained instances only if the service sets `protect`.
 * @param plainWeights - otherwise the largest becomes 65,535, because HAProxy divides them by 256.
 */
export function endpointsOf({ node, protect }: Service, nodes: CatalogNodes, plainWeights: boolean): Endpoint[] {
  const largest = node.reduce((max, { priority }) => Math.max(max, Number(priority)), 1);
  const isIncluded = protect === undefined ? isHealthy : isAvailable;
  return node.flatMap((instance) => {
    const address = instanceAddress(instance);
    const host = hostOf(address.host ?? "");
    const machine = nodes.nodeOf(instance).entry?.instance;
    if (host === undefined || !isIncluded(instance) || (machine !== undefined && !isHealthy(machine))) return [];
    const hasWarning = [instance, machine].some((one) => one?.warning || one?.meta?.[CATALOG_META.warning]);
    const given = weightsOf(instance)[hasWarning ? "warning" : "passing"];
    const weight = Math.min(plainWeights ? given : Math.ceil((given * WEIGHT_MAX) / largest), WEIGHT_MAX);
    return [{ host, port: Number(address.port), weight, tags: instance.tags?.map((tag) => tag.toLowerCase()) ?? [] }];
  });
}
