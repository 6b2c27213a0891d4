// What the targets of a subscription mean in the state of a member.

import { type ChangeEvent, type LogId, logIdIndex, type StateReader } from "@dister/types";
import type { Machine, Permission } from "@dister/types/internal";
import { type ItemName, parseName, type Target, targetsOf } from "../../peers/subscription-messages.ts";
import type { ChangedInstances, UnsentItems } from "./unsent-items.ts";

export type TargetState = Pick<
  StateReader,
  "kv" | "service" | "services" | "servicesNamed" | "machine" | "machines" | "changesSince"
>;

/** The result of {@link machinesByTarget}. The state keeps its list of machines until one of them changes. */
const MACHINES_BELOW = new WeakMap<readonly Machine[], ReadonlyMap<Target, readonly ItemName[]>>();

/** Returns the items of a target. That of a key or a service is included even if it does not exist. */
export function itemsOf(target: Target, state: TargetState): ItemName[] {
  const { type, name } = parseName(target);
  const ofService = (one: { name: string }): ItemName => `service ${one.name}`;
  switch (type) {
    case "key":
    case "service":
      return [`${type} ${name}`];
    case "named":
      return state.servicesNamed(name).map(ofService);
    case "node":
      // The machines below a name matter only if no machine has the name itself.
      if (state.machine(name) !== undefined) return [`machine ${name}`];
      return [...(MACHINES_BELOW.getOrInsertComputed(state.machines(), machinesByTarget).get(target) ?? [])];
    case "all":
      return [...state.services().map(ofService), ...state.machines().map(ofMachine)];
  }
}

function ofMachine({ name }: Machine): ItemName {
  return `machine ${name.toLowerCase()}`;
}

/** Groups the machines that have a dot in their names. */
function machinesByTarget(machines: readonly Machine[]): Map<Target, ItemName[]> {
  const byTarget = new Map<Target, ItemName[]>();
  for (const item of machines.filter(({ name }) => name.includes(".")).map(ofMachine)) {
    for (const target of targetsOf(item)) byTarget.getOrInsertComputed(target, () => []).push(item);
  }
  return byTarget;
}

/** Returns the right that a target needs. It is that of the watch of the same data. */
export function needOf(target: Target): Permission {
  const { type, name } = parseName(target);
  if (type === "key") return { right: "kv:read", name };
  return type === "service" ? { right: "service:read", name } : { right: "service:read" };
}

/** Returns the item that a change concerns; undefined if subscriptions have no such items. */
export function itemOf(event: ChangeEvent): ItemName | undefined {
  if (event.type === "kv") return `key ${event.key}`;
  if (event.type === "service") return `service ${event.name}`;
  return event.type === "machine" ? `machine ${(event.machine ?? event.previous)!.name.toLowerCase()}` : undefined;
}

/** Returns the instances that a change has touched; undefined unless it has changed a service that existed before and after. */
export function instancesOf(event: ChangeEvent): ChangedInstances | undefined {
  return event.type === "service" && event.service !== null && event.previous !== null ? event.instances : undefined;
}

/**
 * Finds what a subscriber lacks that has some items as they were at a log id. The history spares it the unchanged instances of a
 * service. Without the history, each changed service is sent whole.
 */
export function addChangedSince(
  logId: LogId,
  items: Iterable<ItemName>,
  state: TargetState,
  unsent: UnsentItems,
): void {
  const services = new Set<ItemName>();
  for (const item of items) {
    const { type, name } = parseName(item);
    const record = type === "key" ? state.kv(name) : state[type](name);
    if (record !== undefined && record.modifyIndex <= logIdIndex(logId)) continue;
    if (record !== undefined && type === "service") services.add(item);
    else unsent.add(item);
  }
  if (services.size === 0) return;
  const history = state.changesSince(logId, Number.POSITIVE_INFINITY, () => false);
  if (history.compacted || history.events.some((event) => event.type === "gap" && event.of === "service")) {
    for (const item of services) unsent.add(item);
    return;
  }
  for (const event of history.events) {
    const item = itemOf(event);
    if (item !== undefined && services.has(item)) unsent.add(item, instancesOf(event));
  }
}
