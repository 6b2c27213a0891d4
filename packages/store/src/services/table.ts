import { BytesError } from "../codec/bytes.ts";
import { text, uint } from "../codec/codec.ts";
import { struct } from "../codec/composite.ts";
import { NAME } from "../core/fields.ts";
import { mapRows } from "../core/row-map.ts";
import { defineTable, ROW_BYTES_MAX, type Table } from "../core/table.ts";
import type { ServicesState } from "./apply-services.ts";
import { type DefinitionRow, type StatusRow, serviceOf, statusRow } from "./service-row.ts";

// A service has a row in each of two tables: a status change must not rewrite the definitions of thousands of instances.

const JSON_TEXT = text(0, ROW_BYTES_MAX);

export const SERVICE_TABLE: Table<ServicesState, DefinitionRow> = defineTable({
  name: "service",
  tag: 3,
  codec: struct<DefinitionRow>({ name: NAME, definition: JSON_TEXT, definedIndex: uint() }),
  keyOf: ({ name }) => name,
  rows: ({ services }) => services.definitions,
  restore: ({ services }, row) => services.definitions.set(row.name, row),
  restored({ services }) {
    if (services.definitions.size !== services.size) throw new BytesError("a service has no state");
  },
  isPlausible: ({ definedIndex }, { position }) => definedIndex >= 1 && definedIndex <= position.index,
});

export const SERVICE_STATE_TABLE: Table<ServicesState, StatusRow> = defineTable({
  name: "service_state",
  tag: 5,
  codec: struct<StatusRow>({ name: NAME, state: JSON_TEXT, modifyIndex: uint() }),
  keyOf: ({ name }) => name,
  rows: ({ services }) => mapRows(services.rows, statusRow),
  restore({ services }, row) {
    const defined = services.definitions.get(row.name);
    if (defined === undefined) throw new BytesError("a state has no service");
    services.set(serviceOf(defined, row), defined.definition);
  },
  isPlausible: ({ modifyIndex }, { position }) => modifyIndex <= position.index,
});
