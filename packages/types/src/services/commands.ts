import type { LeaseId } from "../base/ids.ts";
import type { CheckStatus, InstanceMode } from "./records.ts";
import type { ServiceConfig } from "./service-schema.ts";

/** Registers or replaces complete services atomically. */
export interface ServiceSetCommand {
  readonly type: "serviceSet";
  readonly services: readonly ServiceConfig[];
}

/** Removes services by name, atomically; missing services are ignored. */
export interface ServiceDeleteCommand {
  readonly type: "serviceDelete";
  readonly names: readonly string[];
}

/** Registers or replaces instances atomically; other instances of their services do not change. */
export interface InstanceSetCommand {
  readonly type: "instanceSet";
  /** Missing services are created; the type of a service cannot change while instances use it. */
  readonly services: readonly ServiceConfig[];
  /** Fails if another process uses one of the instances: it has neither this lease nor that of its new definition. */
  readonly ifLease?: LeaseId | undefined;
}

/** Identifies an instance by service name and instance id. */
export interface InstanceName {
  readonly service: string;
  readonly id: string;
}

/** Removes instances atomically; missing instances are ignored. A service without settings ends with its last instance. */
export interface InstanceDeleteCommand {
  readonly type: "instanceDelete";
  readonly instances: readonly InstanceName[];
}

export interface ModeChange extends InstanceName {
  readonly mode: InstanceMode;
  /** The holder of this lease starts its own drain, or ends it with `active`. Ignored unless the instance has the lease. */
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
  /** `definedIndex` of the checked instance; results for an older definition are ignored. */
  readonly definedIndex: number;
  /** `unknown` discards the result. If no check of the instance has one then, it is as if it had never been checked. */
  readonly status: CheckStatus;
  /** At most `LIMITS.checkOutputCharsMax` characters; default: none. */
  readonly output?: string;
  /**
   * With `critical`: the instance responded, even if only by refusing the connection. This rules out a failure of the
   * network or the observer, so mass-failure protection does not retain the instance.
   */
  readonly reachable?: true;
}

/**
 * Changes the status of checks in order, and reevaluates every protected service, including those without a change. Without
 * any change, also removes the instances that have been critical for as long as their `forget` allows and the
 * machines that have been away for too long, and ends the last resorts whose time is over.
 */
export interface ServiceStatusCommand {
  readonly type: "serviceStatus";
  readonly changes: readonly StatusChange[];
}

/** Commands for services and instances. */
export type ServiceCommand =
  | ServiceSetCommand
  | ServiceDeleteCommand
  | ServiceStatusCommand
  | InstanceSetCommand
  | InstanceDeleteCommand
  | InstanceModeCommand;
