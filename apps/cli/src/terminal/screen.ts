import { colored } from "./colors.ts";
import type { Failure } from "./failure.ts";
import type { Io } from "./io.ts";
import { failureLine, type Presenter } from "./presenter.ts";
import { displayLength, printable } from "./table.ts";
import { type View, viewSignature, viewText } from "./view.ts";

/** Height of a terminal that does not report its size. */
const ROWS_DEFAULT = 24;

const CLEAR = "\u001b[2J";
const HOME = "\u001b[H";
const TO_LINE_END = "\u001b[K";
export const TO_SCREEN_END = "\u001b[J";
/** Disable and enable the wrapping of long lines. */
export const [CUT, WRAP] = ["\u001b[?7l", "\u001b[?7h"];

/** Output to a terminal: the latest table, redrawn on every change. */
export class Screen implements Presenter {
  readonly #io: Io;
  readonly #now: () => string;
  readonly #from: string;
  #latest: { readonly text: string; readonly signature: string; readonly changed: string } | undefined;
  #failure: { readonly line: string; readonly since: string } | undefined;
  #drawn: { readonly frame: string; readonly columns: number } | undefined;

  /**
   * @param now - returns the current time as text.
   * @param from - addresses that are polled.
   */
  constructor(io: Io, now: () => string, from: string) {
    this.#io = io;
    this.#now = now;
    this.#from = from;
  }

  show(view: View): void {
    const signature = viewSignature(view);
    const changed = this.#latest?.signature === signature ? this.#latest.changed : this.#now();
    this.#latest = { text: viewText(view), signature, changed };
    this.#failure = undefined;
    this.#draw();
  }

  fail(failure: Failure): void {
    this.#failure = { line: failureLine(failure), since: this.#failure?.since ?? this.#now() };
    this.#draw();
  }

  #draw(): void {
    // 0 if the terminal does not report its size.
    const rows = this.#io.stdout.rows || ROWS_DEFAULT;
    const columns = this.#io.stdout.columns || Number.POSITIVE_INFINITY;
    const frame = fitting(this.#lines(), rows, columns).join(`${TO_LINE_END}\n`);
    // A wider terminal shows truncated lines only after a redraw.
    if (frame === this.#drawn?.frame && columns === this.#drawn.columns) return;
    const first = this.#drawn === undefined ? CLEAR : "";
    this.#drawn = { frame, columns };
    this.#io.stdout.write(
      `${first}${CUT}${HOME}${colored(frame, this.#io.stdout, this.#io.env)}${TO_LINE_END}\n${TO_SCREEN_END}${WRAP}`,
    );
  }

  #lines(): string[] {
    const latest = this.#latest;
    const changed = latest === undefined ? "" : `; last change ${latest.changed}`;
    const lines = [printable(`polling ${this.#from} every second${changed}; Ctrl-C to stop`)];
    if (this.#failure !== undefined) {
      const old = latest === undefined ? "" : "; showing the last result";
      lines.push(`since ${this.#failure.since}: ${this.#failure.line}${old}`);
    }
    return latest === undefined ? lines : [...lines, "", ...latest.text.split("\n")];
  }
}

/**
 * Limits the output to the height of the terminal, except for the line of the cursor. A last line reports omitted lines and
 * truncated ones; the first line can be truncated without a report.
 */
function fitting(lines: readonly string[], rows: number, columns: number): readonly string[] {
  const room = Math.max(2, rows - 1);
  const isCut = lines.slice(1).some((line) => displayLength(line) > columns);
  if (lines.length + (isCut ? 1 : 0) <= room) return isCut ? [...lines, "long lines are truncated"] : lines;
  const left = lines.length - (room - 1);
  return [...lines.slice(0, room - 1), `${left} more lines${isCut ? "; long lines are truncated" : ""}`];
}
