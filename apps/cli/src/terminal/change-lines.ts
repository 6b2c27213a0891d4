import type { Failure } from "./failure.ts";
import type { Io } from "./io.ts";
import { staleText } from "./output.ts";
import { failureLine, type Presenter } from "./presenter.ts";
import { formatTable, printable } from "./table.ts";
import { comparedText, type Row, type View, viewText } from "./view.ts";

/** Output to a file or a pipe: the complete table first, then a line with the time for each new, changed, or removed row. */
export class ChangeLines implements Presenter {
  readonly #io: Io;
  readonly #now: () => string;
  #previous: View | undefined;
  /** Code of the current failure, which is already reported. */
  #failure: string | undefined;

  /** @param now - returns the current time as text. */
  constructor(io: Io, now: () => string) {
    this.#io = io;
    this.#now = now;
  }

  show(view: View): void {
    if (this.#failure !== undefined) this.#io.stderr.write(`${this.#now()} recovered\n`);
    this.#failure = undefined;
    if (this.#previous === undefined) this.#io.stdout.write(`${viewText(view)}\n`);
    else this.#io.stdout.write(this.#changes(this.#previous, view).join(""));
    this.#previous = view;
  }

  fail(failure: Failure): void {
    if (this.#failure === failure.code) return;
    this.#failure = failure.code;
    this.#io.stderr.write(`${this.#now()} ${failureLine(failure)}\n`);
  }

  #changes(previous: View, view: View): string[] {
    const lines = [...ageChanges(previous, view), ...headingChanges(previous, view), ...rowChanges(previous, view)];
    return lines.map((line) => `${this.#now()} ${line}\n`);
  }
}

/** Stale data is reported when it starts and when it ends, not while its age grows. */
function ageChanges(previous: View, view: View): string[] {
  const [wasStale, stale] = [staleText(previous.metadata ?? {}), staleText(view.metadata ?? {})];
  if ((stale === undefined) === (wasStale === undefined)) return [];
  return [`now ${stale ?? "up to date"}`];
}

function headingChanges(previous: View, { heading }: View): string[] {
  return heading === undefined || heading === previous.heading ? [] : [`now ${printable(heading)}`];
}

function rowChanges(previous: View, view: View): string[] {
  const removed = new Map(shownRows(previous).map((shown) => [shown.row.key, shown]));
  const lines: string[] = [];
  for (const { row, text } of shownRows(view)) {
    const known = removed.get(row.key)?.row;
    removed.delete(row.key);
    if (known === undefined) lines.push(`new ${text}`);
    else if (comparedText(known) !== comparedText(row)) lines.push(`now ${text}`);
  }
  return [...lines, ...[...removed.values()].map(({ text }) => `gone ${text}`)];
}

interface ShownRow {
  readonly row: Row;
  /** The row as formatted in its table. */
  readonly text: string;
}

function shownRows({ columns, rows }: View): ShownRow[] {
  const cells = rows.map((row) => row.cells);
  const [, ...texts] = formatTable(columns, cells).split("\n");
  return rows.map((row, position) => ({ row, text: texts[position]! }));
}
