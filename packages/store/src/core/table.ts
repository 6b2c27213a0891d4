import { crc32 } from "node:zlib";
import { mapLazily } from "@dister/model/collections";
import type { LogPosition } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { type Codec, decode, encode } from "../codec/codec.ts";
import type { RowKey, Rows } from "./row-map.ts";
import { sortInSteps } from "./sort-in-steps.ts";

/** Limit of an encoded row. The limits of the commands keep every row below it. */
export const ROW_BYTES_MAX: number = 32 * 1024 * 1024;

export type Cell = Uint8Array | string;

/** A change to one row of a database table, as plain data that can be sent to a worker thread. A null cell deletes the row. */
export type RowChange = readonly [sqlTable: string, key: RowKey, cell: Cell | null];

/**
 * Iterates over a table of the database, sorted by key.
 * @throws an error of SQLite if a row is damaged, and after the last row if the table differs from the digest of its checkpoint.
 */
export type ReadRows = (sqlTable: string) => Generator<readonly [key: RowKey, cell: Cell]>;

/** The properties that every table declares. @typeParam S - the part of the state that the table uses. */
interface TableBasics<S, Row> {
  /** The table's name in the database and in error messages. */
  readonly name: string;
  /** The number that marks this table's rows in snapshots, from 2 to 254. A number is never reused for another table. */
  readonly tag: number;
  readonly codec: Codec<Row>;
  /**
   * Adds a saved row to the state. The rows of all preceding tables are already restored.
   * @throws BytesError if the row contradicts them.
   */
  restore(state: S, row: Row): void;
  /** Runs after the last row of all tables is restored. @throws BytesError */
  restored?(state: S): void;
  /**
   * Returns false if a snapshot taken at this position cannot contain the row, for example because the row is newer. By default,
   * every row is accepted.
   */
  isPlausible?(row: Row, snapshot: { readonly position: LogPosition; readonly logTimeMs: number }): boolean;
  /** Number of records that a digest has to read; default: the number of rows. */
  weight?(state: S): number;
  /**
   * True if every write can add a row. While such a table is large, it is left out of most of the state digests that members
   * compare.
   */
  readonly isHistory?: true;
  /**
   * True if most rows are hardly longer than their keys. The table is then stored without a separate index, which would add half
   * to its size.
   */
  readonly hasSmallRows?: true;
}

/** Defines a table that stores one row in the database for each row in memory. */
export interface TableDefinition<S, Row> extends TableBasics<S, Row> {
  readonly keyOf: (row: Row) => RowKey;
  readonly rows: (state: S) => Rows<Row>;
}

/**
 * The interface through which checkpoints, loading, snapshots, and digests access one kind of state; see {@link defineTable}.
 * Later changes of the state do not affect what its methods have returned.
 */
export interface Table<S, Row = unknown> extends TableBasics<S, Row> {
  readonly sqlTables: readonly string[];
  count(state: S): number;
  /** Returns the rows that changed since the previous call, for the next checkpoint. */
  takeChanges(state: S): Iterable<RowChange>;
  /** Returns all rows, for writing a new database. */
  allRows(state: S): Iterable<RowChange>;
  /** Fills a new state from the database. @throws BytesError */
  load(state: S, read: ReadRows): void;
  /**
   * Iterates over the encoded rows, in the same order on every member. It may also yield undefined, which only lets the caller
   * pause.
   */
  sorted(state: S): Iterable<Uint8Array | undefined>;
  /** Iterates over checksums whose sum depends only on the content of the table. Each checksum is quick to compute. */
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

/** Adds a row from the database or a snapshot to the state. @throws BytesError for an invalid or duplicate row. */
export function restoreRow<S, Row>(table: Table<S, Row>, state: S, row: Row): void {
  const count = table.count(state);
  table.restore(state, row);
  if (table.count(state) === count) throw new BytesError(`duplicate row of ${table.name}`);
}

/** Returns the bytes in a database cell. @throws BytesError if the cell contains text instead. */
export function bytesIn(cell: Cell): Buffer {
  if (cell instanceof Buffer) return cell;
  throw new BytesError("text in place of bytes");
}
