import { mapLazily } from "@dister/model/collections";
/** Primary key of a row. Rows are sorted by this key, and text keys are compared by their UTF-8 bytes. */
export type RowKey = string | number;

/** The rows of a table in memory. Later changes do not affect what the methods return. */
export interface Rows<Row> {
  readonly size: number;
  /** Returns all rows, in any order. */
  frozen(): Iterable<Row>;
  /** Returns the rows that changed since the previous call, for the next checkpoint. An undefined row means that it was deleted. */
  takeChanges(): Iterable<readonly [RowKey, Row | undefined]>;
}

interface Change<Row> {
  /** The new row, or undefined if the row was deleted. */
  row: Row | undefined;
  /** Whether the database has a row with this key. */
  readonly isSaved: boolean;
}

/** A map that records its changes for the next checkpoint. Its rows must be replaced, never modified. */
export class RowMap<Key extends RowKey, Row> implements Rows<Row> {
  readonly #rows = new Map<Key, Row>();
  #changes = new Map<Key, Change<Row>>();

  get size(): number {
    return this.#rows.size;
  }

  get(key: Key): Row | undefined {
    return this.#rows.get(key);
  }

  has(key: Key): boolean {
    return this.#rows.has(key);
  }

  /** Returns the rows in the order of insertion. */
  values(): Iterable<Row> {
    return this.#rows.values();
  }

  set(key: Key, row: Row): void {
    const change = this.#changes.get(key);
    if (change === undefined) this.#changes.set(key, { row, isSaved: this.#rows.has(key) });
    else change.row = row;
    this.#rows.set(key, row);
  }

  /** @returns whether the row existed. */
  delete(key: Key): boolean {
    if (!this.#rows.delete(key)) return false;
    if (this.#changes.get(key)?.isSaved === false) this.#changes.delete(key);
    else this.#changes.set(key, { row: undefined, isSaved: true });
    return true;
  }

  frozen(): Row[] {
    return [...this.#rows.values()];
  }

  takeChanges(): Iterable<readonly [Key, Row | undefined]> {
    const changes = this.#changes;
    this.#changes = new Map();
    return mapLazily(changes, ([key, { row }]) => [key, row]);
  }
}

/** Presents rows in another form, which is computed only when a row is read. */
export function mapRows<From, To>(rows: Rows<From>, toRow: (from: From) => To): Rows<To> {
  return {
    size: rows.size,
    frozen: () => mapLazily(rows.frozen(), toRow),
    takeChanges: () => mapLazily(rows.takeChanges(), ([key, row]) => [key, row === undefined ? undefined : toRow(row)]),
  };
}
