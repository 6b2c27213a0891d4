// Consul's default weight is 1, and dister's is 100. An instance keeps the weight that it was given, in the unit of its interface.

import type { InstanceConfig } from "@dister/types/internal";
import { escapedId } from "./consul-catalog.ts";

const CONSUL_UNIT = 100;

export type Weighted = Pick<InstanceConfig, "id" | "weight" | "machine" | "consul" | "file">;

/**
 * Whether an instance was defined in Consul's words. Consul's API gives it an id of the form `ID@MACHINE`. A service file of either
 * format does so too, so one in Consul's format always has `consul`.
 */
export function hasConsulWeight({ id, machine, consul, file }: Weighted): boolean {
  return consul !== undefined || (machine !== undefined && file === undefined && id.endsWith(`@${escapedId(machine)}`));
}

/** The weight of an instance in dister's unit. @param weight - another weight of that instance, such as the one for a warning. */
export function weightOf(instance: Weighted, weight = instance.weight): number {
  return hasConsulWeight(instance) ? weight * CONSUL_UNIT : weight;
}

export function weightText(instance: Weighted): string {
  return `${weightOf(instance)}${hasConsulWeight(instance) ? ` (${instance.weight} in Consul's unit)` : ""}`;
}

/** Converts a weight from dister's unit. Only 0 becomes 0. */
export function inConsulUnit(weight: number): number {
  return Math.max(Math.sign(weight), Math.round(weight / CONSUL_UNIT));
}
