import { crc32 } from "node:zlib";
import { mapLazily } from "@dister/model";
import type { LogPosition } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { type Codec, decode, encode } from "../codec/codec.ts";
import type { RowKey, Rows } from "./row-map.ts";
import { sortInSteps } from "./sort-in-steps.ts";

/** Limit of an encoded row. The limits of the commands keep every row below it. */
export const ROW_BYTES_MAX: number = 32 * 1024 * 1024;

export type Cell = Uint8Array | string;

/** A row for a table of the database, as plain data that can be sent to a worker thread; null deletes it. */
export type RowChange = readonly [sqlTable: string, key: RowKey, cell: Cell | null];

/**
 * Iterates over a table of the database, sorted by key.
 * @throws an error of SQLite if a row is damaged, and after the last row if the table differs from the digest of its checkpoint.
 */
export type ReadRows = (sqlTable: string) => Generator<readonly [key: RowKey, cell: Cell]>;

/** What every kind of state declares. @typeParam S - the part of the state that it uses. */
interface TableBasics<S, Row> {
  /** For the database and for messages. */
  readonly name: string;
  /** Identifies its rows in snapshots: 2 to 254, never reused. */
  readonly tag: number;
  readonly codec: Codec<Row>;
  /**
   * Adds a saved row to a state that has the rows of all preceding tables.
   * @throws BytesError if it contradicts them.
   */
  restore(state: S, row: Row): void;
  /** Runs after the last row of all tables is restored. @throws BytesError */
  restored?(state: S): void;
  /** Whether a snapshot of this position can have the row; default: true. */
  isPlausible?(row: Row, snapshot: { readonly position: LogPosition; readonly logTimeMs: number }): boolean;
  /** Number of records that a digest has to read; default: the number of rows. */
  weight?(state: S): number;
  /** True if every write can add a row. While such a table is large, only some digests include it. */
  readonly isHistory?: true;
  /** True if most rows are hardly longer than their keys, so that an index of the keys would add half of their size. */
  readonly hasSmallRows?: true;
}

/** A kind of state with one row in the database for each row in memory. */
export interface TableDefinition<S, Row> extends TableBasics<S, Row> {
  readonly keyOf: (row: Row) => RowKey;
  readonly rows: (state: S) => Rows<Row>;
}

/**
 * A kind of state as checkpoints, loading, snapshots, and digests use it; see {@link defineTable}. Later changes of the state do
 * not affect what its methods return.
 */
export interface Table<S, Row = unknown> extends TableBasics<S, Row> {
  readonly sqlTables: readonly string[];
  count(state: S): number;
  /** Returns what a database lacks that has the changes of all earlier calls. */
  takeChanges(state: S): Iterable<RowChange>;
  /** Returns the rows for an empty database. */
  allRows(state: S): Iterable<RowChange>;
  /** Fills a new state from the database. @throws BytesError */
  load(state: S, read: ReadRows): void;
  /** Iterates over the encoded rows, in the same order on every member. Undefined is no row: it lets the caller pause. */
  sorted(state: S): Iterable<Uint8Array | undefined>;
  /** Iterates over numbers whose sum depends only on the rows. Each takes little time to compute. */
  checksums(state: S): Iterable<number>;
}

export function defineTable<S, Row>(definition: TableDefinition<S, Row>): Table<S, Row> {
  const { name, codec, keyOf, rows } = definition;
  const table: Table<S, Row> = {
    ...definition,
    sqlTables: [name],
    count: (state) => rows(state).size,
    takeChanges: (state) =>
      mapLazily(rows(state).takeChanges(), ([key, row]) => [name, key, row === undefined ? null : encode(codec, row)]),
    allRows: (state) => mapLazily(rows(state).frozen(), (row) => [name, keyOf(row), encode(codec, row)]),
    load(state, read) {
      for (const [key, cell] of read(name)) {
        const row = decode(codec, bytesIn(cell));
        if (keyOf(row) !== key) throw new BytesError(`row of ${name} has a different key`);
        restoreRow(table, state, row);
      }
    },
    sorted: (state) =>
      mapLazily(sortInSteps(rows(state).frozen(), keyOf), (keyed) => keyed && encode(codec, keyed.row)),
    checksums: (state) => mapLazily(rows(state).frozen(), (row) => crc32(encode(codec, row), table.tag)),
  };
  return table;
}

/** @throws BytesError for an invalid or duplicate row. */
export function restoreRow<S, Row>(table: Table<S, Row>, state: S, row: Row): void {
  const count = table.count(state);
  table.restore(state, row);
  if (table.count(state) === count) throw new BytesError(`duplicate row of ${table.name}`);
}

/** @throws BytesError for a cell with text. */
export function bytesIn(cell: Cell): Buffer {
  if (cell instanceof Buffer) return cell;
  throw new BytesError("text in place of bytes");
}
