import { LIMITS } from "@dister/types";
import { type AgentPlace, MACHINE_MODES, type Machine, type ZoneDrain } from "@dister/types/internal";
import { assertObject, type Codec, choice, constant, convert, flag, text, uint } from "../codec/codec.ts";
import { list, optional, pair, struct } from "../codec/composite.ts";
import { assertLeaseRestored, NAME } from "../core/fields.ts";
import { defineTable, type Table } from "../core/table.ts";
import type { ServicesState } from "../services/services.ts";

// The API limits these strings in characters, and each character takes at most three bytes.
export const ADDRESS: Codec<string> = text(0, 3 * 255);
export const REASON: Codec<string> = text(0, 3 * LIMITS.reportOutputCharsMax);
export const META: Codec<Machine["meta"]> = convert(list(pair(text(1, 3 * 128), text(0, 3 * 1_024)), 1_024), {
  pack(meta: Machine["meta"]) {
    assertObject(meta);
    return Object.entries(meta);
  },
  unpack: (entries) => Object.fromEntries(entries),
});
export const CONSUL_NODE: Codec<NonNullable<Machine["consul"]>> = struct({
  id: text(0, 3 * 255),
  taggedAddresses: META,
});
export const ALIASES: Codec<readonly string[]> = list(ADDRESS, 64);
export const PLACE: Codec<AgentPlace> = struct<AgentPlace>({ directory: text(0, 64), boot: text(0, 64) });

export const MACHINE_TABLE: Table<ServicesState, Machine> = defineTable({
  name: "machine",
  tag: 10,
  codec: struct<Machine>({
    name: NAME,
    address: ADDRESS,
    aliases: ALIASES,
    mode: choice(MACHINE_MODES),
    meta: META,
    modifyIndex: uint(),
    reason: optional(REASON),
    owner: optional(NAME),
    agent: optional(NAME),
    place: optional(PLACE),
    lease: optional(uint()),
    awaySinceMs: optional(uint()),
    stopped: optional(constant(true)),
    addressSinceMs: optional(uint()),
    addressTaken: optional(constant(true)),
    formerAddress: optional(ADDRESS),
    consul: optional(CONSUL_NODE),
    restored: optional(constant(true)),
    backupLogId: optional(uint()),
    hasAgentMeta: optional(constant(true)),
    zoneDrain: optional(struct<ZoneDrain>({ reason: REASON, isOnlyDrain: flag })),
    reportedAddresses: optional(ALIASES),
  }),
  keyOf: ({ name }) => name.toLowerCase(),
  rows: ({ machines }) => machines.rows,
  restore(state, machine) {
    if (machine.lease !== undefined) assertLeaseRestored(state, machine.lease);
    state.machines.replace(machine.name, machine);
  },
  isPlausible: ({ modifyIndex }, { position }) => modifyIndex <= position.index,
});
