import type { BalancedInstance } from "@dister/balance";
import type { WatchEvent } from "@dister/types";
import { fromApi, type Instance } from "./instances.ts";

/** An instance in the form for balancing, with the form for the application. */
export interface FollowedInstance extends BalancedInstance {
  readonly shown: Instance;
}

export type InstanceEvent = Extract<WatchEvent, { type: "instance" }>;

/** Returns null for a removed instance, unless it is still a last resort. */
export function followed({ balancing, ...event }: InstanceEvent): FollowedInstance | null {
  const instance = event.lastResort ?? event.instance;
  return instance && { ...instance, ...balancing!, shown: fromApi(instance) };
}
