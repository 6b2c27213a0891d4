import type { Status } from "../cluster/node-info.ts";
import type { CheckConfig } from "./instance-schema.ts";
import type { InstanceConfig, ServiceConfig } from "./service-schema.ts";

/** Modes that an operator sets; only `active` instances can be chosen. */
export const INSTANCE_MODES = Object.freeze(["active", "draining", "maintenance"] as const);
export type InstanceMode = (typeof INSTANCE_MODES)[number];

/** State of an instance for its users: the mode if it is not `active`, otherwise the check result. */
export type InstanceState = "passing" | "warning" | "critical" | "unknown" | "draining" | "maintenance";

/** An instance in the state machine: its definition and its state. */
export interface ServiceInstance extends InstanceConfig {
  /** Check result; before the first one, the configured start status. */
  readonly status: Status;
  /** With status 1: a check has a warning. Setting or clearing it is not a status change. */
  readonly warning?: true;
  /** Index of the entry that defined the checked target; results for other definitions are ignored. */
  readonly definedIndex: number;
  /** False until the first check result. */
  readonly checked: boolean;
  /**
   * Log time of the last status change by checks; 0 for none. If the service has `forget`, registering a critical instance
   * again counts as a change.
   */
  readonly statusChangedAtMs: number;
  /** The same time by the wall clock, milliseconds since 1970; 0 for none. */
  readonly sinceMs: number;
  /** Log time at which the instance became critical while in use; 0 if it has not, or has recovered. */
  readonly failedAtMs: number;
  readonly mode: InstanceMode;
  /** Critical but still in use, because its service is protected. */
  readonly retained: boolean;
}

/** A service in the state machine. */
export interface Service extends Omit<ServiceConfig, "node"> {
  readonly node: readonly ServiceInstance[];
  /** Index of the entry that last changed the definition. */
  readonly definedIndex: number;
  /** Index of the entry that last changed the definition or a status. */
  readonly modifyIndex: number;
  /** Log time at which mass-failure protection started; 0 if it is not active. */
  readonly protectedMs: number;
  /** The same time by the wall clock, milliseconds since 1970; 0 if it is not active. */
  readonly protectedSinceMs: number;
}

/** Fields that are stored as text, as in the original, and are numbers in replies. */
export const NUMBER_FIELDS = Object.freeze([
  ...(["port", "priority", "interval", "timeout", "rise", "fall", "jitter", "ttl"] as const),
  ...(["slowstart", "forget", "percent", "window", "limit"] as const),
]);

/** A definition with numbers instead of text. */
export type WithNumbers<T> = {
  readonly [Field in keyof T]: Field extends (typeof NUMBER_FIELDS)[number]
    ? Exclude<T[Field], string> | number
    : T[Field];
};

/** An instance in replies: the definition without secrets, and the state. */
export interface InstanceView extends WithNumbers<Omit<InstanceConfig, "checks">> {
  readonly checks?: readonly WithNumbers<CheckConfig>[];
  /** 1: can be chosen. */
  readonly status: Status;
  readonly state: InstanceState;
  /** Time of the last status change by checks, ISO 8601 in UTC; absent before the first result. */
  readonly since?: string;
}

/** A service in replies: the format of the original with additional fields. */
export interface ServiceView extends WithNumbers<Omit<ServiceConfig, "node" | "protect">> {
  readonly protect?: "off" | WithNumbers<Exclude<ServiceConfig["protect"], "off" | undefined>> | undefined;
  /** Present while mass-failure protection is active. */
  readonly protection?: {
    /** ISO 8601 in UTC. */
    readonly since: string;
    /** Ids of critical instances that remain in use. */
    readonly retained: readonly string[];
  };
  readonly node: readonly InstanceView[];
}
