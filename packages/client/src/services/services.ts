import { compareText } from "@dister/model/collections";
import { grantedNames, grantedPrefixes } from "@dister/model/deploys";
import { isDisterError, LIMITS } from "@dister/types";
import type { InstanceMode, OperationReply } from "@dister/types/internal";
import {
  type Caller,
  itemsOf,
  METADATA_OPTIONS,
  type MetadataOptions,
  WRITE_OPTIONS,
  type WriteOptions,
} from "../connection/caller.ts";
import { ownToken } from "../connection/own-token.ts";
import { assertConditions, checkedInteger, checkedName } from "../connection/settings.ts";
import { READ_OPTIONS, type ReadOptions, type RevisionsOption, type WriteResult } from "../kv/kv.ts";
import type { Service, ServiceChecks, ServiceDefinition } from "./instances.ts";

/** Identifies an instance. */
export interface InstanceName {
  /** Name of the service. */
  readonly name: string;
  readonly id: string;
}

/** Mode of an instance: `draining` and `maintenance` are never chosen, `active` depends on the checks. */
export interface InstanceModeChange extends InstanceName {
  readonly mode: InstanceMode;
  /**
   * The id of a lease. A drain that is set with it lasts only as long as that lease. The change is ignored unless the instance is
   * attached to this lease.
   */
  readonly lease?: number;
}

/** Options of `services.setMode`, `nodes.drain`, and `nodes.resume`. */
export interface ModeOptions extends WriteOptions {
  /**
   * Milliseconds to wait after the write until all nodes, and the callers that use `fetch`, have acknowledged it, 0 to
   * `LIMITS.propagationWaitMsMax`, default 0. Added to `timeoutMs`.
   */
  readonly waitMs?: number;
  /**
   * The minimum wait in milliseconds when an instance is taken out of use, which gives callers that use DNS time to notice. It is
   * part of `waitMs`; default 1,000.
   */
  readonly minWaitMs?: number | undefined;
}

export const MODE_OPTIONS = ["waitMs", "minWaitMs", ...WRITE_OPTIONS] as const;

/**
 * Returns the call parameters that make a node delay its reply to a mode change, such as a drain, until the callers of the
 * instances have acknowledged the change.
 */
export function modeInput<Names extends object>(names: Names, { waitMs = 0, minWaitMs }: ModeOptions) {
  const wait = checkedInteger("waitMs", waitMs, 0, LIMITS.propagationWaitMsMax) || undefined;
  return { query: { ...names, minWaitMs }, waitMs: wait };
}

/**
 * The result of changing the mode of instances. If `waitMs` is above 0, its field `propagation` says how many nodes and callers
 * have acknowledged the change, and which have not.
 */
export type ModeResult = OperationReply<"instance.setMode">;

/** What an application says about one of its instances. */
export interface ServiceReport extends InstanceName {
  /** Id of the check; required if the instance has several of type `ttl`. */
  readonly check?: string;
  /** Default: `passing`. With `warning`, the instance stays in use. */
  readonly status?: "passing" | "warning" | "critical";
  /** Reason for the status, up to 256 characters. */
  readonly output?: string;
}

/** Services. Reads are local by default, see {@link ReadOptions.consistency}. */
export interface ServicesClient {
  /** Returns all services, or those with a prefix, with their instances and states, without passwords. */
  list(options?: ReadOptions & { readonly prefix?: string }): Promise<Service[]>;
  /** Returns the services that the token can read. Unlike {@link list}, it needs no right for all services. */
  listReadable(options?: ReadOptions): Promise<Service[]>;
  /** Returns one service, or undefined if it does not exist. */
  get(name: string, options?: ReadOptions & RevisionsOption): Promise<Service | undefined>;
  /**
   * Registers instances atomically, and creates their services. Other instances remain, and so do the settings that a definition
   * leaves out. An unchanged instance keeps its state; a new one has its `start` status until its first check result. An instance
   * without `host` requires an `id`.
   */
  register(services: ServiceDefinition | readonly ServiceDefinition[], options?: WriteOptions): Promise<WriteResult>;
  /** Like {@link register}, but removes the instances and the settings that a definition leaves out. */
  replace(services: ServiceDefinition | readonly ServiceDefinition[], options?: WriteOptions): Promise<WriteResult>;
  /**
   * Removes instances atomically; missing instances are ignored. A service is removed with its last instance, unless it has
   * settings of its own, such as `lastResort`.
   */
  removeInstances(instances: InstanceName | readonly InstanceName[], options?: WriteOptions): Promise<WriteResult>;
  /**
   * Sets the mode of an instance, for example to `draining`. Unless the change has a `lease`, an instance keeps that
   * mode when it is registered again.
   * @throws DisterError `DISTER_ERR_INSTANCE_NOT_FOUND`; `DISTER_ERR_CONFLICT` for `active` without a `lease`, while the machine or
   * the process of the instance drains it.
   */
  setMode(change: InstanceModeChange, options?: ModeOptions): Promise<ModeResult>;
  /**
   * Returns the check results of each instance that the leader has received.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`.
   */
  checks(name: string, options?: MetadataOptions): Promise<ServiceChecks>;
  /**
   * Reports the status of an instance with a `ttl` check. A report is valid for the `ttlMs` of the check, so repeat it
   * several times within this time.
   */
  report(report: ServiceReport, options?: WriteOptions): Promise<void>;
  /** Removes services by name, atomically; missing services are ignored. */
  remove(names: string | readonly string[], options?: WriteOptions): Promise<WriteResult>;
}

/** Returns the definitions as a list. The node validates their fields, but never sees one that is undefined. */
function definitions(services: ServiceDefinition | readonly ServiceDefinition[]): ServiceDefinition[] {
  const list = [services].flat();
  for (const service of list) assertConditions(service, ["revision"]);
  for (const instance of list.flatMap((service) => service?.instances ?? []))
    assertConditions(instance, ["lease", "revision"]);
  return list;
}

export function servicesClient(caller: Caller): ServicesClient {
  return {
    async list(options = {}) {
      const query = { prefix: options.prefix || undefined, limit: 0, consistency: options.consistency };
      return await caller.call("service.list", { query }, options, ["prefix", ...READ_OPTIONS]).then(itemsOf);
    },
    async listReadable(options = {}) {
      const { rules } = ownToken(await caller.call("token.self", {}, options, READ_OPTIONS));
      const services = servicesClient(caller);
      const lists = await Promise.all([
        ...grantedPrefixes(rules, "service:read").map((prefix) => services.list({ ...options, prefix })),
        ...grantedNames(rules, "service:read").map(async (name) => (await services.get(name, options)) ?? []),
      ]);
      return lists.flat().sort((a, b) => compareText(a.name, b.name));
    },
    async get(name, options = {}) {
      const query = { name: checkedName(name), consistency: options.consistency, revisions: options.revisions };
      try {
        return await caller.call("service.get", { query }, options, [...READ_OPTIONS, "revisions"]);
      } catch (error) {
        if (isDisterError(error, "DISTER_ERR_SERVICE_NOT_FOUND")) return undefined;
        throw error;
      }
    },
    register: async (services, options) => caller.call("service.setMany", { body: definitions(services) }, options),
    replace: async (services, options) =>
      caller.call("service.setMany", { query: { replace: true }, body: definitions(services) }, options),
    removeInstances: (instances, options) => caller.call("instance.deleteMany", { body: [instances].flat() }, options),
    async setMode({ name, id, ...body }, options = {}) {
      assertConditions(body, ["lease"]);
      return caller.call("instance.setMode", { body, ...modeInput({ name, id }, options) }, options, MODE_OPTIONS);
    },
    checks: async (name, options) =>
      caller.call("check.list", { query: { name: checkedName(name) } }, options, METADATA_OPTIONS),
    async report({ name, id, ...body }, options) {
      await caller.call("check.report", { query: { name, id }, body }, options);
    },
    remove: (name, options) => caller.call("service.delete", { query: { name } }, options),
  };
}
