import type { ServiceInstance } from "@dister/types";
import type { InstanceChange, ServiceRecord } from "@dister/types/internal";
import type { ApplyContext } from "../core/command.ts";
import type { ServicesState } from "./services.ts";

export type Context = ApplyContext<ServicesState>;

/**
 * Collects the changes that one command makes to one service. Each method changes the state immediately. At the end, call
 * `finish` or `remove`, which emits a single event for all changes.
 */
export class ServiceEdit {
  readonly #context: Context;
  readonly #name: string;
  readonly #previous: ServiceRecord | null;
  readonly #changes = new Map<string, InstanceChange>();
  readonly #isExpiry: boolean;

  /**
   * @param isExpiry - true if this edit removes instances, or marks them as not running (`absent`), because their leases have
   * expired.
   */
  constructor(context: Context, name: string, isExpiry = false) {
    this.#isExpiry = isExpiry;
    this.#context = context;
    this.#name = name;
    this.#previous = context.state.services.get(name)?.record ?? null;
  }

  /** Adds or replaces an instance. @param bytes - the size of its definition; omit it if the definition has not changed. */
  setInstance(instance: ServiceInstance, bytes?: number): void {
    const { services } = this.#context.state;
    const service = this.#name;
    this.#addChange(instance.id, instance);
    services.setInstance({ service, instance, bytes: bytes ?? services.instanceBytes({ service, id: instance.id }) });
  }

  deleteInstance(id: string): void {
    this.#addChange(id, null);
    this.#context.state.services.deleteInstance({ service: this.#name, id });
  }

  /** Updates the service's record, and emits one event for all changes. */
  finish(fields: Partial<ServiceRecord> = {}): void {
    const { services, applied } = this.#context.state;
    const service = services.get(this.#name)!;
    services.setRecord({ ...service.record, ...fields, modifyIndex: applied.index });
    this.#emit(service.record);
  }

  /** Removes the service with all its instances. */
  remove(): void {
    const { services } = this.#context.state;
    for (const id of services.get(this.#name)!.instances.keys()) this.deleteInstance(id);
    services.deleteRecord(this.#name);
    this.#emit(null);
  }

  #addChange(id: string, instance: ServiceInstance | null): void {
    const { previous = this.#context.state.services.instance({ service: this.#name, id }) ?? null } =
      this.#changes.get(id) ?? {};
    this.#changes.set(id, { id, instance, previous });
  }

  #emit(service: ServiceRecord | null): void {
    const { state, events, wallMs } = this.#context;
    const logId = state.appliedLogId;
    const instances = [...this.#changes.values()].sort(compareChanges);
    state.serviceLogId = logId;
    const previous = this.#previous;
    const event = { type: "service", logId, name: this.#name, service, previous, instances, wallMs } as const;
    events.push(this.#isExpiry ? { ...event, isExpiry: true } : event);
  }
}

/**
 * Sorts the changes of an event by position, with deletions last. Unsorted, their order would depend on when a node loaded its
 * state.
 */
function compareChanges(a: InstanceChange, b: InstanceChange): number {
  const byKind = Number(a.instance === null) - Number(b.instance === null);
  return byKind || (a.instance ?? a.previous)!.position - (b.instance ?? b.previous)!.position;
}
