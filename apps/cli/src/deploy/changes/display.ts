import type { RolloutProgress } from "@dister/deploy";
import { type Application, activityOf, bakeSummary, type Following } from "@dister/deploy/internal/browser";
import { colored } from "../../terminal/colors.ts";
import type { Io, TextOutput } from "../../terminal/io.ts";
import { printable } from "../../terminal/table.ts";
import { checkLines, FetchLines, type NamedActivity } from "../text/activity-lines.ts";
import { alertText, bakeLine } from "../text/bake-text.ts";
import { hintLines } from "../text/hint-lines.ts";
import { JobLines } from "../text/job-lines.ts";
import { type StageRow, stageRows } from "../text/rollout-text.ts";
import { anomalyLines, countsText, totalsLines, worseLines } from "../text/traffic-text.ts";

/** The escape sequence that erases the terminal from the cursor to the end of the screen. */
const TO_SCREEN_END = "\u001b[J";
/** Disable and enable the wrapping of long lines. */
const CUT = "\u001b[?7l";
const WRAP = "\u001b[?7h";
/** If the output is not a terminal, the request counts of a canary comparison are printed at this interval, in milliseconds. */
const COUNTS_MS = 10_000;
const WAITING_SHOWN = 10;

/** Shows the progress of a rollout. On a terminal, it redraws a block of lines. Otherwise, it prints a line for each step. */
export class RolloutDisplay {
  readonly #io: Pick<Io, "env" | "stderr">;
  readonly #output: TextOutput;
  /** The notes and steps that were already printed, so that each appears only once. */
  readonly #printed = new Set<string>();
  /** The progress lines that are currently on the terminal, and that the next redraw replaces. */
  #block: readonly string[] = [];
  #stageLines: readonly string[] = [];
  readonly #jobLines = new JobLines();
  readonly #fetchLines = new FetchLines();

  constructor(io: Pick<Io, "env" | "stderr">, output: TextOutput) {
    this.#io = io;
    this.#output = output;
  }

  get #canDraw(): boolean {
    return this.#output.isTTY === true && (this.#io.env["TERM"] ?? "dumb") !== "dumb";
  }

  show(progress: RolloutProgress): void {
    const { runId, status } = progress.rollout;
    const activities = progress.instances.flatMap(({ name, report }) =>
      report?.trial?.id === runId ? { name, ...activityOf(report) } : [],
    );
    this.#printOutput(activities);
    const checks = status === "running" ? checkLines(activities) : [];
    if (progress.job !== undefined) this.#printAbove(this.#output, this.#jobLines.next(progress.job));
    const rows = stageRows(progress);
    this.#stageLines = blockOf(rows, progress);
    if (this.#canDraw) return this.#draw([...this.#stageLines, ...checks]);
    this.#print(rows, progress);
    this.#printOnce(checks);
  }

  /** Shows the instances that are still on their way to a stored version, below the stages of any rollout. */
  showFollowing({ waiting }: Following): void {
    this.#printOutput(waiting);
    const lines = waiting
      .slice(0, WAITING_SHOWN)
      .map(({ name, readyCount, count }) =>
        printable(`waiting for ${name}: ${readyCount} of ${count} processes are ready`),
      )
      .concat(checkLines(waiting));
    if (this.#canDraw) return this.#draw([...this.#stageLines, ...lines]);
    this.#printOnce(lines);
  }

  /** Prints a text below the progress lines, which then stay as they are. */
  conclude(text: string): void {
    this.#block = [];
    this.#stageLines = [];
    this.#output.write(`${colored(text, this.#output, this.#io.env)}\n`);
  }

  /** Shows a running bake, and prints each of its alerts once. */
  showBake(application: Application): void {
    const { alerts } = application.bake!;
    for (const alert of alerts) this.note([alertText(alert)]);
    const traffic = bakeSummary(application);
    const anomalies = traffic ? anomalyLines(traffic) : [];
    if (this.#canDraw) return this.#draw([bakeLine(application)!, ...anomalies]);
    this.#printOnce(anomalies);
  }

  /**
   * Prints lines on standard error, above the progress lines that are redrawn on a terminal. A repeated note is printed only
   * once.
   */
  note(lines: readonly string[]): void {
    if (this.#isNew(lines.join("\n"))) this.#printAbove(this.#io.stderr, lines.map(printable));
  }

  /** Prints the output of fetches, and of processes that do not start. It stays on the terminal. */
  #printOutput(activities: readonly NamedActivity[]): void {
    this.#printAbove(this.#output, this.#fetchLines.next(activities));
    for (const { name, hint } of activities) if (hint !== undefined) this.note(hintLines(name, hint));
  }

  #printAbove(output: TextOutput, lines: readonly string[]): void {
    if (lines.length === 0) return;
    const block = this.#block;
    this.#draw([]);
    output.write(`${lines.join("\n")}\n`);
    this.#draw(block);
  }

  #draw(block: readonly string[]): void {
    if (block.join() === this.#block.join()) return;
    const up = this.#block.length === 0 ? "" : `\r\u001b[${this.#block.length}A`;
    const text = colored(block.map((line) => `${line}\n`).join(""), this.#output, this.#io.env);
    // Turn off line wrapping while drawing, because wrapped lines would change the height of the block.
    this.#output.write(`${up}${TO_SCREEN_END}${CUT}${text}${WRAP}`);
    this.#block = block;
  }

  #print(rows: readonly StageRow[], { rollout: { status, stages, traffic }, soakedMs }: RolloutProgress): void {
    for (const [at, { title, state, logged = "" }] of rows.entries()) {
      if (state === "" || state === "skipped") continue;
      if (this.#isNew(`${at} ${state}`)) this.#output.write(`${title}: ${state}${logged}\n`);
      const isComparing = stages[at]?.step === "compare" && (state === "soaking" || state === "extended");
      const period = Math.floor(soakedMs / COUNTS_MS);
      if (isComparing && traffic && period > 0 && this.#isNew(`${at} ${period}`)) {
        this.#output.write(`${title}: ${countsText(traffic)}\n`);
      }
    }
    if (status === "running" && traffic) this.#printOnce(anomalyLines(traffic));
  }

  #printOnce(lines: readonly string[]): void {
    for (const line of lines) if (this.#isNew(line)) this.#output.write(`${line}\n`);
  }

  #isNew(text: string): boolean {
    const isNew = !this.#printed.has(text);
    this.#printed.add(text);
    return isNew;
  }
}

function blockOf(rows: readonly StageRow[], { rollout: { status, traffic } }: RolloutProgress): string[] {
  const width = Math.max(...rows.map(({ title }) => title.length));
  const lines = rows.map(({ title, state, detail }) =>
    `${title.padEnd(width)}  ${state.padEnd("interrupted".length)}  ${detail}`.trimEnd(),
  );
  // At the end the counts are left out here, because the final summary has its own.
  return status === "running" && traffic
    ? [...lines, "", ...totalsLines(traffic), ...anomalyLines(traffic), ...worseLines(traffic)]
    : lines;
}
