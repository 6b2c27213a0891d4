import { compareText } from "@dister/model/collections";
import { nodeNameOf } from "@dister/model/consul-catalog";
import {
  deadlineOf,
  instanceKey,
  isHealthy,
  isInDoubt,
  machineKeyOf,
  ownZoneOf,
  ServiceState,
} from "@dister/model/services";
import { type LeaseId, LIMITS, type ServiceInstance } from "@dister/types";
import { CHECK_TIMING, type InstanceName, type ServiceRecord, type Writers } from "@dister/types/internal";
import type { AccessRowState } from "../core/access-row.ts";
import { Attachments } from "../core/attachments.ts";
import { Deadlines } from "../core/deadlines.ts";
import type { LeaseIds } from "../core/fields.ts";
import type { LedgerState, Tally } from "../core/ledger.ts";
import { RowMap, type Rows } from "../core/row-map.ts";
import { SortedMap } from "../core/sorted-map.ts";
import { LastResorts } from "./last-resorts.ts";
import type { Machines } from "./machines.ts";

/** An instance takes about this many bytes of memory for each byte of its JSON definition. */
const DEFINITION_FACTOR = 4;
/** Memory of a service without instances. */
const SERVICE_BYTES = 1_024;
/** Estimated memory of the state of an instance, and of the state of one check with a short output. */
const INSTANCE_BYTES = 400;
const CHECK_BYTES = 400;

/** Adds a service, without its instances, to its owner's usage (`sign` 1), or subtracts it (`sign` -1). */
export function countService(tally: Tally, { owner }: Writers, sign: 1 | -1): void {
  tally.add(owner, "bytes", sign * SERVICE_BYTES);
}

/**
 * Adds the resources of a service instance to the usage of the token that owns it (`sign` 1), or subtracts them (`sign` -1). The
 * amounts do not depend on the results of health checks.
 */
export function countInstance(tally: Tally, { instance, bytes }: Omit<StoredInstance, "service">, sign: 1 | -1): void {
  const stateBytes = INSTANCE_BYTES + instance.checkStates.length * CHECK_BYTES;
  tally.add(instance.owner, "bytes", sign * (stateBytes + bytes * DEFINITION_FACTOR));
  if (!instance.expired) tally.add(instance.owner, "probes", sign * probesPerMinute(instance));
}

/** Returns how many probes per minute an instance causes. */
function probesPerMinute({ checks }: ServiceInstance): number {
  const perMinute = (intervalMs: number = CHECK_TIMING.intervalMs): number =>
    Math.ceil(60_000 / Math.max(intervalMs, LIMITS.checkIntervalMsMin));
  return checks.reduce((sum, check) => sum + (check.type === "ttl" ? 0 : perMinute(check.intervalMs)), 0);
}

/** The part of the state that services use. */
export interface ServicesState extends AccessRowState, LeaseIds, LedgerState {
  readonly services: Services;
  readonly machines: Machines;
}

export class StoredService extends ServiceState {
  /** The total size of the JSON definitions of this service's instances, in bytes. */
  bytes = 0;
  /** The number of instances that are in use. */
  inUseCount = 0;
  readonly lastResorts = new LastResorts();
}

export interface StoredInstance {
  readonly service: string;
  readonly instance: ServiceInstance;
  /** Size of the instance's JSON definition, in bytes. */
  readonly bytes: number;
}

/**
 * Stores all services and their instances, with indexes of the instances by lease, agent, node, machine, owner, and deadline. Every
 * instance belongs to a stored service. Every change is reported to the `Ledger`, which tracks the resource usage of each token.
 */
export class Services {
  readonly #records = new SortedMap<ServiceRecord>();
  readonly #instances = new RowMap<string, StoredInstance>();
  readonly #byName = new Map<string, StoredService>();
  /** The names of the services, by their spelling in lower case. */
  readonly #spellings = new Attachments<string>();
  readonly #ofLease: Attachments;
  readonly #ofAgent = new Attachments<string>();
  readonly #atNode = new Attachments<string>();
  /** By `machineKeyOf`. */
  readonly #onMachine = new Attachments<string>();
  /** By `ownZoneOf`. */
  readonly #namingZone = new Attachments<string>();
  readonly #ofOwner = new Attachments<string>();
  readonly #recordsOfOwner = new Attachments<string>();
  readonly #deadlines = new Deadlines();
  /** The instances whose field `machineDrained` differs from the mode of their machine. */
  readonly #wrongDrains = new Set<string>();
  /** The instances whose field `machineZone` differs from the zone of their machine. */
  readonly #wrongZones = new Set<string>();
  readonly #machines: Pick<Machines, "drains" | "zoneOf" | "zones">;
  readonly #ledger: Tally;

  constructor(ledger: Tally, ofLease: Attachments, machines: Pick<Machines, "drains" | "zoneOf" | "zones">) {
    this.#machines = machines;
    this.#ofLease = ofLease;
    this.#ledger = ledger;
  }

  get serviceRows(): Rows<ServiceRecord> {
    return this.#records.rows;
  }

  get instanceRows(): Rows<StoredInstance> {
    return this.#instances;
  }

  get(name: string): StoredService | undefined {
    return this.#byName.get(name);
  }

  /** Returns the services that have this name in lower case, sorted by name. */
  named(lowerName: string): StoredService[] {
    const names = this.#spellings.of(lowerName).sort(compareText);
    return names.map((name) => this.get(name)!);
  }

  instance({ service, id }: InstanceName): ServiceInstance | undefined {
    return this.get(service)?.instances.get(id);
  }

  /** Size of the definition of an instance; 0 for a missing one. */
  instanceBytes(name: InstanceName): number {
    return this.#instances.get(instanceKey(name))?.bytes ?? 0;
  }

  /** Returns all services, sorted by name. */
  values(): StoredService[] {
    return this.#records.values().map(({ name }) => this.get(name)!);
  }

  /** Iterates from the first service whose name is not before `name`. */
  from(name: string): IteratorObject<StoredService> {
    return this.#records.from(name).map((record) => this.get(record.name)!);
  }

  /** Returns the services whose records belong to an owner, sorted by name. */
  recordsOfOwner(owner: string): StoredService[] {
    const names = this.#recordsOfOwner.of(owner).sort(compareText);
    return names.map((name) => this.get(name)!);
  }

  /** The instances that depend on a lease, in no defined order. */
  ofLease(lease: LeaseId): InstanceName[] {
    return this.#ofLease.of(lease).map((key) => nameOf(this.#instances.get(key)!));
  }

  /** Returns the instances of an agent, sorted. */
  ofAgent(agent: string): InstanceName[] {
    return this.#ofAgent
      .of(agent)
      .sort(compareText)
      .map((key) => nameOf(this.#instances.get(key)!));
  }

  /** Returns the instances whose node in Consul's catalog has this name in lower case, in no defined order. */
  atNode(name: string): StoredInstance[] {
    return this.#atNode.of(name).map((key) => this.#instances.get(key)!);
  }

  /** Returns the instances whose `machineKeyOf` is one of `keys`, sorted by service and position. */
  onMachine(keys: readonly string[]): StoredInstance[] {
    return this.#sorted([...new Set(keys)].flatMap((key) => this.#onMachine.of(key)));
  }

  /** Returns the instances that are on the machines of a zone, or name it as their own, sorted by service and position. */
  inZone(zone: string): StoredInstance[] {
    return this.#sorted(this.#keysInZone(zone));
  }

  /** Returns the instances of an owner, sorted by service and position. */
  ofOwner(owner: string): StoredInstance[] {
    return this.#sorted(this.#ofOwner.of(owner));
  }

  /** Returns the instances whose `deadlineOf` has come at a log time, sorted by service and position. */
  due(nowMs: number): StoredInstance[] {
    return this.#sorted(this.#deadlines.due(nowMs));
  }

  /**
   * Returns the instances whose field `machineDrained` differs from the mode of their machine, sorted by service and position. They
   * include each instance on a drained machine that is out of use by a mode of its own.
   */
  withWrongDrain(): InstanceName[] {
    return this.#sorted([...this.#wrongDrains]).map(nameOf);
  }

  /** Call this when a machine with this key among its `machineKeys` has been drained, or is no longer drained. */
  drainChanged(machineKey: string): void {
    for (const key of this.#onMachine.each(machineKey)) this.#indexDrain(key, this.#instances.get(key)!.instance);
  }

  /** Call this when a zone has been drained, or is no longer drained. */
  zoneDrainChanged(zone: string): void {
    for (const key of this.#keysInZone(zone)) this.#indexDrain(key, this.#instances.get(key)!.instance);
  }

  /** Returns the instances whose field `machineZone` differs from the zone of their machine, sorted by service and position. */
  withWrongZone(): InstanceName[] {
    return this.#wrongZones.size === 0 ? [] : this.#sorted([...this.#wrongZones]).map(nameOf);
  }

  /** Call this when the zone of the instances with this `machineKeyOf` may have changed. */
  machineZoneChanged(machineKey: string): void {
    for (const key of this.#onMachine.each(machineKey)) this.#indexZone(key, this.#instances.get(key)!.instance);
    this.drainChanged(machineKey);
  }

  countOfLease(lease: LeaseId): number {
    return this.#ofLease.count(lease);
  }

  setRecord(record: ServiceRecord): StoredService {
    const { name } = record;
    const old = this.#records.get(name);
    countService(this.#ledger, record, 1);
    if (old !== undefined) countService(this.#ledger, old, -1);
    const service = this.get(name) ?? new StoredService(record);
    service.record = record;
    this.#byName.set(name, service);
    this.#records.set(record);
    if (old === undefined) this.#spellings.add(name.toLowerCase(), name);
    this.#recordsOfOwner.move(name, old?.owner, record.owner);
    if (old?.forgetMs !== record.forgetMs) {
      for (const [id, instance] of service.instances)
        this.#deadlines.set(instanceKey({ service: name, id }), deadlineOf(instance, record));
    }
    return service;
  }

  /** Removes a service that has no instances. */
  deleteRecord(name: string): void {
    const record = this.#records.get(name)!;
    countService(this.#ledger, record, -1);
    this.#recordsOfOwner.move(name, record.owner, undefined);
    for (const byName of [this.#byName, this.#records]) byName.delete(name);
    this.#spellings.delete(name.toLowerCase(), name);
  }

  /** Adds or replaces an instance. Its service must already exist. */
  setInstance(stored: StoredInstance): void {
    this.#replace({ service: stored.service, id: stored.instance.id }, stored);
  }

  deleteInstance(name: InstanceName): void {
    this.#replace(name, undefined);
  }

  #replace(name: InstanceName, next: StoredInstance | undefined): void {
    const key = instanceKey(name);
    const old = this.#instances.get(key);
    if (next === undefined) this.#instances.delete(key);
    else this.#instances.set(key, next);
    if (old?.instance.lease !== undefined) this.#ofLease.delete(Number(old.instance.lease), key);
    if (next?.instance.lease !== undefined) this.#ofLease.add(Number(next.instance.lease), key);
    this.#ofAgent.move(key, old?.instance.agent, next?.instance.agent);
    this.#atNode.move(
      key,
      old && nodeNameOf(old.instance).toLowerCase(),
      next && nodeNameOf(next.instance).toLowerCase(),
    );
    this.#onMachine.move(key, old && machineKeyOf(old.instance), next && machineKeyOf(next.instance));
    this.#ofOwner.move(key, old?.instance.owner, next?.instance.owner);
    this.#namingZone.move(key, old && ownZoneOf(old.instance), next && ownZoneOf(next.instance));
    this.#indexDrain(key, next?.instance);
    this.#indexZone(key, next?.instance);
    const addedBytes = (next?.bytes ?? 0) - (old?.bytes ?? 0);
    if (next !== undefined) countInstance(this.#ledger, next, 1);
    if (old !== undefined) countInstance(this.#ledger, old, -1);
    const service = this.get(name.service)!;
    service.bytes += addedBytes;
    if (old !== undefined && isHealthy(old.instance)) service.inUseCount--;
    if (next !== undefined && isHealthy(next.instance)) service.inUseCount++;
    this.#deadlines.set(key, next && deadlineOf(next.instance, service.record));
    if (old !== undefined && isInDoubt(old.instance)) service.lastResorts.delete(old.instance);
    if (next !== undefined && isInDoubt(next.instance)) service.lastResorts.add(next.instance);
    service.replace(name.id, next?.instance);
  }

  #keysInZone(zone: string): string[] {
    const onMachines = [...this.#machines.zones.keysOf(zone)].flatMap((key) => this.#onMachine.of(key));
    return [...new Set([...onMachines, ...this.#namingZone.of(zone)])];
  }

  #indexDrain(key: string, instance: ServiceInstance | undefined): void {
    const isWrong = instance !== undefined && (instance.machineDrained ?? false) !== this.#machines.drains(instance);
    if (isWrong) this.#wrongDrains.add(key);
    else this.#wrongDrains.delete(key);
  }

  #indexZone(key: string, instance: ServiceInstance | undefined): void {
    if (instance !== undefined && instance.machineZone !== this.#machines.zoneOf(instance)) this.#wrongZones.add(key);
    else this.#wrongZones.delete(key);
  }

  /** The order of an index depends on when a member has loaded its state, so no result may follow that order. */
  #sorted(keys: readonly string[]): StoredInstance[] {
    return keys
      .map((key) => this.#instances.get(key)!)
      .sort((a, b) => compareText(a.service, b.service) || a.instance.position - b.instance.position);
  }
}

export function nameOf({ service, instance }: StoredInstance): InstanceName {
  return { service, id: instance.id };
}
