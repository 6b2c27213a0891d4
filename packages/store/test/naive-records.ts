import type { InstanceConfig, Service, ServiceConfig, ServiceInstance, ServiceRecord, Status } from "@dister/types";

// The parts of the naive state that need no state.

export const NO_RESULT = { status: "unknown", statusChangedAtMs: 0, sinceMs: 0, output: "" } as const;

export function find(service: Service | null, id: string): ServiceInstance | null {
  return service?.node.find((instance) => instance.id === id) ?? null;
}

export function recordOf(service: Service | null): ServiceRecord | null {
  if (service === null) return null;
  const { node: _node, ...record } = service;
  return record;
}

/** Of the fields that vary in the histories, these define the targets. */
export function targetsOf(type: ServiceConfig["type"], { checks, host, pass }: InstanceConfig) {
  return (checks ?? [{ id: "1", type, host, pass }]).map((one, at) => ({
    id: one.id ?? `${at + 1}`,
    audience: `${one.type} ${one.host ?? host}`,
    pass: one.pass,
  }));
}

export function unchecked({ start, checks }: InstanceConfig) {
  const status: Status = start === "passing" || (!start && checks?.length === 0) ? 1 : 0;
  return { status, checked: false, statusChangedAtMs: 0, sinceMs: 0, failedAtMs: 0, retained: false };
}
