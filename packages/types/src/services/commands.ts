import type { LeaseId } from "../base/ids.ts";
import type { CheckStatus, InstanceMode, PortFailure } from "./records.ts";
import type { ServiceSpec } from "./service-schema.ts";

/** Registers or replaces complete services atomically. */
export interface ServiceSetCommand {
  readonly type: "serviceSet";
  readonly services: readonly ServiceSpec[];
}

/** Removes services by name, atomically; missing services are ignored. */
export interface ServiceDeleteCommand {
  readonly type: "serviceDelete";
  readonly names: readonly string[];
}

/** Registers or replaces instances atomically; other instances of their services do not change. */
export interface InstanceSetCommand {
  readonly type: "instanceSet";
  /** Missing services are created. */
  readonly services: readonly ServiceSpec[];
  /**
   * If set, the command fails when another process uses one of the instances: the stored instance has neither this lease nor the
   * lease in its new definition.
   */
  readonly ifLease?: LeaseId | undefined;
}

/** Identifies an instance by service name and instance id. */
export interface InstanceName {
  readonly service: string;
  readonly id: string;
}

/**
 * Removes instances atomically; missing instances are ignored. A service is removed with its last instance, unless it has
 * settings of its own, such as `forgetMs`.
 */
export interface InstanceDeleteCommand {
  readonly type: "instanceDelete";
  readonly instances: readonly InstanceName[];
}

export interface ModeChange extends InstanceName {
  readonly mode: InstanceMode;
  /**
   * Set when a process drains its own instance, or ends that drain with the mode `active`: the id of the process's lease. The
   * change is ignored unless the instance is attached to this lease.
   */
  readonly lease?: LeaseId | undefined;
}

/** Sets the mode of instances atomically; fails if an instance is missing and its change has no lease. */
export interface InstanceModeCommand {
  readonly type: "instanceMode";
  readonly changes: readonly ModeChange[];
}

/** The result of one check. */
export interface StatusChange extends InstanceName {
  /** Id of the check; an unknown one is ignored. */
  readonly check: string;
  /** The instance's `definedIndex` at the time of the check. The result is ignored if the instance has been redefined since. */
  readonly definedIndex: number;
  /**
   * The new status. `unknown` discards the previous result; if no check of the instance has a result then, the instance counts as
   * never checked.
   */
  readonly status: CheckStatus;
  /** At most `LIMITS.checkOutputCharsMax` characters; default: none. */
  readonly output?: string;
  /**
   * With `critical`: the instance responded, even if only by refusing the connection. This rules out a failure of the
   * network or the observer, so the instance is no last resort.
   */
  readonly reachable?: true;
}

/**
 * Changes the status of checks in order.
 *
 * With an empty list it also cleans up: it removes instances that have been critical for longer than their `forgetMs` and machines
 * that have been away for too long, and stops using silent instances as a last resort once their time is over.
 */
export interface ServiceStatusCommand {
  readonly type: "serviceStatus";
  readonly changes: readonly StatusChange[];
}

/** What the leader knows about the port of an instance. */
export interface PortChange extends InstanceName {
  /** As in {@link StatusChange}. */
  readonly definedIndex: number;
  /** Absent if the failure is over, so that the checks of the instance decide again. */
  readonly failure?: PortFailure | undefined;
}

/** Sets or ends the `portFailure` of instances. Instances that are missing, absent, away, or without an agent are ignored. */
export interface PortStatusCommand {
  readonly type: "portStatus";
  readonly changes: readonly PortChange[];
}

export interface LastResortStart extends InstanceName {
  /** The `definedIndex` of the instance. It identifies the address that the agent has confirmed. */
  readonly definedIndex: number;
}

/** Makes instances last resorts until their first results, because their agent has seen them in use before a restore. */
export interface LastResortStartCommand {
  readonly type: "lastResortStart";
  readonly instances: readonly LastResortStart[];
}

export interface LastResortEnd extends InstanceName {
  /** The `lastResortUntilMs` of the instance. It identifies the silence that the evidence is about. */
  readonly untilMs: number;
}

/** Makes silent instances critical before their time is over. Any other instance is ignored. */
export interface LastResortEndCommand {
  readonly type: "lastResortEnd";
  readonly instances: readonly LastResortEnd[];
}

/** Commands for services and instances. */
export type ServiceCommand =
  | ServiceSetCommand
  | ServiceDeleteCommand
  | ServiceStatusCommand
  | PortStatusCommand
  | LastResortStartCommand
  | LastResortEndCommand
  | InstanceSetCommand
  | InstanceDeleteCommand
  | InstanceModeCommand;
