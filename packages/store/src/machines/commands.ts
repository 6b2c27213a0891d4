import {
  definitionOf,
  hasOwnDrain,
  isAway,
  joinConflict,
  previousAddress,
  zoneOfMachine,
} from "@dister/model/services";
import { commandLine } from "@dister/model/text";
import { LIMITS } from "@dister/types";
import {
  MACHINE_MODES,
  type Machine,
  type MachineCommand,
  type MachineJoinCommand,
  type MachineMetaCommand,
  type MachineModeCommand,
  type MachineSetCommand,
  stateVersionOf,
} from "@dister/types/internal";
import { choice, constant, flag, uint } from "../codec/codec.ts";
import { optional, struct } from "../codec/composite.ts";
import { type ApplyContext, busy, type CommandDefinitions, conflict, Rejection } from "../core/command.ts";
import { NAME } from "../core/fields.ts";
import { Demand } from "../core/ledger.ts";
import { addLease, countLease, endLeases, type LeasesState } from "../leases/lease-changes.ts";
import { changeInstances, deleteInstances } from "../services/apply-services.ts";
import { putMachine, removeMachine, takeAddress, updateDrains, updatePresence } from "../services/machine-changes.ts";
import { ZONES_VERSION } from "../services/machine-zones.ts";
import { limitedBytes, machineBytes } from "../services/machines.ts";
import { setInstances } from "../services/registration.ts";
import { ZONE } from "../services/table.ts";
import { withDrains } from "./drains.ts";
import { MOVED_CHECKS_VERSION, movedCheck } from "./moved-checks.ts";
import { renameMachine } from "./rename.ts";
import { ADDRESS, ALIASES, CONSUL_NODE, META, PLACE, REASON } from "./table.ts";
import { setZoneMode } from "./zone-mode.ts";

type Context = ApplyContext<LeasesState>;
type Join = Omit<MachineJoinCommand, "type">;

const NEW_MACHINE: Omit<Machine, "name" | "address" | "modifyIndex"> = { aliases: [], mode: "active", meta: {} };

export const MACHINE_COMMANDS: CommandDefinitions<MachineCommand["type"], LeasesState> = {
  machineJoin: {
    tag: 24,
    codec: struct({
      name: NAME,
      address: ADDRESS,
      aliases: ALIASES,
      agent: NAME,
      place: PLACE,
      isMember: flag,
      isCopy: flag,
      knownAddress: optional(ADDRESS),
      isAddressVerified: optional(constant(true)),
      leaseMs: uint(LIMITS.leaseTtlMsMax),
      keepsAddress: flag,
    }),
    // A join is allowed even when the cluster's memory is full, because an agent must always be able to return.
    grows: "nothing",
    apply: join,
  },
  machineStop: {
    tag: 30,
    codec: struct({ agent: NAME }),
    grows: "nothing",
    apply({ agent }, context) {
      const machine = context.state.machines.ofAgent(agent);
      if (machine === undefined || machine.stopped) return 0;
      putMachine(context, machine.name, { ...machine, stopped: true });
      return 1;
    },
  },
  machineSet: {
    tag: 25,
    codec: struct({ name: NAME, address: ADDRESS, meta: META, consul: optional(CONSUL_NODE) }),
    grows: "services",
    apply: set,
  },
  machineMeta: {
    tag: 33,
    since: ZONES_VERSION,
    codec: struct({ name: NAME, meta: META, aliases: optional(ALIASES), reportedAddresses: optional(ALIASES) }),
    grows: ({ meta }) => (Object.keys(meta).length > 0 ? "services" : "nothing"),
    apply: setAgentMeta,
  },
  zoneMode: {
    tag: 34,
    since: ZONES_VERSION,
    codec: struct({
      zone: ZONE,
      mode: choice(MACHINE_MODES),
      reason: optional(REASON),
      isForced: optional(constant(true)),
    }),
    grows: "nothing",
    apply: setZoneMode,
  },
  machineMode: {
    tag: 26,
    codec: struct({
      name: NAME,
      mode: choice(MACHINE_MODES),
      reason: optional(REASON),
      member: optional(struct<Pick<Machine, "address" | "aliases">>({ address: ADDRESS, aliases: ALIASES })),
    }),
    grows: "nothing",
    apply: setMode,
  },
  machineDelete: {
    tag: 27,
    codec: struct({ name: NAME }),
    grows: "nothing",
    apply: ({ name }, context) => deleteMachine(context, context.state.machines.get(name)),
  },
  machineRename: {
    tag: 28,
    codec: struct({ from: NAME, name: NAME, agent: optional(NAME) }),
    grows: "nothing",
    apply: renameMachine,
  },
};

/** Removes a machine from the state, and ends its lease. @returns 1, or 0 if `machine` is undefined. */
export function deleteMachine(context: Context, machine: Machine | undefined): number {
  if (machine === undefined) return 0;
  removeMachine(context, machine);
  if (machine.lease !== undefined) endLeases(context, [context.state.leases.get(machine.lease)!], "release");
  return 1;
}

/** The first state version in which the command that a refusal suggests has quotes. */
const QUOTING_VERSION = 6;

/** All members must refuse a command with the same text, also those of 0.6.0. */
function inWordsOfVersion(reason: string, name: string, { state }: Context): string {
  if (stateVersionOf(state.membership) >= QUOTING_VERSION) return reason;
  return reason.replace(commandLine("node rm", name), () => ["dister node rm", name].join(" "));
}

function join(command: Join, context: Context): number {
  const { state, caller } = context;
  const { name, address, agent, place, leaseMs, isMember } = command;
  const old = state.machines.get(name);
  const oldLease = old?.lease === undefined ? undefined : state.leases.get(old.lease);
  const hasOtherName = (state.machines.ofAgent(agent) ?? old) !== old;
  const reason = hasOtherName ? `another machine has the id ${agent}` : joinConflict(command, old, oldLease, caller);
  if (reason !== undefined) throw conflict("nameFree", inWordsOfVersion(reason, name, context));
  const isFull = old?.agent === undefined && state.machines.agentCount >= LIMITS.serviceInstancesMax;
  const forgotten = isFull ? machineToForget(context) : undefined;

  const keepsLease = oldLease?.ttlMs === leaseMs && !oldLease.isInherited;
  const lease = { ttlMs: leaseMs, name: `agent ${name}`, ...(caller && { owner: caller }) };
  const kept = withoutAgentState(old ?? NEW_MACHINE);
  const formerAddress = previousAddress(command, old);
  const staysAtAddress = old?.agent === agent && old.address === address && !old.addressTaken;
  const addressSinceMs = (staysAtAddress ? old.addressSinceMs : undefined) ?? state.logTimeMs;
  const machine = {
    ...kept,
    name,
    address,
    agent,
    place,
    ...(command.isAddressVerified && { addressSinceMs }),
    ...(caller && { owner: caller }),
    ...(command.keepsAddress && formerAddress && { formerAddress }),
    // A member keeps its stored aliases, which are set by the command that drains it.
    aliases: isMember ? kept.aliases : command.aliases,
    lease: keepsLease ? oldLease.id : state.appliedLogId,
  };
  const demand = demandOf(machine, old);
  if (!keepsLease) countLease(demand, lease, 1);
  demand.assertRoom(context);

  // Move the instances before any other change, because the move can be rejected.
  if (old?.agent === agent) moveInstances(context, command, formerAddress ?? address);
  else if (old?.restored && isMember && old.address === address) giveInstances(context, old.agent!, agent);
  else if (old?.agent !== undefined) deleteInstances(context, state.services.ofAgent(old.agent));
  deleteMachine(context, forgotten);
  if (!keepsLease) addLease(context, lease);
  putMachine(context, name, machine);
  updatePresence(context, [agent]);
  if (!staysAtAddress && command.isAddressVerified) takeAddress(context, address);
  if (machine.mode !== "active") updateDrains(context);
  return 1;
}

/** The first state version in which a full table forgets a machine that is away. */
const FORGETTING_VERSION = 6;

/**
 * Returns the machine that a full table gives up for a new one: the one that has been away the longest. A drained machine is expected
 * back, and so comes last. The order of the names breaks a tie.
 * @throws Rejection `DISTER_ERR_BUSY` if no machine is away.
 */
function machineToForget({ state }: Context): Machine {
  const away = stateVersionOf(state.membership) < FORGETTING_VERSION ? [] : state.machines.values().filter(isAway);
  if (away.length === 0) throw busy("the table of machines", LIMITS.serviceInstancesMax);
  const undrained = away.filter(({ mode }) => mode === "active");
  const candidates = undrained.length > 0 ? undrained : away;
  return candidates.reduce((oldest, one) => (one.awaySinceMs! < oldest.awaySinceMs! ? one : oldest));
}

/** Returns a machine without the fields that each join sets anew. */
function withoutAgentState(machine: typeof NEW_MACHINE): typeof NEW_MACHINE {
  const {
    awaySinceMs: _awaySinceMs,
    stopped: _stopped,
    addressSinceMs: _addressSinceMs,
    addressTaken: _addressTaken,
    owner: _owner,
    formerAddress: _formerAddress,
    restored: _restored,
    ...kept
  } = machine;
  return kept;
}

/** Gives the instances of one agent to another. All ids of agents have one length, so the sizes of the definitions stay. */
function giveInstances(context: Context, from: string, agent: string): void {
  const { services, applied } = context.state;
  changeInstances(context, services.ofAgent(from), (old) => ({ ...old, agent, definedIndex: applied.index }));
}

/** Updates the instances of an agent, and their checks, that still use the machine's old address (`from`) to its new address. */
function moveInstances(context: Context, { agent, address, keepsAddress }: Join, from: string): void {
  if (address === from) return;
  const { services, membership } = context.state;
  const movesChecks = !keepsAddress && stateVersionOf(membership) >= MOVED_CHECKS_VERSION;
  const names = services.ofAgent(agent);
  const moved = names.flatMap((name) => {
    const instance = services.instance(name)!;
    const field = instance.local === undefined ? "host" : "local";
    const moves = instance.consul?.usesNodeAddress || (!keepsAddress && instance[field] === from);
    const checks = instance.checks.map((check) => (movesChecks ? movedCheck(check, from, address) : check));
    const hasMovedCheck = checks.some((check, at) => check !== instance.checks[at]);
    if (instance.expired || !(moves || hasMovedCheck)) return [];
    const definition = { ...definitionOf(instance), checks, ...(moves && { [field]: address }) };
    return [{ name: name.service, instances: [definition] }];
  });
  setInstances({ ...context, caller: undefined }, { services: moved });
  if (keepsAddress) return;
  // A last resort at the lost address is useless, but an operator's mode belongs to the id of its instance.
  const useless = names.filter((name) => {
    const { expired, modeKeptUntilMs } = services.instance(name)!;
    return expired && modeKeptUntilMs === undefined;
  });
  deleteInstances(context, useless);
}

function set({ name, address, meta, consul }: Omit<MachineSetCommand, "type">, context: Context): number {
  const { state, caller } = context;
  const old = state.machines.get(name);
  const { consul: _replaced, ...base } = old ?? { ...NEW_MACHINE, name, ...(caller && { owner: caller }) };
  const machine = {
    ...base,
    // As in Consul, the agent has the last word on the metadata of its machine.
    meta: old?.hasAgentMeta ? old.meta : meta,
    ...(consul && { consul }),
    address: old?.agent === undefined ? address : old.address,
  };
  return describe(context, machine, old);
}

function setAgentMeta(command: Omit<MachineMetaCommand, "type">, context: Context): number {
  const { name, meta, aliases, reportedAddresses } = command;
  const old = context.state.machines.get(name);
  if (old === undefined) throw new Rejection("DISTER_ERR_MACHINE_NOT_FOUND", { name });
  const { hasAgentMeta: _hasAgentMeta, reportedAddresses: _reportedAddresses, ...base } = old;
  const source = Object.keys(meta).length > 0 && { hasAgentMeta: true as const };
  const reported = reportedAddresses && { reportedAddresses };
  return describe(context, { ...base, meta, ...source, ...reported, aliases: aliases ?? old.aliases }, old);
}

/** Stores a machine with new metadata. It has the drain of the zone that it is in now, and no longer that of another zone. */
function describe(context: Context, given: Omit<Machine, "modifyIndex">, old: Machine | undefined): number {
  const { state } = context;
  const machine = withDrains(given, { ofZone: state.machines.zones.drainOf(zoneOfMachine(given)) });
  // All machines together are limited to the size of one service, because a client node receives them in a single reply.
  const addedBytes = machineBytes(machine) - (old === undefined ? 0 : machineBytes(old));
  const bytes = limitedBytes(state) + addedBytes;
  const allowed = LIMITS.serviceBytesMax;
  if (addedBytes > 0 && bytes > allowed)
    throw new Rejection("DISTER_ERR_TOO_LARGE", { field: "machines", bytes, allowed });
  demandOf(machine, old).assertRoom(context);
  putMachine(context, machine.name, machine);
  if (machine.hasAgentMeta ?? old?.hasAgentMeta ?? machine.zoneDrain ?? old?.zoneDrain) updateDrains(context);
  return 1;
}

/** @returns the number of changed instances. */
function setMode({ name, mode, reason, member }: Omit<MachineModeCommand, "type">, context: Context): number {
  const old = context.state.machines.get(name) ?? (member && { ...NEW_MACHINE, name, ...member });
  if (old === undefined) throw new Rejection("DISTER_ERR_MACHINE_NOT_FOUND", { name });
  if (mode === "active" && !hasOwnDrain(old)) return 0;
  const own = mode === "active" ? undefined : { reason };
  const machine = withDrains({ ...old, aliases: (member ?? old).aliases }, { own });
  const isDescribed = Object.keys(old.meta).length > 0 || old.consul !== undefined;
  const wasOnlyDrain = member && mode === "active" && old.agent === undefined && !isDescribed;
  putMachine(context, name, wasOnlyDrain ? null : machine);
  return updateDrains(context);
}

function demandOf(machine: Pick<Machine, "owner" | "meta" | "consul">, old: Machine | undefined): Demand {
  const demand = new Demand();
  demand.add(machine.owner, "bytes", machineBytes(machine));
  if (old !== undefined) demand.add(old.owner, "bytes", -machineBytes(old));
  return demand;
}
