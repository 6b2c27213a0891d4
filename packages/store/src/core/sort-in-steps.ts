import { compareText } from "@dister/model/collections";
import type { RowKey } from "./row-map.ts";

/** How many rows are sorted in one step, which takes about a millisecond. */
const RUN_LENGTH = 1_024;

interface Keyed<Row> {
  readonly key: RowKey;
  readonly row: Row;
}

/**
 * Sorts rows by their keys, which must be all numbers or all strings. The work is split into short steps, because sorting a
 * million rows at once would block the event loop for seconds. Until the first row is known, each step yields undefined.
 */
export function* sortInSteps<Row>(rows: Iterable<Row>, keyOf: (row: Row) => RowKey): Generator<Keyed<Row> | undefined> {
  const runs: Keyed<Row>[][] = [[]];
  for (const row of rows) {
    const run = runs.at(-1)!;
    run.push({ key: keyOf(row), row });
    yield undefined;
    if (run.length < RUN_LENGTH) continue;
    run.sort(compare);
    runs.push([]);
  }
  runs.at(-1)!.sort(compare);
  yield* merge(runs);
}

function* merge<Row>(runs: readonly Keyed<Row>[][]): Generator<Keyed<Row>> {
  if (runs.length === 1) return yield* runs[0]!;
  const middle = runs.length >>> 1;
  const upper = merge(runs.slice(middle));
  let next = upper.next();
  for (const lower of merge(runs.slice(0, middle))) {
    for (; !next.done && compare(next.value, lower) < 0; next = upper.next()) yield next.value;
    yield lower;
  }
  for (; !next.done; next = upper.next()) yield next.value;
}

function compare({ key: a }: Keyed<unknown>, { key: b }: Keyed<unknown>): number {
  return typeof a === "string" ? compareText(a, String(b)) : a - Number(b);
}
