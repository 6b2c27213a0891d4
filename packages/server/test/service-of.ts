import { ownStatus } from "@dister/model/services";
import type { Service, ServiceInstance } from "@dister/types";
import { checksOf, type ServiceChange, type ServiceRecord } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";

/**
 * Converts a registration to a service of the state machine.
 * @param state - state of every instance; unchecked by default.
 */
export function serviceOf(
  definition: object,
  { modifyIndex = 1, definedIndex = 1, ...state }: Partial<ServiceInstance> & { modifyIndex?: number } = {},
): Service {
  const config = ServiceSpecSchema.parse(definition);
  const instances = config.instances.map((instance, position): ServiceInstance => {
    const times = { statusChangedAtMs: 0, sinceMs: 0 };
    const initial = {
      ...times,
      definedIndex,
      position,
      checkStates: checksOf(instance).map(({ id }) => ({
        id,
        status: "unknown" as const,
        output: "",
        ...times,
      })),
      health: "unknown" as const,
      mode: "active" as const,
    };
    return withState({ ...instance, ...initial }, state);
  });
  return { ...config, instances, definedIndex, modifyIndex, nextPosition: instances.length };
}

/** Changes an instance, and gives all its checks its status. */
export function withState(instance: ServiceInstance, state: Partial<ServiceInstance>): ServiceInstance {
  const next = { ...instance, ...state };
  const status = ownStatus(next);
  return { ...next, checkStates: next.checkStates.map((check) => ({ ...check, status })) };
}

/** The event for a change between two versions of a service, which share their unchanged instances. */
export function changeOf(previous: Service | null, service: Service | null): ServiceChange {
  const [before, after] = [previous, service].map(
    (one) => new Map(one?.instances.map((instance) => [instance.id, instance])),
  );
  const instances = [...new Set([...after!.keys(), ...before!.keys()])]
    .map((id) => ({ id, instance: after!.get(id) ?? null, previous: before!.get(id) ?? null }))
    .filter((change) => change.instance !== change.previous);
  return {
    type: "service",
    logId: 1,
    name: (service ?? previous)!.name,
    service: recordOf(service),
    previous: recordOf(previous),
    instances,
  };
}

function recordOf(service: Service | null): ServiceRecord | null {
  if (service === null) return null;
  const { instances: _instances, ...record } = service;
  return record;
}
