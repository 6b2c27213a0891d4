import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

/** As in table.css. */
const ROW_PX = 44;
/** Rendered rows: the 14 that fit, and more on both sides, so that the Tab key always finds a next one. */
const WINDOW_ROWS = 40;
const ROWS_ABOVE = 12;

/** Classes: `narrow` and `broad` set the width; `wrapped` has several lines; `optional` hides the column in a narrow table; `actions` aligns buttons. */
type Column<Row> = readonly [title: string, cell: (row: Row) => ComponentChildren, classes?: string];

interface TableProps<Row> {
  label: string;
  rows: readonly Row[];
  columns: readonly Column<Row>[];
  /** Default: the position. */
  idOf?: (row: Row) => string | number;
  empty: string;
  /** Scrolls sideways on a narrow screen. */
  isWide?: boolean;
}

/** A table of any length that renders only the rows near its viewport. */
export function Table<Row>({ label, rows, columns, idOf, empty, isWide }: TableProps<Row>) {
  const [topRow, setTopRow] = useState(0);
  const first = Math.max(0, Math.min(topRow - ROWS_ABOVE, rows.length - WINDOW_ROWS));
  const shown = rows.slice(first, first + WINDOW_ROWS);
  const padding = `${first * ROW_PX}px 0 ${(rows.length - first - shown.length) * ROW_PX}px`;
  return (
    <section
      class="table"
      aria-label={label}
      tabIndex={0}
      onScroll={({ currentTarget }) => setTopRow(Math.floor(currentTarget.scrollTop / ROW_PX))}
    >
      {rows.length === 0 ? (
        <p class="empty">{empty}</p>
      ) : (
        <div style={{ padding }}>
          <table class={isWide ? "wide" : ""} aria-rowcount={rows.length + 1}>
            <thead>
              <tr aria-rowindex={1}>
                {columns.map(([title, , classes]) => (
                  <th key={title} scope="col" class={classes}>
                    {title}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {shown.map((row, at) => (
                <tr key={idOf?.(row) ?? first + at} aria-rowindex={first + at + 2}>
                  {columns.map(([title, cell, classes]) => (
                    <td key={title} class={classes}>
                      {cell(row)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}
