import type { BalancedInstance } from "@dister/balance";
import type { WatchEvent } from "@dister/types";
import { fromApi, type Instance } from "./instances.ts";

/** An instance that a balancer returns. */
export interface ChosenInstance extends Instance {
  /** Present if it is no longer registered, or absent: the leases of all eligible instances have expired a short time ago. */
  readonly expired?: true;
}

/** An instance in the form for balancing, with the form for the application. */
export interface FollowedInstance extends BalancedInstance {
  readonly shown: ChosenInstance;
}

export type InstanceEvent = Extract<WatchEvent, { type: "instance" }>;

/** Returns null for a removed instance. */
export function followed({ instance, balancing }: InstanceEvent): FollowedInstance | null {
  return instance && { ...instance, ...balancing!, shown: fromApi(instance) };
}
