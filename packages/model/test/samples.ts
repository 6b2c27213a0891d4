// Records as the state machine stores them. A test names only the fields that matter to it.

import type { ServiceInstance } from "@dister/types";
import type { InstanceChange, Machine, ServiceChange, ServiceRecord } from "@dister/types/internal";

/** A passing instance without checks. */
export function instance(fields: Partial<ServiceInstance> = {}): ServiceInstance {
  return {
    id: "a",
    host: "10.0.0.1",
    port: 80,
    weight: 100,
    checks: [],
    health: "passing",
    mode: "active",
    checkStates: [],
    position: 0,
    definedIndex: 1,
    statusChangedAtMs: 0,
    sinceMs: 0,
    ...fields,
  };
}

/** The state of one check with the id `1`. */
export function checked(status: ServiceInstance["checkStates"][number]["status"]): ServiceInstance["checkStates"] {
  return [{ id: "1", status, output: "", statusChangedAtMs: 0, sinceMs: 0 }];
}

/** A service whose positions 0 and 1 have been used. */
export function serviceRecord(modifyIndex = 1, name = "web"): ServiceRecord {
  return { name, definedIndex: 1, modifyIndex, nextPosition: 2 };
}

/** The change of the service `web` that leads to this `modifyIndex` from the one before. */
export function serviceChange(modifyIndex: number, ...instances: InstanceChange[]): ServiceChange {
  const records = { service: serviceRecord(modifyIndex), previous: serviceRecord(modifyIndex - 1) };
  return { type: "service", name: "web", logId: modifyIndex, ...records, instances };
}

export function machine(fields: Partial<Machine> = {}): Machine {
  return {
    name: "Box",
    address: "10.0.0.1",
    aliases: ["10.0.0.1"],
    mode: "active",
    meta: {},
    modifyIndex: 1,
    ...fields,
  };
}
