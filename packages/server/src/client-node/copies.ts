import { compareText } from "@dister/model/collections";
import type { PublicMachineChange } from "@dister/model/consul-catalog";
import { ServiceState } from "@dister/model/services";
import { valueBytes } from "@dister/model/watches";
import type { KvRecord, LogId, Service } from "@dister/types";
import type { PublicMachine, RecordEvent, ServiceChange, WatchEvent } from "@dister/types/internal";
import type { Copy } from "./cached-watch.ts";

/** The cached copy of one key. */
export class KeyCopy implements Copy {
  record: KvRecord | undefined;
  bytes = 0;

  load(events: readonly WatchEvent[]): void {
    this.record = undefined;
    this.bytes = 0;
    this.apply(events);
  }

  apply(events: readonly WatchEvent[]): void {
    const last = events.at(-1);
    if (last === undefined) return;
    if (last.type === "put") {
      const { type: _type, logId: _logid, ...record } = last;
      this.record = record;
    } else this.record = undefined;
    this.bytes = valueBytes(this.record);
  }
}

/**
 * The cached copy of one service, or of all services and machines. It has the same form as on a member, but contains no secrets.
 */
export class ServicesCopy implements Copy {
  bytes = 0;
  #services = new Map<string, ServiceState>();
  readonly #machines = new Map<string, PublicMachine>();
  #machineList: readonly PublicMachine[] | undefined;
  readonly #changeListeners = new Set<(change: ServiceChange) => void>();
  readonly #machineListeners = new Set<(change: PublicMachineChange) => void>();
  readonly #resetListeners = new Set<(logId: LogId) => void>();

  get names(): Iterable<string> {
    return this.#services.keys();
  }

  /** Returns all services, sorted by name. */
  services(): Service[] {
    return Array.from(this.#services.values(), ({ whole }) => whole).sort((a, b) => compareText(a.name, b.name));
  }

  service(name: string): Service | undefined {
    return this.#services.get(name)?.whole;
  }

  machine(name: string): PublicMachine | undefined {
    return this.#machines.get(name.toLowerCase());
  }

  /** Returns all machines. The array is the same object until a machine changes. */
  machines(): readonly PublicMachine[] {
    this.#machineList ??= [...this.#machines.values()];
    return this.#machineList;
  }

  load(events: readonly WatchEvent[]): void {
    this.#services = new Map();
    this.#machines.clear();
    this.#machineList = undefined;
    this.bytes = 0;
    this.#changeMachines(events);
    for (const ofService of byChange(events)) this.#change(ofService);
    for (const listener of this.#resetListeners) listener(events[0]?.logId ?? 0);
  }

  apply(events: readonly WatchEvent[]): void {
    for (const change of this.#changeMachines(events)) for (const listener of this.#machineListeners) listener(change);
    for (const ofService of byChange(events)) {
      const change = this.#change(ofService);
      for (const listener of this.#changeListeners) listener(change);
    }
  }

  onChange(listener: (change: ServiceChange) => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  onMachineChange(listener: (change: PublicMachineChange) => void): () => void {
    this.#machineListeners.add(listener);
    return () => this.#machineListeners.delete(listener);
  }

  onReset(listener: (logId: LogId) => void): () => void {
    this.#resetListeners.add(listener);
    return () => this.#resetListeners.delete(listener);
  }

  #changeMachines(events: readonly WatchEvent[]): PublicMachineChange[] {
    const changes: PublicMachineChange[] = [];
    for (const { machine, record } of events.filter((event) => event.type === "machine")) {
      const previous = this.#machines.get(machine) ?? null;
      if ((record ?? previous) !== null) changes.push({ machine: record, previous });
      this.bytes += valueBytes(record) - valueBytes(this.#machines.get(machine));
      this.#machineList = undefined;
      if (record === null) this.#machines.delete(machine);
      else this.#machines.set(machine, record);
    }
    return changes;
  }

  #change(events: readonly RecordEvent[]): ServiceChange {
    const { name, logId } = events[0]!;
    const old = this.#services.get(name);
    const previous = old?.record ?? null;
    const service = events.findLast((event) => event.id === null)!.record;
    const state = old ?? (service && new ServiceState(service));
    this.bytes += valueBytes(service) - valueBytes(previous);
    const instances = events.flatMap(({ id, record: instance }) => {
      if (id === null) return [];
      const replaced = state?.instances.get(id) ?? null;
      state?.replace(id, instance ?? undefined);
      this.bytes += valueBytes(instance) - valueBytes(replaced);
      return [{ id, instance, previous: replaced }];
    });
    if (service === null) this.#services.delete(name);
    else this.#services.set(name, Object.assign(state!, { record: service }));
    return { type: "service", logId, name, service, previous, instances };
  }
}

/** Groups the events by service and log id, so that each group is one change of one service. */
function byChange(events: readonly WatchEvent[]): Iterable<RecordEvent[]> {
  const records = events.filter((event) => event.type === "record");
  return Map.groupBy(records, ({ logId, name }) => `${logId} ${name}`).values();
}
