import { LIMITS } from "@dister/types";
import type { InstanceChange, ServiceChange, ServiceRecord } from "@dister/types/internal";
import { valueBytes } from "../watches/change-queue.ts";
import { PendingChanges } from "./pending-changes.ts";

/** Memory of a value without instances, and of each instance in it. */
const VALUE_BYTES = 4_096;
const INSTANCE_BYTES = 700;

interface Entry<Value> {
  readonly name: string;
  readonly variant: string;
  readonly pending: PendingChanges;
  value: Value | undefined;
  bytes: number;
}

/**
 * Caches values that a node derives from the instances of services, such as balancers. When instances change, a cached value is
 * updated only at its next use. Until then the cache keeps the outdated instances in memory, and counts them towards its size.
 * Beyond `LIMITS.serviceCacheBytesMax`, the least recently used values are removed.
 */
export class ServiceCache<Value> {
  readonly #sizeOf: (value: Value) => number;
  /** The entries, by service name and then by variant. */
  readonly #entries = new Map<string, Map<string, Entry<Value>>>();
  /** All entries, least recently used first. */
  readonly #byUse = new Set<Entry<Value>>();
  #bytes = 0;

  /** @param sizeOf - returns the number of instances in a value. */
  constructor(sizeOf: (value: Value) => number) {
    this.#sizeOf = sizeOf;
  }

  /**
   * Updates and returns a cached value of a service.
   * @param variant - distinguishes several values that are cached for the same service.
   * @param update - computes the current value from the previous value and the changes that {@link PendingChanges.take} returns.
   */
  use(
    service: ServiceRecord,
    variant: string,
    update: (last: Value | undefined, changes: readonly InstanceChange[] | undefined) => Value,
  ): Value {
    const { name } = service;
    const variants = this.#entries.get(name) ?? new Map<string, Entry<Value>>();
    const entry = variants.get(variant) ?? { name, variant, pending: new PendingChanges(), value: undefined, bytes: 0 };
    const value = update(entry.value, entry.pending.take(service));
    entry.value = value;
    variants.delete(variant);
    this.#entries.set(name, variants.set(variant, entry));
    this.#byUse.delete(entry);
    this.#byUse.add(entry);
    this.#resize(entry, VALUE_BYTES + Math.ceil(INSTANCE_BYTES * this.#sizeOf(value)));
    return value;
  }

  /** Returns a cached value as it was at its last use. */
  peek(name: string, variant: string): Value | undefined {
    return this.#entries.get(name)?.get(variant)?.value;
  }

  changed(change: ServiceChange): void {
    const variants = this.#entries.get(change.name);
    if (variants === undefined) return;
    const replacedBytes = change.instances.reduce((sum, { previous }) => sum + valueBytes(previous), 0);
    for (const entry of variants.values()) {
      entry.pending.add(change);
      this.#resize(entry, entry.bytes + replacedBytes);
    }
  }

  /** Returns the cached variants of a service, least recently used first. */
  variants(name: string): string[] {
    return [...(this.#entries.get(name)?.keys() ?? [])];
  }

  /**
   * Removes cached values of a service.
   * @param variants - default: all.
   */
  delete(name: string, variants = this.variants(name)): void {
    for (const variant of variants) this.#remove(this.#entries.get(name)!.get(variant)!);
  }

  clear(): void {
    for (const entry of this.#byUse) this.#remove(entry);
  }

  #resize(entry: Entry<Value>, bytes: number): void {
    this.#bytes += bytes - entry.bytes;
    entry.bytes = bytes;
    while (this.#bytes > LIMITS.serviceCacheBytesMax) this.#remove(this.#byUse.values().next().value!);
  }

  #remove(entry: Entry<Value>): void {
    const variants = this.#entries.get(entry.name)!;
    variants.delete(entry.variant);
    if (variants.size === 0) this.#entries.delete(entry.name);
    this.#byUse.delete(entry);
    this.#bytes -= entry.bytes;
  }
}
