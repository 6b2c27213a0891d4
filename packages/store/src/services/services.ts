import { compareText, forgets } from "@dister/model";
import type { LeaseId, Service } from "@dister/types";
import { Attachments } from "../core/attachments.ts";
import { RowMap, type Rows } from "../core/row-map.ts";
import { SortedMap } from "../core/sorted-map.ts";
import type { DefinitionRow } from "./service-row.ts";

/** Memory of the objects of a service per byte of its definition. */
const DEFINITION_FACTOR = 4;

/** All services by name, their approximate memory, and which of them change with time. */
export class Services {
  readonly definitions: RowMap<string, DefinitionRow> = new RowMap();
  readonly #byName = new SortedMap<Service>();
  readonly #bytesOf = new Map<string, number>();
  readonly #timed = new Set<string>();
  readonly #ofLease = new Attachments();
  #bytes = 0;

  get size(): number {
    return this.#byName.size;
  }

  get rows(): Rows<Service> {
    return this.#byName.rows;
  }

  /** Approximate memory. */
  get bytes(): number {
    return this.#bytes;
  }

  get(name: string): Service | undefined {
    return this.#byName.get(name);
  }

  /** @param definition - its JSON, unless only the state of the instances has changed. */
  set(service: Service, definition?: string): void {
    const { name, protectedMs } = service;
    if (definition !== undefined) this.#attach(service);
    this.#byName.set(service);
    if (protectedMs > 0 || forgets(service)) this.#timed.add(name);
    else this.#timed.delete(name);
    if (definition === undefined) return;
    this.definitions.set(name, { name, definition, definedIndex: service.definedIndex });
    const bytes = Buffer.byteLength(definition) * DEFINITION_FACTOR;
    this.#bytes += bytes - (this.#bytesOf.get(name) ?? 0);
    this.#bytesOf.set(name, bytes);
  }

  delete(name: string): boolean {
    const old = this.#byName.get(name);
    if (old === undefined) return false;
    for (const { lease } of old.node) this.#ofLease.delete(Number(lease), name);
    this.#byName.delete(name);
    this.definitions.delete(name);
    this.#timed.delete(name);
    this.#bytes -= this.#bytesOf.get(name)!;
    this.#bytesOf.delete(name);
    return true;
  }

  /** Names of the services with instances that depend on a lease. */
  ofLease(lease: LeaseId): string[] {
    return this.#ofLease.of(lease);
  }

  #attach({ name, node }: Service): void {
    for (const { lease } of this.#byName.get(name)?.node ?? []) this.#ofLease.delete(Number(lease), name);
    for (const { lease } of node) if (lease !== undefined) this.#ofLease.add(Number(lease), name);
  }

  /** Sorted by name. */
  values(): Service[] {
    return this.#byName.values();
  }

  /** Names of the services that are protected, or may have instances to forget, sorted. */
  timedNames(): string[] {
    return [...this.#timed].sort(compareText);
  }
}
