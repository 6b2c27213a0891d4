import { compareText, isForgotten } from "@dister/model";
import {
  type InstanceName,
  type LeaseId,
  LIMITS,
  type ModeChange,
  type Service,
  type ServiceConfig,
  type ServiceInstance,
  type StatusChange,
} from "@dister/types";
import { type ApplyContext, Rejection } from "../core/command.ts";
import type { LeaseIds } from "../core/fields.ts";
import { type Moment, protectedService } from "./protection.ts";
import { registered, withInstances, withMode, withoutInstances, withResult } from "./service-changes.ts";
import { definitionJson } from "./service-row.ts";
import type { Services } from "./services.ts";

/** The part of the state that services use. */
export interface ServicesState extends LeaseIds {
  readonly services: Services;
}

type Context = ApplyContext<ServicesState>;

/** Applies one command for services. The methods return the number of changed services or instances. */
export class ServiceApplier {
  readonly #state: Context["state"];
  readonly #events: Context["events"];
  readonly #wallMs: number;

  constructor({ state, events, wallMs }: Context) {
    this.#state = state;
    this.#events = events;
    this.#wallMs = wallMs;
  }

  /** Removes the instances that depend on a lease. */
  endLease(lease: LeaseId): void {
    for (const name of this.#state.services.ofLease(lease).sort(compareText)) {
      const { node } = this.#state.services.get(name)!;
      const ended = node.filter((instance) => instance.lease === String(lease));
      this.instanceDelete(ended.map(({ id }) => ({ service: name, id })));
    }
  }

  serviceSet(services: readonly ServiceConfig[]): number {
    const last = new Map(services.map((service) => [service.name, service]));
    const { services: known } = this.#state;
    const made = [...last.values()].map((given) => registered(given, known.get(given.name), this.#moment));
    this.#putDefined(made);
    return made.length;
  }

  instanceSet(services: readonly ServiceConfig[]): number {
    const made = new Map<string, Service>();
    for (const given of services) {
      made.set(
        given.name,
        withInstances(given, made.get(given.name) ?? this.#state.services.get(given.name), this.#moment),
      );
    }
    this.#putDefined([...made.values()]);
    return services.reduce((sum, { node }) => sum + node.length, 0);
  }

  instanceDelete(instances: readonly InstanceName[]): number {
    let changed = 0;
    for (const [name, ids] of idsByService(instances)) {
      const old = this.#state.services.get(name);
      if (old === undefined) continue;
      const left = withoutInstances(old, ids, this.#moment);
      const removed = old.node.length - (left?.node.length ?? 0);
      if (removed === 0) continue;
      changed += removed;
      if (left === undefined) this.serviceDelete([name]);
      else this.#put(left, definitionJson(left));
    }
    return changed;
  }

  instanceMode(changes: readonly ModeChange[]): number {
    const known = new Map<string, ReadonlySet<string>>();
    for (const { service: name, id } of changes) {
      const ids = known.get(name) ?? new Set(this.#state.services.get(name)?.node.map((instance) => instance.id));
      if (!ids.has(id)) throw new Rejection("DISTER_ERR_INSTANCE_NOT_FOUND", { name, id });
      known.set(name, ids);
    }
    return this.#changeInstances(changes, (instance, { mode }) => withMode(instance, mode));
  }

  serviceDelete(names: readonly string[]): number {
    let changed = 0;
    for (const name of names) {
      if (this.#state.services.get(name) === undefined) continue;
      this.#serviceEvent(name, null);
      this.#state.services.delete(name);
      changed++;
    }
    return changed;
  }

  serviceStatus(changes: readonly StatusChange[]): number {
    const timed = this.#state.services.timedNames();
    const changed = this.#changeInstances(changes, (instance, change) =>
      instance.definedIndex === change.definedIndex ? withResult(instance, change, this.#moment) : undefined,
    );
    // Log time has advanced for all services.
    if (changes.length === 0) for (const name of timed) this.#forget(name);
    for (const name of timed) this.#endProtection(name);
    return changed;
  }

  /**
   * Changes instances in place.
   * @param change - returns undefined for an unchanged instance.
   */
  #changeInstances<C extends InstanceName>(
    changes: readonly C[],
    change: (instance: ServiceInstance, change: C) => ServiceInstance | undefined,
  ): number {
    // Grouped by service, so that a large service is copied and written, and emits an event, once per command.
    const copies = new Map<string, Copy>();
    const updated = new Map<string, ServiceInstance[]>();
    let changed = 0;
    for (const one of changes) {
      const { service: name, id } = one;
      // Also cache services without an effective change: there can be thousands of changes for them.
      const { node, positions } = copies.get(name) ?? copyOf(this.#state.services.get(name));
      copies.set(name, { node, positions });
      const at = positions.get(id);
      const next = at === undefined ? undefined : change(node[at]!, one);
      if (at === undefined || next === undefined) continue;
      node[at] = next;
      updated.set(name, node);
      changed++;
    }
    const moment = this.#moment;
    for (const [name, node] of updated) {
      const service = { ...this.#state.services.get(name)!, node, modifyIndex: moment.index };
      this.#put(protectedService(service, moment));
    }
    return changed;
  }

  /**
   * Ends the protection of a service if its time is over. Without a change to the service, time has no other effect.
   */
  #endProtection(name: string): void {
    const moment = this.#moment;
    const service = this.#state.services.get(name);
    if (service === undefined || service.protectedMs === 0) return;
    const evaluated = protectedService(service, moment);
    if (evaluated.protectedMs === 0) this.#put({ ...evaluated, modifyIndex: moment.index });
  }

  /** Removes instances that have been critical for too long. */
  #forget(name: string): void {
    const service = this.#state.services.get(name)!;
    const gone = service.node.filter((instance) => isForgotten(instance, service, this.#state.logTimeMs));
    this.instanceDelete(gone.map(({ id }) => ({ service: name, id })));
  }

  get #moment(): Moment {
    return { index: this.#state.applied.index, timeMs: this.#state.logTimeMs, wallMs: this.#wallMs };
  }

  /** Checks all services before storing any, so that one rejection rejects the whole command. */
  #putDefined(services: readonly Service[]): void {
    for (const { lease } of services.flatMap(({ node }) => node)) {
      if (lease === undefined || this.#state.leases.has(Number(lease))) continue;
      throw new Rejection("DISTER_ERR_LEASE_NOT_FOUND", { id: lease });
    }
    const definitions = services.map(checkedDefinition);
    for (const [at, service] of services.entries()) this.#put(service, definitions[at]);
  }

  /** @param definition - if the definition has changed, not only the state of the instances. */
  #put(service: Service, definition?: string): void {
    this.#serviceEvent(service.name, service);
    this.#state.services.set(service, definition);
  }

  /** Call this before the state changes. */
  #serviceEvent(name: string, service: Service | null): void {
    const previous = this.#state.services.get(name) ?? null;
    this.#state.serviceLogId = this.#state.appliedLogId;
    this.#events.push({ type: "service", logId: this.#state.appliedLogId, name, service, previous });
  }
}

/** A copy of the instances of a service for changes, with their positions by id. */
interface Copy {
  readonly node: ServiceInstance[];
  readonly positions: ReadonlyMap<string, number>;
}

function copyOf(service: Service | undefined): Copy {
  const node = [...(service?.node ?? [])];
  return { node, positions: new Map(node.map(({ id }, at) => [id, at])) };
}

/**
 * Returns the definition of a service. Restored secrets and separately added instances can make it larger than any command.
 * @throws Rejection `DISTER_ERR_TOO_LARGE`.
 */
function checkedDefinition(service: Service): string {
  const definition = definitionJson(service);
  const [bytes, allowed] = [Buffer.byteLength(definition), LIMITS.serviceBytesMax];
  if (bytes <= allowed) return definition;
  throw new Rejection("DISTER_ERR_TOO_LARGE", { field: `service ${service.name}`, bytes, allowed });
}

function idsByService(instances: readonly InstanceName[]): Map<string, Set<string>> {
  const byService = new Map<string, Set<string>>();
  for (const { service, id } of instances) {
    const ids = byService.get(service) ?? new Set();
    byService.set(service, ids.add(id));
  }
  return byService;
}
