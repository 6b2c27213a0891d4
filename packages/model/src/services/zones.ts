import type { ServiceInstance } from "@dister/types";
import { isZoneName, type Machine } from "@dister/types/internal";

/** Returns the zone of an instance: the `zone` in its own metadata, or else the zone of its machine. */
export function zoneOf(instance: Pick<ServiceInstance, "meta" | "machineZone">): string | undefined {
  return ownZoneOf(instance) ?? instance.machineZone;
}

/** Returns the zone that an instance names in its own metadata. */
export function ownZoneOf({ meta }: Pick<ServiceInstance, "meta">): string | undefined {
  return meta?.["zone"] || undefined;
}

/** Returns the zone of a machine. Consul's `catalog/register` accepts any text as metadata, but only a valid name is a zone. */
export function zoneOfMachine(machine: Pick<Machine, "meta"> | null | undefined): string | undefined {
  const zone = machine?.meta["zone"];
  return zone !== undefined && isZoneName(zone) ? zone : undefined;
}
