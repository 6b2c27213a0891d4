import type { InstanceMode, Service, ServiceInstance } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { parseDefinition, stringifyDefinition } from "./service-definition.ts";

/** The part of a service that only a registration changes. */
export interface DefinitionRow {
  readonly name: string;
  /** JSON; in a backup, its secrets are encrypted. */
  readonly definition: string;
  readonly definedIndex: number;
}

/** The part of a service that a status change affects. */
export interface StatusRow {
  readonly name: string;
  /** JSON of the protection and the states of the instances. */
  readonly state: string;
  readonly modifyIndex: number;
}

/** Bits of the state of an instance (docs/formats/snapshot.md). */
const BIT = Object.freeze({ status: 1, checked: 2, retained: 4, draining: 8, maintenance: 16, warning: 32 } as const);
const BITS_MAX = 63;

export function definitionJson(service: Service): string {
  // Only the definition: the state of an instance changes often and is stored separately.
  const node = service.node.map(
    ({
      definedIndex: _d,
      checked: _c,
      statusChangedAtMs: _s,
      sinceMs: _w,
      failedAtMs: _f,
      mode: _m,
      retained: _k,
      warning: _warning,
      ...config
    }) => ({
      ...config,
      status: 0 as const,
    }),
  );
  return stringifyDefinition({ ...service, node });
}

export function statusRow(service: Service): StatusRow {
  const state = JSON.stringify([[service.protectedMs, service.protectedSinceMs], ...service.node.map(packState)]);
  return { name: service.name, state, modifyIndex: service.modifyIndex };
}

/**
 * Joins the rows of a service.
 * @throws BytesError
 */
export function serviceOf({ definition: json, definedIndex }: DefinitionRow, row: StatusRow): Service {
  const definition = parseDefinition(json);
  if (definition.name !== row.name) throw new BytesError("service has a different name");
  if (definedIndex > row.modifyIndex) throw new BytesError("definition is newer than its service");
  const [[protectedMs, protectedSinceMs], ...states] = parseState(row.state, definition.node.length);
  const node = definition.node.map((config, at): ServiceInstance => ({ ...config, ...unpackState(states[at]!) }));
  return {
    ...definition,
    node,
    definedIndex,
    modifyIndex: row.modifyIndex,
    protectedMs,
    protectedSinceMs,
  };
}

type PackedProtection = readonly [protectedMs: number, protectedSinceMs: number];
type PackedState = readonly [
  definedIndex: number,
  bits: number,
  statusChangedAtMs: number,
  sinceMs: number,
  failedAtMs: number,
];

function packState({
  definedIndex,
  status,
  checked,
  retained,
  warning,
  mode,
  statusChangedAtMs,
  sinceMs,
  failedAtMs,
}: ServiceInstance): PackedState {
  const bits =
    (status === 1 ? BIT.status : 0) |
    (checked ? BIT.checked : 0) |
    (warning ? BIT.warning : 0) |
    (retained ? BIT.retained : 0) |
    (mode === "active" ? 0 : BIT[mode]);
  return [definedIndex, bits, statusChangedAtMs, sinceMs, failedAtMs];
}

function unpackState([definedIndex, bits, statusChangedAtMs, sinceMs, failedAtMs]: PackedState) {
  const mode: InstanceMode = bits & BIT.draining ? "draining" : bits & BIT.maintenance ? "maintenance" : "active";
  const status: 0 | 1 = bits & BIT.status ? 1 : 0;
  return {
    status,
    definedIndex,
    checked: (bits & BIT.checked) > 0,
    statusChangedAtMs,
    sinceMs,
    failedAtMs,
    mode,
    retained: (bits & BIT.retained) > 0,
    ...((bits & BIT.warning) > 0 && { warning: true as const }),
  };
}

function parseState(json: string, instances: number): [PackedProtection, ...PackedState[]] {
  let state: unknown;
  try {
    state = JSON.parse(json);
  } catch {
    throw new BytesError("states of a service are not valid JSON");
  }
  if (!isState(state, instances)) throw new BytesError("invalid states of a service");
  return state;
}

function isState(state: unknown, instances: number): state is [PackedProtection, ...PackedState[]] {
  if (!Array.isArray(state) || state.length !== instances + 1 || !isNumbers(state[0], 2)) return false;
  return state.slice(1).every((one) => {
    if (!isNumbers(one, 5)) return false;
    return one[1]! <= BITS_MAX && (one[1]! & (BIT.draining | BIT.maintenance)) !== (BIT.draining | BIT.maintenance);
  });
}

function isNumbers(value: unknown, length: number): value is readonly number[] {
  const isWhole = (one: unknown): boolean => Number.isSafeInteger(one) && (one as number) >= 0;
  return Array.isArray(value) && value.length === length && value.every(isWhole);
}
