import {
  type InstanceMode,
  type InstanceView,
  isDisterError,
  LIMITS,
  type OperationReply,
  type ServiceChecks,
  type ServiceType,
  type ServiceView,
} from "@dister/types";
import type { Caller, MetadataOptions, WriteOptions } from "./caller.ts";
import type { ReadOptions, WriteResult } from "./kv.ts";
import { checkedName, invalid } from "./settings.ts";

/** Definition of an instance. Numbers can be text, and fields can be undefined, as in replies. */
export interface ServiceNodeDefinition {
  /** Identifies the instance within its service; default: its address. */
  readonly id?: string | undefined;
  /** Tags for the policy `first` and for Prometheus; without control characters. */
  readonly tags?: readonly string[] | undefined;
  /** Custom metadata by name. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
  /** Host name or address, and TCP port; required for all types except `web` and `custom`. */
  readonly host?: string | undefined;
  readonly port?: number | string | undefined;
  /** URL of a `web` check. */
  readonly url?: string | undefined;
  /**
   * Method of a `web` check (`GET`, `HEAD`, or `OPTIONS`), and its headers, one per line; headers are never returned.
   */
  readonly method?: string | undefined;
  readonly headers?: string | undefined;
  /** Expected response of a `web` check: statuses such as `200-299,401`, text in the body, exact body. */
  readonly expect?: string | undefined;
  readonly contains?: string | undefined;
  readonly equals?: string | undefined;
  /** Service name in a `grpc` check. */
  readonly service?: string | undefined;
  /**
   * Login of `mysql`, `pgsql`, and `redis` checks. The password is never returned: six stars, as in replies, keep the
   * stored one.
   */
  readonly user?: string | undefined;
  readonly pass?: string | undefined;
  readonly database?: string | undefined;
  /**
   * True: a `tcp`, `mysql`, `pgsql`, `redis`, or `grpc` check uses TLS. A name: also expects this name in the
   * certificate.
   */
  readonly tls?: boolean | string | undefined;
  /** Milliseconds for which a report of a `ttl` instance is valid. */
  readonly ttl?: number | string | undefined;
  /** Executable of a `custom` check with its arguments; each server must allow it in its configuration. */
  readonly script?: string | undefined;
  /** The exit code of a `custom` check decides instead of its output: 0 is passing, 1 a warning. */
  readonly result?: "exit-code" | undefined;
  /** Milliseconds as critical after which the instance is removed; default: as its service. */
  readonly forget?: number | string | undefined;
  /** Lease that removes the instance when it ends. */
  readonly lease?: number | string | undefined;
  /** Weight for balancing, 0 to 1,000,000, default 100; 0 is never chosen. */
  readonly priority?: number | string | undefined;
  /** Milliseconds between two checks, default 2,000. */
  readonly interval?: number | string | undefined;
  /** Timeout of a check in milliseconds, default 2,000. */
  readonly timeout?: number | string | undefined;
  /** Consecutive successes until the instance is alive, default 1. */
  readonly rise?: number | string | undefined;
  /** Consecutive failures until the instance is dead, default 2. */
  readonly fall?: number | string | undefined;
  /** Maximum random delay of each check, in percent of the interval, 0 to 50, default 10. */
  readonly jitter?: number | string | undefined;
  /** Up to 8 checks in place of the one of the type of the service; without any, `start` is the status for good. */
  readonly checks?: readonly CheckDefinition[] | undefined;
  /** Status before the first check result, default `critical`, and `passing` without checks. */
  readonly start?: "critical" | "passing" | undefined;
  /** Ignored, because checks and modes determine them. Allowed, so that a reply can be registered again. */
  readonly status?: InstanceView["status"] | undefined;
  readonly state?: InstanceView["state"] | undefined;
  readonly retained?: true | undefined;
  readonly since?: string | undefined;
}

type InstanceField =
  | "tags"
  | "meta"
  | "lease"
  | "priority"
  | "forget"
  | "checks"
  | "start"
  | "status"
  | "state"
  | "retained"
  | "since";

/** A check of an instance. Address and timing default to those of the instance. */
export interface CheckDefinition extends Omit<ServiceNodeDefinition, InstanceField> {
  /** Identifies the check within its instance; default: its position, from 1. */
  readonly id?: string | undefined;
  readonly type: ServiceType;
  /** For people. */
  readonly name?: string | undefined;
  readonly notes?: string | undefined;
}

/** Definition of a service. */
export interface ServiceDefinition {
  readonly name: string;
  /** Type of the check of instances without `checks`. */
  readonly type?: ServiceType | undefined;
  /**
   * Mass-failure protection: `off`, or its settings. It starts if more than `percent` (50) fail within `window` ms
   * (60,000), and ends after at most `limit` ms (300,000) if some are passing.
   */
  readonly protect?:
    | "off"
    | {
        readonly percent?: number | string | undefined;
        readonly window?: number | string | undefined;
        readonly limit?: number | string | undefined;
      }
    | undefined;
  /** Milliseconds in which the weight of a recovered instance grows to its full value; default: at once. */
  readonly slowstart?: number | string | undefined;
  /** Milliseconds after which a critical instance is removed, at least 60,000; default: never. */
  readonly forget?: number | string | undefined;
  /** Ignored, like the state of an instance. */
  readonly protection?: ServiceView["protection"] | undefined;
  readonly node: readonly ServiceNodeDefinition[];
}

/** Identifies an instance. */
export interface InstanceName {
  /** Name of the service. */
  readonly name: string;
  readonly id: string;
}

/** Mode of an instance: `draining` and `maintenance` are never chosen, `active` depends on the checks. */
export interface InstanceModeChange extends InstanceName {
  readonly mode: InstanceMode;
}

export interface ModeOptions extends WriteOptions {
  /**
   * Milliseconds to wait after the write until all connected nodes have acknowledged it, 0 to
   * `LIMITS.propagationWaitMsMax`, default 0. Added to `timeoutMs`.
   */
  readonly waitMs?: number;
}

/** The result of a write; with `propagation` if `waitMs` is above 0. */
export type ModeResult = OperationReply<"instance.setMode">;

/** Status report of an application; `status` is 1 (alive) by default. */
export interface ServiceReport {
  readonly name: string;
  /** Identifies the instance by id, or by its registered host and port. */
  readonly id?: string;
  readonly host?: string;
  readonly port?: number | string;
  /** Id of the check; required if the instance has several of type `ttl`. */
  readonly check?: string;
  readonly status?: 0 | 1 | "warning";
  /** Reason for the status, up to 256 characters. */
  readonly output?: string;
}

/** Services. Reads are local by default, see {@link ReadOptions.consistency}. */
export interface ServicesClient {
  /** Returns all services, or those with a prefix, with their instances and states, without passwords. */
  list(options?: ReadOptions & { readonly prefix?: string }): Promise<ServiceView[]>;
  /** Returns one service, or undefined if it does not exist. */
  get(name: string, options?: ReadOptions): Promise<ServiceView | undefined>;
  /**
   * Registers or replaces services atomically. An unchanged instance keeps its state; a new one has its `start` status
   * until its first check result.
   */
  register(services: ServiceDefinition | readonly ServiceDefinition[], options?: WriteOptions): Promise<WriteResult>;
  /**
   * Like {@link register}, but only for the given instances: the other instances of the services remain, and so do
   * `protect`, `slowstart`, and `forget` unless they are set. Here an instance without `host` and `url` requires an `id`.
   */
  registerInstances(
    services: ServiceDefinition | readonly ServiceDefinition[],
    options?: WriteOptions,
  ): Promise<WriteResult>;
  /** Removes instances atomically; missing instances are ignored. A service without settings ends with its last instance. */
  removeInstances(instances: InstanceName | readonly InstanceName[], options?: WriteOptions): Promise<WriteResult>;
  /**
   * Sets the mode of instances atomically. The mode persists across registrations.
   * @throws DisterError `DISTER_ERR_INSTANCE_NOT_FOUND`.
   */
  setMode(changes: InstanceModeChange | readonly InstanceModeChange[], options?: ModeOptions): Promise<ModeResult>;
  /**
   * Returns the check results of each instance that the leader has received.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`.
   */
  checks(name: string, options?: MetadataOptions): Promise<ServiceChecks>;
  /**
   * Reports the status of an instance with a `ttl` check. A report is valid for the `ttl` of the instance, so repeat it
   * several times within this time.
   */
  report(report: ServiceReport | readonly ServiceReport[], options?: WriteOptions): Promise<void>;
  /** Removes services by name, atomically; missing services are ignored. */
  remove(names: string | readonly string[], options?: WriteOptions): Promise<WriteResult>;
}

export function servicesClient(caller: Caller): ServicesClient {
  return {
    async list(options = {}) {
      const query = { prefix: options.prefix || undefined, consistency: options.consistency };
      return Object.values(await caller.call("service.all", { query }, options));
    },
    async get(name, options = {}) {
      const query = { name: checkedName(name), consistency: options.consistency };
      try {
        return await caller.call("service.get", { query }, options);
      } catch (error) {
        if (isDisterError(error, "DISTER_ERR_SERVICE_NOT_FOUND")) return undefined;
        throw error;
      }
    },
    register: (services, options) => caller.call("service.set", { body: [services].flat() }, options),
    registerInstances: (services, options) => caller.call("instance.set", { body: [services].flat() }, options),
    removeInstances: (instances, options) => caller.call("instance.delete", { body: [instances].flat() }, options),
    async setMode(changes, { waitMs = 0, ...options } = {}) {
      const holdMs = checkedWait(waitMs);
      const query = { wait: holdMs || undefined };
      return caller.call("instance.setMode", { query, body: [changes].flat(), holdMs }, options);
    },
    checks: async (name, options) => caller.call("check.list", { query: { name: checkedName(name) } }, options),
    async report(reports, options) {
      await caller.call("check.report", { body: [reports].flat() }, options);
    },
    remove: (names, options) => caller.call("service.delete", { body: [names].flat() }, options),
  };
}

function checkedWait(waitMs: number): number {
  if (Number.isSafeInteger(waitMs) && waitMs >= 0 && waitMs <= LIMITS.propagationWaitMsMax) return waitMs;
  throw invalid("waitMs", String(waitMs), `an integer of milliseconds from 0 to ${LIMITS.propagationWaitMsMax}`);
}
