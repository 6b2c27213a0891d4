import type { Candidate } from "@dister/balance";
import { isAvailable } from "@dister/model";
import { instanceAddress, type Service, type ServiceInstance, STATUS, writtenAddress } from "@dister/types";
import type { LatenciesMs } from "./latency-cache.ts";
import type { BackSinceMs } from "./recovery-times.ts";

/** An instance as a balancing candidate. */
export interface Choice extends Candidate {
  readonly id: string;
  readonly host: string | null;
  readonly port: string | null;
  readonly instance: ServiceInstance;
}

/** Measurements for balancing. */
interface Measures {
  /** By position. */
  readonly latenciesMs?: LatenciesMs | undefined;
  /** For slow start. */
  readonly backSinceMs?: BackSinceMs | undefined;
}

/** Converts instances to candidates in the same order. Only one instance per address is eligible. */
export function choicesOf(service: Service, { latenciesMs, backSinceMs }: Measures = {}): Choice[] {
  const newest = newestByAddress(service.node);
  return service.node.map((instance, position) => {
    const { id, priority, status, retained, mode, tags } = instance;
    const isDuplicate = canBeChosen(instance) && (newest.get(addressKey(instance)) ?? instance) !== instance;
    return {
      id,
      ...instanceAddress(instance),
      weight: Number(priority),
      // A protection keeps critical instances in use, see docs/guides/health-checks.md.
      alive: status === STATUS.alive || retained,
      excluded: isDuplicate ? "duplicate" : mode === "active" ? undefined : mode,
      healthySinceMs: backSinceMs?.get(id),
      latencyMs: latenciesMs?.[position],
      tags,
      instance,
    };
  });
}

/** Returns the eligible instance of each address that was registered last. It replaces earlier ones. */
function newestByAddress(instances: readonly ServiceInstance[]): ReadonlyMap<string | null, ServiceInstance> {
  const newest = new Map<string | null, ServiceInstance>();
  for (const instance of instances) {
    const key = addressKey(instance);
    if (key === null || !canBeChosen(instance)) continue;
    const known = newest.get(key);
    if (known === undefined || instance.definedIndex > known.definedIndex) newest.set(key, instance);
  }
  return newest;
}

function canBeChosen(instance: ServiceInstance): boolean {
  return isAvailable(instance) && Number(instance.priority) > 0;
}

/** Host and port, or the URL, because one server can have several; null for an instance without an address. */
function addressKey({ host, port, url }: ServiceInstance): string | null {
  return host !== undefined && port !== undefined ? writtenAddress(host, port) : (url ?? null);
}
