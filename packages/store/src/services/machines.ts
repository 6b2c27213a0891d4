import { compareText, SortedList } from "@dister/model/collections";
import { machineDeadlineOf, machineKeyOf, machineKeys, ownZoneOf } from "@dister/model/services";
import type { LeaseId, Membership } from "@dister/types";
import { type InstanceSpec, type Machine, stateVersionOf } from "@dister/types/internal";
import { Attachments } from "../core/attachments.ts";
import { Deadlines } from "../core/deadlines.ts";
import { type Tally, textBytes } from "../core/ledger.ts";
import { RowMap, type Rows } from "../core/row-map.ts";
import { MachineZones, type ZoneListener } from "./machine-zones.ts";

/** Estimated memory of a machine without metadata, and the overhead of each metadata entry. */
const MACHINE_BYTES = 700;
const META_BYTES = 64;
const ADDRESS_BYTES = 16;

/**
 * Returns the estimated memory of a machine's record, in bytes, which counts toward the limit of the token that owns the record.
 */
export function machineBytes(machine: Pick<Machine, "meta" | "consul" | "reportedAddresses">): number {
  const { meta, consul, reportedAddresses = [] } = machine;
  const entries = [...Object.entries(meta), ...Object.entries(consul?.taggedAddresses ?? {})];
  const addressBytes = reportedAddresses.reduce((sum, address) => sum + ADDRESS_BYTES + textBytes(address), 0);
  const bytes = MACHINE_BYTES + textBytes(consul?.id ?? "") + addressBytes;
  return entries.reduce((sum, [name, value]) => sum + META_BYTES + textBytes(name + value), bytes);
}

/** The first state version in which only the metadata of a machine with an agent counts toward the size of all machines. */
const METADATA_ONLY_VERSION = 6;

/** Returns the size of all machines, as its limit counts it. The number of agents has a limit of its own. */
export function limitedBytes({
  machines,
  membership,
}: {
  machines: Machines;
  membership: Membership | undefined;
}): number {
  const agentCount = stateVersionOf(membership) < METADATA_ONLY_VERSION ? 0 : machines.agentCount;
  return machines.bytes - agentCount * MACHINE_BYTES;
}

interface MachineListener extends ZoneListener {
  /** A machine with this key among its `machineKeys` has been drained, or is no longer drained. */
  drainChanged(machineKey: string): void;
}

/** Stores all machines, indexed by name (ignoring case), by agent, by lease, by address, and by owner. */
export class Machines {
  /** The estimated memory of all machine records, in bytes: the sum of {@link machineBytes}. */
  bytes = 0;
  readonly zones: MachineZones;
  readonly #byName = new RowMap<string, Machine>();
  readonly #byAgent = new Map<string, Machine>();
  readonly #byLease = new Map<LeaseId, Machine>();
  /** The ids of the agents at each address. */
  readonly #agentsAt = new Attachments<string>();
  /** The names of the drained machines, for each name, alias, or agent that ties an instance to them; see `machineKeys`. */
  readonly #drained = new Attachments<string>();
  readonly #ofOwner = new Attachments<string>();
  readonly #deadlines = new Deadlines();
  readonly #listener: MachineListener;
  readonly #ledger: Tally;
  readonly #sorted = new SortedList<Machine>((a, b) => compareText(a.name, b.name));
  #values: readonly Machine[] | undefined;

  constructor(ledger: Tally, listener: MachineListener) {
    this.zones = new MachineZones(listener);
    this.#listener = listener;
    this.#ledger = ledger;
  }

  get rows(): Rows<Machine> {
    return this.#byName;
  }

  get leasedCount(): number {
    return this.#byLease.size;
  }

  /** The number of machines that have an agent, whether it runs or is away. */
  get agentCount(): number {
    return this.#byAgent.size;
  }

  get(name: string): Machine | undefined {
    return this.#byName.get(name.toLowerCase());
  }

  ofAgent(agent: string): Machine | undefined {
    return this.#byAgent.get(agent);
  }

  ofLease(lease: LeaseId): Machine | undefined {
    return this.#byLease.get(lease);
  }

  /** Returns the machines with an agent that have this address, in no defined order. */
  atAddress(address: string): Machine[] {
    return this.#agentsAt.of(address).map((agent) => this.ofAgent(agent)!);
  }

  /** Returns the machines sorted by name. The same array is returned until a machine changes. */
  values(): readonly Machine[] {
    this.#values ??= this.#sorted.values();
    return this.#values;
  }

  /** Whether an instance is on a drained machine, or it or its machine is in a drained zone. */
  drains(instance: InstanceSpec): boolean {
    if (this.#drained.count(machineKeyOf(instance)) > 0) return true;
    return (this.zones.drainOf(ownZoneOf(instance)) ?? this.zones.drainOf(this.zoneOf(instance))) !== undefined;
  }

  /** Returns the zone of an instance's machine. */
  zoneOf(instance: InstanceSpec): string | undefined {
    return this.zones.ofKey(machineKeyOf(instance));
  }

  /** Returns the drained machines that have this key among their `machineKeys`, sorted by name. */
  drainedWith(key: string): Machine[] {
    return this.#sortedByName(this.#drained.of(key));
  }

  /** Returns the machines of an owner, sorted by name. */
  ofOwner(owner: string): Machine[] {
    return this.#sortedByName(this.#ofOwner.of(owner));
  }

  /** Returns the machines that have been away for too long at a log time, sorted by name. */
  forgotten(nowMs: number): Machine[] {
    return this.#sortedByName(this.#deadlines.due(nowMs));
  }

  /** Adds or replaces the machine with this name, or removes it if `machine` is null. */
  replace(name: string, machine: Machine | null): void {
    const old = this.get(name);
    this.#values = undefined;
    if (old !== undefined) this.#sorted.delete(old);
    if (machine !== null) this.#sorted.set(machine);
    if (machine === null) this.#byName.delete(name.toLowerCase());
    else this.#byName.set(name.toLowerCase(), machine);
    if (old?.agent !== undefined) this.#byAgent.delete(old.agent);
    if (old?.agent !== undefined) this.#agentsAt.delete(old.address, old.agent);
    if (machine?.agent !== undefined) this.#agentsAt.add(machine.address, machine.agent);
    if (old?.lease !== undefined) this.#byLease.delete(old.lease);
    if (machine?.agent !== undefined) this.#byAgent.set(machine.agent, machine);
    if (machine?.lease !== undefined) this.#byLease.set(machine.lease, machine);
    if (machine !== null) this.#count(machine, 1);
    if (old !== undefined) this.#count(old, -1);
    this.#ofOwner.move(name.toLowerCase(), old?.owner, machine?.owner);
    this.#deadlines.set(name.toLowerCase(), machine === null ? undefined : machineDeadlineOf(machine));
    this.#replaceDrains(name.toLowerCase(), drainedKeys(old), drainedKeys(machine));
    this.zones.replace(old, machine ?? undefined);
  }

  #replaceDrains(name: string, oldKeys: readonly string[], keys: readonly string[]): void {
    for (const key of oldKeys.filter((one) => !keys.includes(one))) {
      this.#drained.delete(key, name);
      this.#listener.drainChanged(key);
    }
    for (const key of keys.filter((one) => !oldKeys.includes(one))) {
      this.#drained.add(key, name);
      this.#listener.drainChanged(key);
    }
  }

  #sortedByName(names: readonly string[]): Machine[] {
    return names.map((name) => this.get(name)!).sort((a, b) => compareText(a.name, b.name));
  }

  #count(machine: Machine, sign: 1 | -1): void {
    this.bytes += sign * machineBytes(machine);
    this.#ledger.add(machine.owner, "bytes", sign * machineBytes(machine));
  }
}

function drainedKeys(machine: Machine | null | undefined): string[] {
  return machine && machine.mode !== "active" ? machineKeys(machine) : [];
}
