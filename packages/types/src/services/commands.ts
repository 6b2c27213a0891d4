import type { Status } from "../cluster/node-info.ts";
import type { InstanceMode } from "./records.ts";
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
}

/** Sets the mode of instances atomically; fails if an instance is missing. */
export interface InstanceModeCommand {
  readonly type: "instanceMode";
  readonly changes: readonly ModeChange[];
}

/** A check result for one instance. */
export interface StatusChange extends InstanceName {
  /** `definedIndex` of the checked instance; results for an older definition are ignored. */
  readonly definedIndex: number;
  /** Null: discard the result, as if the instance had never been checked. */
  readonly status: Status | null;
  /**
   * With status 0: the instance responded, even if only by refusing the connection. This rules out a failure of the
   * network or the observer, so mass-failure protection does not retain the instance. Requires state version 2.
   */
  readonly reachable?: true;
  /** With status 1: a check has a warning. */
  readonly warning?: true;
}

/** Changes the status of instances and reevaluates every protected service, including those without a change. Without any
 * change, also removes the instances that have been critical for as long as `forget` of their services allows. */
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
