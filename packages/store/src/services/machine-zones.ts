import { aliasKey, machineKeys, zoneOfMachine } from "@dister/model/services";
import type { Machine } from "@dister/types/internal";
import { Attachments } from "../core/attachments.ts";

/** The first state version in which instances have the zones of their machines, and in which a zone can be drained. */
export const ZONES_VERSION = 6;

/** Is told what a change of a machine can mean for instances. */
export interface ZoneListener {
  /** The zone of the instances with this key of `machineKeys` may have changed. */
  machineZoneChanged(machineKey: string): void;
  /** A zone has been drained, or is no longer drained. */
  zoneDrainChanged(zone: string): void;
}

/** For each key, the number of machines in each zone that have this key. */
type ZoneCounts = Map<string, Map<string, number>>;

/** Indexes the zones of machines. A zone exists only through its machines, and is drained while they record that. */
export class MachineZones {
  /** By the keys of `machineKeys`. */
  readonly #byKey: ZoneCounts = new Map();
  /** By the keys of the addresses that agents have reported. */
  readonly #byReportedKey: ZoneCounts = new Map();
  /** For each key of an alias, the machines without a zone that have it. */
  readonly #withoutZone = new Attachments<string, Machine>();
  /** The machines of each zone. */
  readonly #machines = new Attachments<string, Machine>();
  /** The machines of each zone that record its drain. */
  readonly #drained = new Attachments<string, Machine>();
  readonly #listener: ZoneListener;

  constructor(listener: ZoneListener) {
    this.#listener = listener;
  }

  /**
   * Returns the zone of the instances with this key. If machines in different zones share an address, that address has no zone.
   * A reported address counts only if it is no machine's alias, so that a node cannot claim the instances of another machine.
   */
  ofKey(machineKey: string): string | undefined {
    const zones =
      this.#byKey.get(machineKey) ??
      (this.#withoutZone.count(machineKey) > 0 ? undefined : this.#byReportedKey.get(machineKey));
    return zones?.size === 1 ? zones.keys().next().value : undefined;
  }

  /** Returns the machines of a zone, in no defined order. */
  machinesOf(zone: string): Machine[] {
    return this.#machines.of(zone);
  }

  /** Returns the keys of the instances that the drain of a zone reaches through its machines. */
  keysOf(zone: string): Set<string> {
    const machines = this.machinesOf(zone);
    const reported = machines.flatMap(reportedKeys).filter((key) => this.ofKey(key) === zone);
    return new Set([...machines.flatMap(machineKeys), ...reported]);
  }

  /** Returns the drain of a zone. Between two commands, all its machines record the same reason. */
  drainOf(zone: string | undefined): { readonly reason: string } | undefined {
    if (zone === undefined || this.#drained.count(zone) === 0) return undefined;
    const [machine] = this.#drained.each(zone);
    return { reason: machine!.zoneDrain!.reason };
  }

  replace(old: Machine | undefined, next: Machine | undefined): void {
    const zones = new Set([old, next].flatMap((machine) => zoneOfMachine(machine) ?? []));
    const keys = [old, next].flatMap((machine) => (machine ? [...zonedKeys(machine), ...reportedKeys(machine)] : []));
    const zonesBefore = new Map(keys.map((key) => [key, this.ofKey(key)]));
    const drainedBefore = new Set(zones.values().filter((zone) => this.drainOf(zone)));
    if (old !== undefined) this.#count(old, -1);
    if (next !== undefined) this.#count(next, 1);
    for (const [key, zone] of zonesBefore) if (zone !== this.ofKey(key)) this.#listener.machineZoneChanged(key);
    for (const zone of zones) {
      if (drainedBefore.has(zone) !== (this.drainOf(zone) !== undefined)) this.#listener.zoneDrainChanged(zone);
    }
  }

  #count(machine: Machine, sign: 1 | -1): void {
    const zone = zoneOfMachine(machine);
    const change = sign === 1 ? "add" : "delete";
    if (zone === undefined) {
      for (const key of addressKeys(machine, machine.aliases)) this.#withoutZone[change](key, machine);
      return;
    }
    this.#machines[change](zone, machine);
    if (machine.zoneDrain) this.#drained[change](zone, machine);
    for (const key of zonedKeys(machine)) countZone(this.#byKey, key, zone, sign);
    for (const key of reportedKeys(machine)) countZone(this.#byReportedKey, key, zone, sign);
  }
}

function countZone(byKey: ZoneCounts, key: string, zone: string, sign: 1 | -1): void {
  const counts = byKey.getOrInsertComputed(key, () => new Map());
  const count = (counts.get(zone) ?? 0) + sign;
  if (count > 0) counts.set(zone, count);
  else counts.delete(zone);
  if (counts.size === 0) byKey.delete(key);
}

/** The keys of the instances that get the zone of a machine in any case. */
function zonedKeys(machine: Machine): string[] {
  return [...machineKeys({ ...machine, aliases: [] }), ...addressKeys(machine, machine.aliases)];
}

function reportedKeys(machine: Machine): string[] {
  return addressKeys(machine, machine.reportedAddresses ?? []);
}

/** A machine whose address another one has taken has no addresses. */
function addressKeys({ addressTaken }: Machine, addresses: readonly string[]): string[] {
  return addressTaken ? [] : [...new Set(addresses)].map(aliasKey);
}
