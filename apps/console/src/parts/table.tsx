import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Message } from "./code.tsx";

/** The height of a row, which must match table.css. */
const ROW_PX = 44;
/**
 * How many rows are rendered: the 14 that fit on the screen, and more above and below, so that the Tab key always finds a next
 * row.
 */
const WINDOW_ROWS = 40;
const ROWS_ABOVE = 12;

/**
 * A column of a table. The CSS classes are `narrow` and `broad` for the width, `wrapped` to allow several lines, `optional` to
 * hide the column in a narrow table, and `actions` to align buttons.
 */
type Column<Row> = readonly [title: string, cell: (row: Row) => ComponentChildren, classes?: string];

interface TableProps<Row> {
  label: string;
  rows: readonly Row[];
  columns: readonly Column<Row>[];
  /** Returns a stable id for a row. By default, the row's position is used. */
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
        <p class="empty">
          <Message text={empty} />
        </p>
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
