import { compareText } from "@dister/model/collections";
import type { PublicMachineChange } from "@dister/model/consul-catalog";
import { ServiceState } from "@dister/model/services";
import { valueBytes } from "@dister/model/watches";
import type { KvRecord, LogId, Service, ServiceInstance } from "@dister/types";
import type { InstanceChange, PublicMachine, ServiceChange, ServiceRecord } from "@dister/types/internal";
import { type Item, type ItemName, parseName, type ServiceItem, type Target } from "../peers/subscription-messages.ts";

/** Some keys, services, and machines, in the form that they have on a member, but without secrets. */
export class StateCopy {
  logId: LogId = 0;
  readonly #keys = new Map<string, KvRecord>();
  readonly #services = new Map<string, ServiceState>();
  readonly #namesByLower = new Map<string, Set<string>>();
  readonly #machines = new Map<string, PublicMachine>();
  readonly #bytes = new Map<ItemName, number>();
  #machineList: readonly PublicMachine[] | undefined;
  readonly #listeners = new Set<(change: ServiceChange) => void>();
  readonly #machineListeners = new Set<(change: PublicMachineChange) => void>();

  appliedLogId(): LogId {
    return this.logId;
  }

  kv(key: string): KvRecord | undefined {
    return this.#keys.get(key);
  }

  get serviceNames(): Iterable<string> {
    return this.#services.keys();
  }

  /** Returns all services, sorted by name. */
  services(): Service[] {
    return Array.from(this.#services.values(), ({ whole }) => whole).sort((a, b) => compareText(a.name, b.name));
  }

  service(name: string): Service | undefined {
    return this.#services.get(name)?.whole;
  }

  /** Returns the services whose name, in lower case, is this one, sorted by name. */
  servicesNamed(lowerName: string): Service[] {
    return [...(this.#namesByLower.get(lowerName) ?? [])].sort(compareText).map((name) => this.service(name)!);
  }

  machine(name: string): PublicMachine | undefined {
    return this.#machines.get(name.toLowerCase());
  }

  /** Returns all machines. The array is the same object until a machine changes. */
  machines(): readonly PublicMachine[] {
    this.#machineList ??= [...this.#machines.values()];
    return this.#machineList;
  }

  /** True if a service or a machine of a target of DNS exists. */
  has(target: Target): boolean {
    const { type, name } = parseName(target);
    return type === "node" ? this.#machines.has(name) : this.servicesNamed(name).length > 0;
  }

  /** Returns the approximate memory of an item; 0 if it does not exist. */
  bytesOf(item: ItemName): number {
    return this.#bytes.get(item) ?? 0;
  }

  /**
   * Applies what the replies of a subscription have said about one item, oldest first.
   * @returns false if nothing has changed.
   */
  apply(parts: readonly Item[]): boolean {
    const last = parts.at(-1)!;
    if (last.type === "service") return this.#applyService(parts as readonly ServiceItem[]);
    const { type, name, record } = last;
    const records: Map<string, NonNullable<typeof record>> = type === "key" ? this.#keys : this.#machines;
    const previous = records.get(name) ?? null;
    if (previous?.modifyIndex === record?.modifyIndex) return false;
    if (record === null) records.delete(name);
    else records.set(name, record);
    this.#setBytes(`${type} ${name}`, valueBytes(record));
    if (last.type === "key") return true;
    this.#machineList = undefined;
    for (const listener of this.#machineListeners)
      listener({ machine: last.record, previous: previous as PublicMachine | null });
    return true;
  }

  drop(item: ItemName): void {
    this.apply([{ ...parseName(item), record: null, isWhole: true, instances: [] } as Item]);
  }

  onChange(listener: (change: ServiceChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  onMachineChange(listener: (change: PublicMachineChange) => void): () => void {
    this.#machineListeners.add(listener);
    return () => this.#machineListeners.delete(listener);
  }

  /** A copy is never replaced as a whole. */
  onReset(_listener: (logId: LogId) => void): () => void {
    return () => undefined;
  }

  #applyService(parts: readonly ServiceItem[]): boolean {
    const { name, record } = parts.at(-1)!;
    const old = this.#services.get(name);
    const wholeAt = parts.findLastIndex(({ isWhole }) => isWhole);
    // A part can still arrive for a service that was just dropped. The server sends it whole if it is wanted again.
    if (old === undefined && wholeAt < 0) return false;
    if (old?.record.modifyIndex === record?.modifyIndex) return false;
    const instances = new Map<string, ServiceInstance | null>();
    if (wholeAt >= 0) for (const id of old?.instances.keys() ?? []) instances.set(id, null);
    for (const part of parts.slice(Math.max(0, wholeAt)))
      for (const [id, one] of part.instances) instances.set(id, one);
    this.#changeService(name, record, changesOf(instances, old));
    return true;
  }

  #changeService(name: string, record: ServiceRecord | null, instances: readonly InstanceChange[]): void {
    const old = this.#services.get(name);
    const previous = old?.record ?? null;
    const state = old ?? new ServiceState(record!);
    let bytes = this.bytesOf(`service ${name}`) + valueBytes(record) - valueBytes(previous);
    for (const { id, instance, previous: replaced } of instances) {
      state.replace(id, instance ?? undefined);
      bytes += valueBytes(instance) - valueBytes(replaced);
    }
    if (record === null) this.#services.delete(name);
    else this.#services.set(name, Object.assign(state, { record }));
    const names = this.#namesByLower.getOrInsertComputed(name.toLowerCase(), () => new Set()).add(name);
    if (record === null && names.delete(name) && names.size === 0) this.#namesByLower.delete(name.toLowerCase());
    this.#setBytes(`service ${name}`, bytes);
    const change = { type: "service", logId: this.logId, name, service: record, previous, instances } as const;
    for (const listener of this.#listeners) listener(change);
  }

  #setBytes(item: ItemName, bytes: number): void {
    if (bytes === 0) this.#bytes.delete(item);
    else this.#bytes.set(item, bytes);
  }
}

/** Returns the changes in the order of a {@link ServiceChange}: first the instances that remain, then the removed ones. */
function changesOf(instances: ReadonlyMap<string, ServiceInstance | null>, old: ServiceState | undefined) {
  const changes = [...instances]
    .map(([id, instance]): InstanceChange => ({ id, instance, previous: old?.instances.get(id) ?? null }))
    .filter(({ instance, previous }) => (instance ?? previous) !== null)
    .sort((a, b) => (a.instance ?? a.previous)!.position - (b.instance ?? b.previous)!.position);
  return [
    ...changes.filter(({ instance }) => instance !== null),
    ...changes.filter(({ instance }) => instance === null),
  ];
}
