import type { KvRecord, LeaseId, Service, ServiceInstance, StateReader } from "@dister/types";
import type { Comparison, InstanceConfig, PutOperation, ServiceRecord } from "@dister/types/internal";

// The parts of the naive state that need no state.

export const NO_RESULT = { status: "unknown", statusChangedAtMs: 0, sinceMs: 0, output: "" } as const;

export function find(service: Service | null, id: string): ServiceInstance | null {
  return service?.instances.find((instance) => instance.id === id) ?? null;
}

export function recordOf(service: Service | null): ServiceRecord | null {
  if (service === null) return null;
  const { instances: _instances, ...record } = service;
  return record;
}

/** Of the fields that vary in the histories, these define the targets. */
export function targetsOf({ checks, host }: InstanceConfig) {
  return checks.map((one, at) => ({
    id: one.id ?? `${at + 1}`,
    audience: `${one.type} ${one.host ?? host}`,
    pass: one.pass,
  }));
}

export function compareBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

/** Whether a key, a claim, or an instance depends on a lease. */
export function isUsed(state: Pick<StateReader, "kvPage" | "locks" | "services">, id: LeaseId): boolean {
  const keys = state.kvPage({ prefix: "", after: "", limit: 1_000 });
  const claims = state.locks().flatMap((lock) => lock.claims);
  const instances = state.services().flatMap(({ instances }) => instances);
  return [...keys, ...claims, ...instances].some(({ lease }) => lease === id);
}

/** @param actualEncoding - of the value of the key. */
export function holds(
  { field, is, to, encoding }: Comparison,
  actual: string | number,
  actualEncoding: KvRecord["encoding"],
): boolean {
  const order =
    field === "value"
      ? Buffer.from(String(actual), actualEncoding).compare(Buffer.from(String(to), encoding))
      : Number(actual) - Number(to);
  return { "=": order === 0, "!=": order !== 0, "<": order < 0, ">": order > 0 }[is];
}

export function givenAttributes(
  { encoding, lease, flags, lockIndex, message, autoPurge }: PutOperation,
  newLease: LeaseId,
) {
  return {
    ...(encoding && { encoding }),
    ...(message && { message }),
    ...(autoPurge && { autoPurge }),
    ...(lockIndex && { lockIndex }),
    ...(flags && flags !== "0" && { flags }),
    ...(lease !== undefined && { lease: lease || newLease }),
  };
}
