import { compareText } from "@dister/model/collections";
import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { usability } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import type { ZoneModeCommand } from "@dister/types/internal";
import { conflict, Rejection } from "../core/command.ts";
import { putMachine, updateDrains } from "../services/machine-changes.ts";
import type { Context } from "../services/service-edit.ts";
import { withDrains } from "./drains.ts";

/** The number of services that a refusal names. */
const NAMES_MAX = 5;

/** Drains a zone, or ends its drain. @returns the number of changed instances. */
export function setZoneMode({ zone, mode, reason, isForced }: Omit<ZoneModeCommand, "type">, context: Context): number {
  const { zones } = context.state.machines;
  const machines = zones.machinesOf(zone).sort((a, b) => compareText(a.name, b.name));
  if (machines.length === 0)
    throw new Rejection(
      "DISTER_ERR_MACHINE_NOT_FOUND",
      { name: zone },
      { message: `no machine is in the zone ${zone}. "dister node ls --machines" shows the zone of each machine` },
    );
  if (mode !== "active" && !isForced) assertInstancesLeft(context, zone);
  const old = zones.drainOf(zone);
  const ofZone = mode === "active" ? undefined : { reason: reason ?? old?.reason ?? "" };
  if (ofZone?.reason === old?.reason) return 0;
  for (const machine of machines) putMachine(context, machine.name, withDrains(machine, { ofZone }));
  return updateDrains(context);
}

function assertInstancesLeft({ state: { services } }: Context, zone: string): void {
  const inZone = Map.groupBy(services.inZone(zone), ({ service }) => service);
  inZone.delete(NODE_CHECKS_SERVICE);
  const names = [...inZone.keys()].filter((name) => {
    const drained = new Set(inZone.get(name)!.map(({ instance }) => instance));
    return !hasSubstitute(drained, services.get(name)!.instances.values());
  });
  if (names.length === 0) return;
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
  const fact = `the drain of the zone ${zone} would leave no instance in use of ${names.slice(0, NAMES_MAX).join(", ")}${more}`;
  throw conflict("instancesLeft", `${fact}. Start instances in another zone, or force the drain`, {
    count: names.length,
  });
}

/** Whether the callers of the drained instances of a service can get another instance that is as good. */
function hasSubstitute(drained: ReadonlySet<ServiceInstance>, all: Iterable<ServiceInstance>): boolean {
  const lost = [...drained].filter((instance) => worth(instance) > 0);
  const best = lost.reduce((most, instance) => Math.max(most, worth(instance)), 0);
  // An instance at a loopback address serves only its own machine, so it replaces no instance that other machines can reach.
  const needsReachable = lost.some(({ local }) => local === undefined);
  const replaces = (instance: ServiceInstance): boolean =>
    !drained.has(instance) && worth(instance) >= best && !(needsReachable && instance.local !== undefined);
  return best === 0 || Iterator.from(all).some(replaces);
}

function worth(instance: ServiceInstance): number {
  return instance.weight === 0 ? 0 : { none: 0, lastResort: 1, healthy: 2 }[usability(instance)];
}
