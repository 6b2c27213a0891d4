import type { BalancedInstance } from "@dister/balance/internal";
import type { WatchEvent } from "@dister/types/internal";
import type { Instance } from "./instances.ts";

/** An instance in the form that the balancer needs. `shown` is the same instance in the form that the application gets. */
export interface FollowedInstance extends BalancedInstance {
  readonly shown: Instance;
}

type InstanceEvent = Extract<WatchEvent, { type: "instance" }>;

/**
 * Returns the instance that a watch event describes, or null if it was removed. An instance that was removed only because it
 * stopped reporting is still returned while callers may use it for lack of any other.
 */
export function followed({ balancing, ...event }: InstanceEvent): FollowedInstance | null {
  const instance = event.lastResort ?? event.instance;
  return (
    instance && { ...instance, ...balancing!, ...(instance.zone && { machineZone: instance.zone }), shown: instance }
  );
}
