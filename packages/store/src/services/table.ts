import { instanceKey } from "@dister/model/services";
import { LIMITS, type ServiceInstance } from "@dister/types";
import {
  CHECK_STATUSES,
  type CheckState,
  HEALTH_STATES,
  INSTANCE_MODES,
  type INSTANCE_STATE_FIELDS,
  type InstanceName,
  MACHINE_CHECK_RESULTS,
  PORT_FAILURES,
  type ServiceRecord,
  type Writers,
} from "@dister/types/internal";
import { BytesError } from "../codec/bytes.ts";
import { type Codec, choice, constant, text, uint } from "../codec/codec.ts";
import { type Fields, list, optional, struct } from "../codec/composite.ts";
import { assertLeaseRestored, INSTANCE_ID, INSTANCE_NAME, NAME } from "../core/fields.ts";
import { mapRows } from "../core/row-map.ts";
import { defineTable, ROW_BYTES_MAX, type Table } from "../core/table.ts";
import { parseDefinition, SETTINGS, stringifyDefinition } from "./definition.ts";
import type { ServicesState } from "./services.ts";

type InstanceStatus = Pick<ServiceInstance, (typeof INSTANCE_STATE_FIELDS)[number]>;

export interface InstanceRow extends InstanceName {
  /** The definition as JSON text, so that a backup can replace the secrets in it. */
  readonly definition: string;
  readonly state: InstanceStatus;
}

/** The output of a check. Its limit counts UTF-16 units, each of which takes at most three bytes in UTF-8. */
export const CHECK_OUTPUT: Codec<string> = text(0, 3 * LIMITS.checkOutputCharsMax);

export const ZONE: Codec<string> = text(1, 63);

const WRITERS: Fields<Writers> = { owner: optional(NAME), author: optional(NAME) };

const CHECK_STATE = struct<CheckState>({
  id: INSTANCE_ID,
  status: choice(CHECK_STATUSES),
  statusChangedAtMs: uint(),
  sinceMs: uint(),
  output: CHECK_OUTPUT,
  endsAtMs: optional(uint()),
});

const INSTANCE_STATUS = struct<InstanceStatus>({
  position: uint(),
  definedIndex: uint(),
  mode: choice(INSTANCE_MODES),
  health: choice(HEALTH_STATES),
  machineChecks: optional(choice(MACHINE_CHECK_RESULTS)),
  statusChangedAtMs: uint(),
  sinceMs: uint(),
  checkStates: list(CHECK_STATE, LIMITS.instanceChecksMax),
  ...WRITERS,
  operatorMode: optional(choice(INSTANCE_MODES)),
  machineDrained: optional(constant(true)),
  away: optional(constant(true)),
  portFailure: optional(choice(PORT_FAILURES)),
  lastResortUntilMs: optional(uint()),
  expired: optional(constant(true)),
  modeKeptUntilMs: optional(uint()),
  machineZone: optional(ZONE),
});

export const SERVICE_TABLE: Table<ServicesState, ServiceRecord> = defineTable({
  name: "service",
  tag: 3,
  codec: struct<ServiceRecord>({
    ...SETTINGS,
    definedIndex: uint(),
    modifyIndex: uint(),
    nextPosition: uint(),
    ...WRITERS,
  }),
  keyOf: ({ name }) => name,
  rows: ({ services }) => services.serviceRows,
  restore: ({ services }, record) => void services.setRecord(record),
  isPlausible: ({ definedIndex, modifyIndex }, { position }) =>
    definedIndex >= 1 && Math.max(definedIndex, modifyIndex) <= position.index,
});

export const INSTANCE_TABLE: Table<ServicesState, InstanceRow> = defineTable<ServicesState, InstanceRow>({
  name: "instance",
  tag: 5,
  codec: struct<InstanceRow>({ ...INSTANCE_NAME, definition: text(0, ROW_BYTES_MAX), state: INSTANCE_STATUS }),
  keyOf: instanceKey,
  rows: ({ services }) =>
    mapRows(services.instanceRows, ({ service, instance }) => ({
      service,
      id: instance.id,
      definition: stringifyDefinition(instance),
      state: instance,
    })),
  restore: restoreInstance,
  isPlausible: ({ state }, { position }) => state.definedIndex <= position.index,
});

function restoreInstance(state: ServicesState, row: InstanceRow): void {
  if (state.services.get(row.service) === undefined) throw new BytesError("an instance has no service");
  const instance: ServiceInstance = { ...parseDefinition(row.definition), ...row.state };
  if (instance.id !== row.id) throw new BytesError("instance has a different id");
  if (instance.checkStates.length !== instance.checks.length)
    throw new BytesError("instance has a different number of checks");
  if (instance.lease !== undefined) assertLeaseRestored(state, instance.lease);
  state.services.setInstance({ service: row.service, instance, bytes: Buffer.byteLength(row.definition) });
}
