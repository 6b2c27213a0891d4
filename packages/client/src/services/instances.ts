// Services and instances, as applications read and define them. docs/reference/http-api.md describes their fields.

import type { InstanceView, ServiceView } from "@dister/types/internal";

export { BALANCE_POLICIES, type BalancePolicy } from "@dister/types";
export type { BalanceExplanation, InstanceChecks, ServiceChecks } from "@dister/types/internal";

/** An instance with its state, without secrets. */
export interface Instance extends InstanceView {}

/** A service with its settings and its `instances`. */
export interface Service extends ServiceView {}

type Optional<T> = { readonly [Field in keyof T]?: T[Field] | undefined };

type Check = Instance["checks"][number];

/** A check of an instance. Its address defaults to that of the instance. */
export interface CheckDefinition extends Optional<Omit<Check, "type">> {
  readonly type: Check["type"];
}

/** Definition of an instance. The fields of its state are ignored, so that an {@link Instance} can be registered again. */
export interface InstanceDefinition extends Optional<Omit<Instance, "checks" | "tags">> {
  /** Labels for the filters of callers, for the policy `first`, and for Prometheus; at most `LIMITS.instanceTagsMax`. */
  readonly tags?: readonly string[] | undefined;
  /**
   * Default: one TCP check of `host` and `port`. With an empty list, the instance is passing unless `start` says
   * otherwise.
   */
  readonly checks?: readonly CheckDefinition[] | undefined;
}

/** Definition of a service. A {@link Service} can be registered again. */
export interface ServiceDefinition extends Optional<Omit<Service, "name" | "instances">> {
  readonly name: string;
  readonly instances: readonly InstanceDefinition[];
}
