// The texts and tables that the benchmark prints.

import type { DayResult } from "./bad-days.ts";
import type { ChangeCost, Rest, Spread } from "./costs.ts";
import type { Failure } from "./machine.ts";

/** What was measured at one size. */
export interface SizeResult {
  readonly size: number;
  readonly rest: Rest;
  /** A change of the service for which all machines ask. */
  readonly change: ChangeCost;
}

export function restLines({ servers, totalPercent, hostsPercent, idle }: Rest): string[] {
  const each = servers.map(({ percent, mib }) => `${percent.toFixed(1)} % and ${mib.toFixed(0)} MiB`);
  const lines = [`servers at rest: ${totalPercent.toFixed(1)} % of a core (leader first: ${each.join(", ")})`];
  if (idle === undefined) return lines;
  return [
    ...lines,
    `machines at rest: ${hostsPercent.toFixed(0)} % of a core`,
    `an idle agent: ${idle.percent.toFixed(2)} % of a core, ${idle.mib.toFixed(0)} MiB`,
  ];
}

export function failureText(failures: readonly Failure[]): string {
  const answers = failures.filter(({ kind }) => kind !== "lock");
  const locks = new Set(failures.filter(({ kind }) => kind === "lock").map(({ text }) => text));
  const counts = `${answers.length} failed answers, ${locks.size} lost locks`;
  return failures.length === 0 ? counts : `${counts}; BROKEN, as by: ${(answers[0] ?? failures[0]!).text}`;
}

export function spreadText({ medianMs, worstMs }: Spread): string {
  return `${medianMs.toFixed(0)} ms, at most ${worstMs.toFixed(0)} ms`;
}

export function largestMib({ servers }: Rest): number {
  return Math.max(...servers.map(({ mib }) => mib));
}

/** Describes how much the largest server has grown for each machine that was added. */
export function memoryLine(smaller: Pick<SizeResult, "size" | "rest">, larger: typeof smaller): string {
  const kib = (1_024 * (largestMib(larger.rest) - largestMib(smaller.rest))) / (larger.size - smaller.size);
  return `a machine costs a server ${kib.toFixed(0)} KiB, from ${smaller.size} to ${larger.size} machines`;
}

export function sizeTable(results: readonly SizeResult[]): string {
  const rows = results.map(({ size, rest, change }) => [
    size,
    ...[rest.totalPercent, rest.servers[0]!.percent].map((percent) => percent.toFixed(1)),
    ...[largestMib(rest), rest.hostsPercent, change.medianMs, change.worstMs].map(Math.round),
  ]);
  return table([["machines", "servers %", "leader %", "server MiB", "machines %", "change ms", "worst ms"], ...rows]);
}

export function dayTable(results: readonly DayResult[]): string {
  const losses = ["instances lost", "locks lost", "sessions ended", "extra elections", "failed answers"];
  const rows = results.map((day) => [
    ...[day.name, day.instancesLost, day.locksLost, day.sessionsEnded, day.elections, day.failedAnswers],
    ...[day.standsMs.dister, day.standsMs.consul].map((ms) => (ms / 1_000).toFixed(2)),
    day.servedMs === undefined ? "never" : (day.servedMs / 1_000).toFixed(1),
    ...[day.serverMib, day.hostsPercent].map(Math.round),
    (day.hostPauseMs / 1_000).toFixed(1),
    day.isKept ? "kept" : "BROKEN",
  ]);
  const notes = results.flatMap(({ name, notes: texts }) => texts.map((text) => `${name}: ${text}`));
  const titles = [
    "bad day",
    ...losses,
    "write s",
    "Consul write s",
    "served in s",
    "server MiB",
    "machines %",
    "machines' pause s",
    "promises",
  ];
  return [table([titles, ...rows]), ...notes].join("\n");
}

/** The servers of a checkout, with and without machines. */
export interface Comparable {
  readonly empty: Rest;
  readonly results: readonly SizeResult[];
}

/** Compares the CPU time of the servers at rest, and for a change. A ratio below 1 means that this checkout needs less. */
export function ratioLines(own: Comparable, other: Comparable, otherName: string): string[] {
  return own.results.flatMap(({ size }, at) => {
    const total = ({ results }: Comparable): number => results[at]!.rest.totalPercent;
    // One percent of a core is 10,000 µs in each second.
    const eachUs = (side: Comparable): number => ((total(side) - side.empty.totalPercent) * 10_000) / size;
    const ratio = (of: typeof total, unit: string): string =>
      `${(of(own) / of(other)).toFixed(2)} (${of(own).toFixed(1)} to ${of(other).toFixed(1)} ${unit})`;
    const changeMs = ({ results }: Comparable): number => results[at]!.change.cpuMs;
    return [
      `${size} machines, CPU time of the servers against ${otherName}:`,
      `  at rest: ${ratio(total, "% of a core")} in total, ${ratio(eachUs, "µs a second")} for each machine`,
      `  a change for all machines: ${ratio(changeMs, "ms")}`,
    ];
  });
}

function table(rows: readonly (readonly (string | number)[])[]): string {
  const widths = rows[0]!.map((_, at) => Math.max(...rows.map((row) => String(row[at]).length)));
  const aligned = (cell: string | number, at: number): string =>
    at === 0 ? String(cell).padEnd(widths[at]!) : String(cell).padStart(widths[at]!);
  return rows.map((row) => row.map(aligned).join("  ")).join("\n");
}
