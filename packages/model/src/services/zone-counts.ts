import type { Service } from "@dister/types";
import { isHealthy } from "./service.ts";
import { zoneOf } from "./zones.ts";

/** Stands for the zone of the machines and instances that have none. */
export const NO_ZONE = "";

export interface ZoneCount {
  readonly instances: number;
  readonly inUse: number;
}

/** A change makes a new object of its service, so an entry never goes out of date. */
const COUNTS = new WeakMap<Service, ReadonlyMap<string, ZoneCount>>();

/** Counts instances, as API replies show them, by zone. */
export function countByZone(
  instances: Iterable<{ readonly zone?: string | undefined; readonly inUse: boolean }>,
): ReadonlyMap<string, ZoneCount> {
  const counts = new Map<string, { instances: number; inUse: number }>();
  for (const { zone = NO_ZONE, inUse } of instances) {
    const count = counts.get(zone) ?? { instances: 0, inUse: 0 };
    counts.set(zone, count);
    count.instances++;
    if (inUse) count.inUse++;
  }
  return counts;
}

/** Counts the listed instances of a stored service by zone. Only a service that has changed is counted again. */
export function zoneCountsOf(service: Service): ReadonlyMap<string, ZoneCount> {
  const known = COUNTS.get(service);
  if (known !== undefined) return known;
  const listed = service.instances.filter(({ expired }) => !expired);
  const counts = countByZone(listed.map((one) => ({ zone: zoneOf(one), inUse: isHealthy(one) })));
  COUNTS.set(service, counts);
  return counts;
}

export function hasZones(counts: ReadonlyMap<string, unknown>): boolean {
  return counts.size > (counts.has(NO_ZONE) ? 1 : 0);
}
