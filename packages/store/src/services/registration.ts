import { findPolicyWithoutSpelling } from "@dister/model/access";
import { isAbsent, isInDoubt } from "@dister/model/services";
import { LIMITS, type ServiceInstance, type ServiceSpec } from "@dister/types";
import type { InstanceSetCommand, ServiceSettings } from "@dister/types/internal";
import { getAccess } from "../core/access-row.ts";
import { conflict, Rejection } from "../core/command.ts";
import { Demand } from "../core/ledger.ts";
import { afterEvent } from "./health.ts";
import { registered, withSecrets, writersAfter } from "./instance-changes.ts";
import { onItsMachine } from "./on-its-machine.ts";
import { assertInstanceRevision, assertServiceRevision } from "./revisions.ts";
import { type Context, ServiceEdit } from "./service-edit.ts";
import { countInstance, countService, type StoredService } from "./services.ts";

/** A change that adds at most this many bytes to the definitions of a service is small. The tag of a new role is an example. */
const SMALL_CHANGE_BYTES_MAX = 128;

/** Registers or replaces complete services. If a name occurs twice, the last definition wins. @returns the number of services. */
export function setServices(context: Context, services: readonly ServiceSpec[]): number {
  const last = new Map(services.map((service) => [service.name, service]));
  register(context, last.values(), { replacesAll: true });
  return last.size;
}

/** Registers service instances, replacing any with the same id. @returns the number of instances in the command. */
export function setInstances(context: Context, { services, ifLease }: Omit<InstanceSetCommand, "type">): number {
  if (ifLease !== undefined) for (const service of services) assertReplaceable(context, service, ifLease);
  register(context, services, { replacesAll: false });
  return services.reduce((sum, { instances }) => sum + instances.length, 0);
}

function assertReplaceable({ state }: Context, { name, instances }: ServiceSpec, ifLease: number): void {
  for (const { id, lease, draining } of instances) {
    const old = state.services.instance({ service: name, id });
    if (old === undefined || isAbsent(old) || old.lease === lease || old.lease === ifLease) continue;
    // The old instance can be replaced if it has drained itself and is ending, or if its lease can no longer be renewed.
    if ((old.operatorMode !== undefined && !draining) || state.leases.get(old.lease ?? 0)?.isInherited) continue;
    throw conflict("ifLease", `another registration has taken instance ${id} of ${name}`);
  }
}

function assertPoliciesAgree({ state }: Context, service: string, spelling: string | undefined): void {
  const policy = findPolicyWithoutSpelling(getAccess(state).roles.values(), { service, spelling });
  if (policy === undefined) return;
  throw conflict(
    "policy",
    `an instance named "${spelling}" would belong to the service ${service}, for which the policy ${policy} allows more. Register it as ${service}, or give the policy the same rule for both names`,
  );
}

/** Checks all services before storing any, so that one rejection rejects the whole command. */
function register(context: Context, services: Iterable<ServiceSpec>, options: { replacesAll: boolean }): void {
  const byName = new Map<string, Registration>();
  for (const given of services) {
    const registration = byName.getOrInsertComputed(given.name, () => new Registration(context, given.name, options));
    registration.add(given);
  }
  for (const registration of byName.values()) registration.assertLeases();
  const demand = new Demand();
  for (const registration of byName.values()) registration.count(demand);
  demand.assertRoom(context, { mayUseReserve: byName.values().every(({ isSmallChange }) => isSmallChange) });
  for (const registration of byName.values()) registration.store();
}

/**
 * The pending changes that one command makes to one service. They are collected with `add` and checked, and the state changes
 * only in `store`.
 */
class Registration {
  readonly #context: Context;
  /** The service before this command; undefined if it is new. */
  readonly #old: StoredService | undefined;
  /**
   * The existing service whose other instances are kept by this registration; undefined if the command creates the service or
   * replaces it completely.
   */
  readonly #base: StoredService | undefined;
  /** The instances that the command registers, by id. */
  readonly #instances = new Map<string, { readonly instance: ServiceInstance; readonly bytes: number }>();
  #settings: ServiceSettings;
  #nextPosition: number;
  /** The number of instances that the service will have. */
  #count: number;
  /** The total size in bytes of the JSON definitions of the service's instances, as it will be after this registration. */
  #bytes: number;

  constructor(context: Context, name: string, { replacesAll }: { replacesAll: boolean }) {
    this.#context = context;
    this.#old = context.state.services.get(name);
    this.#base = replacesAll ? undefined : this.#old;
    this.#settings = this.#base === undefined ? { name } : settingsOf(this.#base.record);
    this.#nextPosition = this.#base?.record.nextPosition ?? 0;
    this.#count = this.#base?.instances.size ?? 0;
    this.#bytes = this.#base?.bytes ?? 0;
  }

  /**
   * Adds settings and instances to the registration.
   * @throws Rejection if a redacted secret has no stored value, if the instances are too many or too large, or if settings
   * alone misspell the name of a service.
   */
  add({ instances, revision, ...given }: ServiceSpec): void {
    if (instances.length === 0) this.#assertSpelling(given.name);
    const settings = { ...this.#settings, ...given };
    // A copy of a service that no longer exists, or never has in this cluster, creates it.
    if (this.#old !== undefined && revision !== undefined) {
      const stored = { settings: this.#old.record, instances: this.#old.instances.values() };
      assertServiceRevision(revision, stored, {
        settings,
        instances: this.#base === undefined ? instances : undefined,
      });
    }
    for (const conditional of instances) {
      if (this.#old !== undefined)
        assertInstanceRevision(given.name, conditional, this.#old.instances.get(conditional.id));
      const { revision: _revision, ...config } = conditional;
      assertPoliciesAgree(this.#context, given.name, config.consul?.name);
      const replaced = this.#replaced(config.id);
      const old = replaced?.instance ?? this.#old?.instances.get(config.id);
      const position = replaced?.instance.position ?? this.#nextPosition++;
      const context = { settings, position, old };
      const definition = withSecrets(config, context);
      // This equals the length of the definition as it is stored in the instance's row.
      const bytes = Buffer.byteLength(JSON.stringify({ ...definition, draining: undefined }));
      const instance = registered(this.#context, definition, context);
      this.#instances.set(config.id, { instance: onItsMachine(this.#context, settings, instance), bytes });
      this.#bytes += bytes - (replaced?.bytes ?? 0);
      if (replaced === undefined) this.#count++;
    }
    this.#settings = settings;
    this.#assertLimits();
  }

  /** Whether the command adds no instance and few bytes, as the winner of an election does so that callers find it. */
  get isSmallChange(): boolean {
    const base = this.#base;
    return this.#count === base?.instances.size && this.#bytes - base.bytes <= SMALL_CHANGE_BYTES_MAX;
  }

  assertLeases(): void {
    for (const { instance } of this.#instances.values()) {
      const { lease: id } = instance;
      if (id === undefined || this.#context.state.leases.has(id)) continue;
      throw new Rejection("DISTER_ERR_LEASE_NOT_FOUND", { id });
    }
  }

  /** Adds to `demand` how this registration will change the resource usage of each owner, once {@link store} carries it out. */
  count(demand: Demand): void {
    const { services } = this.#context.state;
    const old = this.#old;
    countService(demand, writersAfter(old?.record, this.#context), 1);
    for (const stored of this.#instances.values()) countInstance(demand, stored, 1);
    if (old === undefined) return;
    countService(demand, old.record, -1);
    for (const id of (this.#base === undefined ? old.instances : this.#instances).keys()) {
      const instance = old.instances.get(id);
      const bytes = services.instanceBytes({ service: old.record.name, id });
      if (instance !== undefined) countInstance(demand, { instance, bytes }, -1);
    }
  }

  store(): void {
    const { index } = this.#context.state.applied;
    const old = this.#old?.record;
    const edit = new ServiceEdit(this.#context, this.#settings.name);
    const service = this.#context.state.services.setRecord({
      ...this.#settings,
      definedIndex: index,
      modifyIndex: index,
      nextPosition: this.#nextPosition,
      ...writersAfter(old, this.#context),
    });
    if (this.#base === undefined) {
      for (const id of service.instances.keys()) if (!this.#instances.has(id)) edit.deleteInstance(id);
    }
    for (const { instance, bytes } of this.#instances.values()) edit.setInstance(instance, bytes);
    if (this.#settings.lastResort !== old?.lastResort) this.#applyLastResortSetting(service, edit);
    edit.finish();
  }

  /** The Consul API stores a name in lower case, and shows it as it was given. Settings for that spelling would have no effect. */
  #assertSpelling(name: string): void {
    const lower = name.toLowerCase();
    if (this.#old === undefined && this.#context.state.services.get(lower) !== undefined)
      throw invalid("the name of a service without instances", name, `${lower}, as registered`);
  }

  /** The setting also applies to the instances that the command does not name. */
  #applyLastResortSetting({ record, instances }: StoredService, edit: ServiceEdit): void {
    for (const old of instances.values()) {
      const ends = record.lastResort === false && isInDoubt(old);
      const next = onItsMachine(this.#context, record, ends ? afterEvent(this.#context, record, old, "timeUp") : old);
      if (next !== old) edit.setInstance(next);
    }
  }

  /** Returns the instance that a new definition with this id replaces: one from earlier in this command, or else the stored one. */
  #replaced(id: string): { readonly instance: ServiceInstance; readonly bytes: number } | undefined {
    const instance = this.#base?.instances.get(id);
    const { services } = this.#context.state;
    const stored = instance && { instance, bytes: services.instanceBytes({ service: this.#settings.name, id }) };
    return this.#instances.get(id) ?? stored;
  }

  /**
   * Throws if the service would have too many instances, or if their definitions would be too large. The size limit of a single
   * command does not ensure that, because instances from earlier commands add to the size, as do stored secrets that replace
   * redacted ones.
   */
  #assertLimits(): void {
    const field = `service ${this.#settings.name}`;
    if (this.#count > LIMITS.serviceInstancesMax) {
      throw invalid(`${field}, instances`, `${this.#count} instances`, `at most ${LIMITS.serviceInstancesMax}`);
    }
    if (this.#bytes > LIMITS.serviceBytesMax) {
      throw new Rejection("DISTER_ERR_TOO_LARGE", { field, bytes: this.#bytes, allowed: LIMITS.serviceBytesMax });
    }
  }
}

function settingsOf({ name, lastResort, slowStartMs, forgetMs }: ServiceSettings): ServiceSettings {
  const entries = Object.entries({ lastResort, slowStartMs, forgetMs });
  return { name, ...Object.fromEntries(entries.filter(([, value]) => value !== undefined)) };
}

function invalid(field: string, got: string, allowed: string): Rejection {
  return new Rejection("DISTER_ERR_INVALID", { field, got, allowed });
}
