import type { CheckConfig } from "./check-schema.ts";
import type { InstanceConfig, ServiceSpec } from "./service-schema.ts";

/** Modes of an instance; only `active` instances can be chosen. */
export const INSTANCE_MODES = Object.freeze(["active", "draining", "maintenance"] as const);
/** Whether an instance is in use, or was taken out by an operator or its process. */
export type InstanceMode = (typeof INSTANCE_MODES)[number];

/**
 * The statuses of a check, from best to worst. `critical` ranks last, so one failed check decides even while others have no
 * result.
 */
export const CHECK_STATUSES = Object.freeze(["passing", "warning", "unknown", "critical"] as const);
/** The result of a check; `unknown` before the first one. */
export type CheckStatus = (typeof CHECK_STATUSES)[number];

/**
 * The state of an instance as users see it. It is `absent` if the instance was registered with `installed` and its lease has
 * ended. Otherwise it is `draining` or `maintenance` if the instance is in that mode, and otherwise the status of its checks.
 */
export type InstanceState = CheckStatus | "draining" | "maintenance" | "absent";

/**
 * What the cluster knows about an instance. docs/guides/health-checks.md shows the transitions.
 * - `unknown`: its checks have no result yet.
 * - `passing`, `warning`: its checks succeed.
 * - `unreachable`: it was in use when a check or the leader got no answer, or a check could no longer run. It is a last resort.
 * - `silent`: it was in use when its lease, its agent, or its reports ended. It is a last resort for a limited time.
 * - `critical`: it has failed, or is no last resort for another reason.
 */
export const HEALTH_STATES = Object.freeze([
  "unknown",
  "passing",
  "warning",
  "unreachable",
  "silent",
  "critical",
] as const);
export type Health = (typeof HEALTH_STATES)[number];

/** What the checks of a machine say if they do not pass: one has failed, or has no result. */
export const MACHINE_CHECK_RESULTS = Object.freeze(["critical", "unknown"] as const);

/** What the leader has found at the port of an instance whose agent or program is silent. */
export const PORT_FAILURES = Object.freeze(["refused", "unreachable"] as const);
export type PortFailure = (typeof PORT_FAILURES)[number];

/** The replicated result of one check. */
export interface CheckState {
  /** The id of the check, as `checksOf` assigns it. */
  readonly id: string;
  readonly status: CheckStatus;
  /** Log time at which the check got this status; 0 while it is unknown. */
  readonly statusChangedAtMs: number;
  /** When the check got its current status, by the wall clock, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** Reason for the status, at most `LIMITS.checkOutputCharsMax` characters. */
  readonly output: string;
  /**
   * The log time at which a `ttl` check expires. A new leader sets this field, and the next result of the check clears it.
   * Changes of this field cause no watch event.
   */
  readonly endsAtMs?: number;
}

/**
 * The names of the tokens that wrote a service or an instance. Check results do not change them, and only the list of checks
 * returns them.
 */
export interface Writers {
  /**
   * The name of the first token that has registered the service or instance since its creation. Absent if no registration had a
   * token.
   */
  readonly owner?: string;
  /**
   * The name of the token that last registered the service or instance, or changed its mode. Absent if that command had no token.
   */
  readonly author?: string;
}

/**
 * An instance in the state machine: its definition and its state. Three independent fields decide whether callers get it: its
 * `health`, its `mode`, and `machineChecks`. The other fields record their causes and times.
 */
export interface ServiceInstance extends Readonly<Omit<InstanceConfig, "draining" | "revision">>, Writers {
  /** One state for each check, in the order of their definitions. */
  readonly checkStates: readonly CheckState[];
  readonly health: Health;
  /** Present while the checks of the instance's machine do not pass. */
  readonly machineChecks?: (typeof MACHINE_CHECK_RESULTS)[number];
  /**
   * The index of the log entry that last defined what the instance's checks test, or started them again. Check results for another
   * index are ignored.
   */
  readonly definedIndex: number;
  /**
   * Log time of the last status change by checks; 0 for none. If the service has `forgetMs`, registering a critical instance
   * again counts as a change.
   */
  readonly statusChangedAtMs: number;
  /**
   * The wall-clock time of the last status change by checks, in milliseconds since 1970; 0 if there was none. For an absent
   * instance, it is the time at which the instance became absent.
   */
  readonly sinceMs: number;
  /**
   * The current mode of the instance. It is the mode that an operator has set; otherwise it is `draining` while the process that
   * holds the instance's lease drains the instance, or while the instance's machine is drained.
   */
  readonly mode: InstanceMode;
  /** Present while the holder of the instance's lease drains it: the mode that the instance would have without this drain. */
  readonly operatorMode?: InstanceMode;
  /** Present if the instance is `draining` only because its whole machine, or the zone in its own `meta`, is drained. */
  readonly machineDrained?: true;
  /** The zone of the instance's machine, if it has one. A `zone` in the instance's own `meta` takes precedence. */
  readonly machineZone?: string;
  /** Present while the instance is critical because the agent on its machine has stopped renewing its lease. */
  readonly away?: true;
  /**
   * Present while the instance does not pass because the leader could not connect to its port while its agent was silent. The
   * results of its checks stay as the agent has last reported them.
   */
  readonly portFailure?: PortFailure;
  /** Present exactly while the instance is `silent`: the log time at which it becomes `critical`. */
  readonly lastResortUntilMs?: number;
  /**
   * Present if the instance's lease has ended, and the instance is kept only for callers that find no other instance, or for its
   * mode. It counts as absent, and no list shows it.
   */
  readonly expired?: true;
  /**
   * Present if an operator has drained an `expired` instance, or has put it into maintenance. Until this log time, an instance that
   * registers with the same id gets that mode.
   */
  readonly modeKeptUntilMs?: number;
  /** The sort key of the instance within its service. There may be gaps. */
  readonly position: number;
}

/** What a registration defines for a service as a whole. */
export type ServiceSettings = Omit<ServiceSpec, "instances" | "revision">;

/** A service in the state machine, without its instances, which are records of their own. */
export interface ServiceRecord extends ServiceSettings, Writers {
  /** Index of the entry that last registered the service, or added or removed an instance. */
  readonly definedIndex: number;
  /** Index of the entry that last changed the service or one of its instances. */
  readonly modifyIndex: number;
  /** Position of the next new instance. */
  readonly nextPosition: number;
}

/** A service with its instances, sorted by position. */
export interface Service extends ServiceRecord {
  readonly instances: readonly ServiceInstance[];
}

/** An instance after and before a change; null where it does not exist. */
export interface InstanceChange<Instance = ServiceInstance> {
  readonly id: string;
  readonly instance: Instance | null;
  readonly previous: Instance | null;
}

/** The state of an instance that the choice of instances depends on. */
export type BalancingState = Pick<
  ServiceInstance,
  "position" | "definedIndex" | "mode" | "health" | "machineChecks" | "sinceMs"
>;

/** An instance as API replies show it: its definition without secrets, and its current state. */
export interface InstanceView extends Readonly<Omit<InstanceConfig, "checks">> {
  readonly checks: readonly CheckConfig[];
  /** Whether the instance gets requests, and not only as a last resort. */
  readonly inUse: boolean;
  readonly state: InstanceState;
  /** Present if the instance does not pass, but may still work. Callers get it only if no other instance is available. */
  readonly lastResort?: true;
  /** Time of the last status change by checks, or at which it became absent. ISO 8601 in UTC; missing before the first result. */
  readonly since?: string;
  /** The `zone` in its own `meta`, or else the zone of its machine. Missing if it has neither. */
  readonly zone?: string;
}

/** A service as API replies show it. */
export interface ServiceView extends Readonly<ServiceSettings> {
  /** Only from a read with `revisions`. A write that has it undoes no later change of the settings, and removes no later instance. */
  readonly revision?: string | undefined;
  readonly instances: readonly InstanceView[];
}
