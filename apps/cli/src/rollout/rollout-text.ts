// The texts of a rollout: its change, its stages, its counts, and its outcome.

import { stripVTControlCharacters } from "node:util";
import type {
  CanaryComparison,
  ConfigReport,
  Instance,
  Rollout,
  RolloutPlan,
  RolloutProgress,
  RolloutStage,
} from "@dister/client";
import {
  configReports,
  countText,
  currentStage,
  durationText,
  latencyText,
  type ProcessReport,
  parseReport,
  reportKey,
  restartKey,
  sumComparisons,
  type Tally,
} from "@dister/model";
import { writtenAddress } from "@dister/types";
import { formatDuration } from "../session/arguments.ts";
import { formatTable, printable, simpleTable } from "../terminal/table.ts";
import { timeText } from "../terminal/units.ts";

/** One stage of a rollout, as a row of the progress display. */
export interface StageRow {
  readonly title: string;
  /** The state of the stage in one word, such as `soaking` or `passed`. */
  readonly state: string;
  /**
   * The text that a terminal shows after the stage's state, such as how many instances are ready. It can change several times a
   * second.
   */
  readonly detail: string;
  /** The text that is printed after the stage's state, in place of `detail`, when the output is not a terminal. */
  readonly logged?: string;
}

const IDS_SHOWN = 3;
const BAR_CELLS = 12;

/**
 * Returns a row of the progress display for each stage of a rollout. If a failed rollout is being undone, a last row shows how
 * many instances have yet to return to the old version.
 */
export function stageRows(progress: RolloutProgress): StageRow[] {
  const { rollout, returning } = progress;
  const { status, stages } = rollout;
  const rows = stages.map((stage, at): StageRow => {
    const title = stageTitle(stage);
    if (stage.instances === undefined) return { title, state: "", detail: "" };
    if (stage.instances.length === 0) return { title, state: "skipped", detail: "it adds no instance" };
    const detail = countText(stage.instances.length, "instance");
    if (at < currentStage(rollout) || status === "done") return { title, state: "passed", detail };
    return status === "running" ? { title, ...runningState(progress, stage) } : { title, state: status, detail };
  });
  if (returning === undefined) return rows;
  const left = { state: "returning", detail: `${countText(returning.length, "instance")} left` };
  return [...rows, { title: "undo", ...(returning.length > 0 ? left : { state: "done", detail: "" }) }];
}

function runningState(
  { rollout, instances, soakedMs }: RolloutProgress,
  { step, instances: ids = [] }: RolloutStage,
): Omit<StageRow, "title"> {
  const { id, phase, soakMs } = rollout;
  const [added, soaked] = [countText(ids.length, "instance"), `${Math.floor(soakedMs / 1_000)}s`];
  if (phase === "verifying") return { state: phase, detail: added };
  if (phase === "soaking") {
    const why = ", because there are too few requests for a verdict yet (a failing canary gets only a few)";
    if (soakedMs > soakMs) return { state: "extended", detail: `to ${soaked}${why}`, logged: why };
    const bar = "█".repeat(Math.round((BAR_CELLS * soakedMs) / soakMs)).padEnd(BAR_CELLS, "░");
    return { state: phase, detail: `${bar} ${soaked} of ${formatDuration(soakMs)}` };
  }
  const reports = instances.filter((one) => ids.includes(one.id)).map(({ report }) => report);
  const logged = ` on ${added}`;
  if (step === undefined) {
    const readyCount = reports.filter((report) => report?.trial === id).length;
    return { state: phase, detail: `${readyCount} of ${added}`, logged: ` ${added}` };
  }
  const isFetching = reports.some((report) => report?.prepared?.trial === id && !report.prepared.step);
  return { state: isFetching ? "fetching" : "starting", detail: added, logged };
}

function stageTitle({ step, size }: Omit<RolloutStage, "instances">): string {
  return step === "prepare" ? step : `${step ?? "switch"} (${size})`;
}

/** Formats a table that compares the requests, failures, and latencies of the canaries and of the old version. */
export function comparisonTable({ canary, old, repeated }: CanaryComparison): string {
  const row = (name: string, tally: Tally): string[] => [
    name,
    ...[tally.requests, tally.failures, tally.clientErrors].map((count) => count.toLocaleString("en-US")),
    ...[0.5, 0.95].map((quantile) => latencyText(tally, quantile)),
  ];
  const columns = ["REQUESTS", "FAILED", "4XX", "MEDIAN", "P95"].map((title) => ({ title, align: "right" as const }));
  const table = formatTable([{ title: "" }, ...columns], [row("canary", canary), row("old", old)]);
  return repeated === 0
    ? table
    : `${table}\nThe old version answered ${countText(repeated, "GET request")} that failed at the canary.`;
}

export function countsText({ canary, old }: CanaryComparison): string {
  return `so far ${canary.failures} of ${canary.requests} requests failed with the change, ${old.failures} of ${old.requests} without it`;
}

/** Says in one line how a rollout has ended, or where it is. */
export function verdictText(rollout: Rollout): string {
  const { key, status, phase, failure, stages, version, release, startedAt, updatedAt } = rollout;
  const stage = stages[Math.max(0, currentStage(rollout))];
  if (status === "running") return `running: ${stage ? `${stageTitle(stage)}, ` : ""}${phase}`;
  if (status !== "done") return [status, failure?.instance, failure?.reason].filter(Boolean).join(": ");
  const switched = new Set(stages.flatMap(({ step, instances = [] }) => (step === undefined ? instances : [])));
  const stored = `${key} is stored${version ? ` as v${version}` : ""}, and ${release ? `release ${release} ` : ""}runs on`;
  const took = durationText(Date.parse(updatedAt) - Date.parse(startedAt));
  return `done: ${key === undefined ? "restarted" : stored} ${countText(switched.size, "instance")} (took ${took})`;
}

/**
 * Formats the final summary of a rollout. `returning` lists the instances that have not confirmed their return to the old version
 * after a failure.
 */
export function outcomeText(rollout: Rollout, returning: readonly string[] = []): string {
  const { service, key, status, failure, comparison, warnings = [] } = rollout;
  const output = failure?.output?.map((line) => `  | ${plainLine(line)}`) ?? [];
  const effect = key
    ? `The value was not stored in ${key}.`
    : "Restarted instances return to their old folder. If you have moved a link, move it back, or the next change will use its new target.";
  const unconfirmed = `the change may still run on ${returning.join(", ")}. An instance returns to the stored version once it reaches the cluster; check with "dister ps ${service}"`;
  const lines = [
    ...(comparison ? [...comparisonTable(comparison).split("\n"), ""] : []),
    ...(output.length > 0 ? ["The last output of the new version:", ...output, ""] : []),
    verdictText(rollout),
    ...(status === "done" || status === "running" ? [] : [effect]),
    ...[...warnings, ...(returning.length > 0 ? [unconfirmed] : [])].map((warning) => `warning: ${warning}`),
  ];
  return lines.map(printable).join("\n");
}

/** Removes colors and tabs from a line of a program's output, because they would be printed as escape codes. */
export function plainLine(line: string): string {
  return stripVTControlCharacters(line).replaceAll("\t", "    ");
}

export function planText({ stages, skipped }: RolloutPlan, soakMs: number): string {
  const ids = (instances: RolloutPlan["skipped"]): string => {
    const shown = instances.slice(0, IDS_SHOWN).map(({ id }) => id);
    return [...shown, ...(instances.length > IDS_SHOWN ? [`${instances.length - IDS_SHOWN} more`] : [])].join(", ");
  };
  const rows = stages.map((stage) => [stageTitle(stage), ids(stage.instances)]);
  const soakCount = stages.filter(({ step, instances }) => step !== "prepare" && instances.length > 0).length;
  return [
    simpleTable(["STAGE", "ADDS"], rows),
    ...(skipped.length > 0 ? [printable(`Skipped, because they are not in use: ${ids(skipped)}`)] : []),
    `The soaks take ${formatDuration(soakCount * soakMs)}.`,
  ].join("\n");
}

/**
 * Formats the output of `dister rollout status`.
 * @param reports - the values of the keys in which the instances report their processes.
 */
export function statusText(
  rollout: Rollout,
  instances: readonly Instance[],
  reports: ReadonlyMap<string, unknown>,
): string {
  const { service, key, message, startedBy, startedAt, status, stages } = rollout;
  const what = key === undefined ? `restart of ${service}` : `rollout of ${key} to ${service}`;
  const reportOf = (id: string) => parseReport(reports.get(reportKey(service, id)));
  const trials = instances.map(({ id }) => reportOf(id)?.trial);
  const live = trials.flatMap((trial) => (status === "running" && trial?.id === rollout.id && trial.comparison) || []);
  const rows = instances.map(({ id, host, port, state, meta }) => {
    const stage = stages.findLast((one) => one.instances?.includes(id));
    const runs = configReports(meta).flatMap((one) => runsText(one, service));
    const processes = [...new Set(reportOf(id)?.processes.map(processText))].join(", ");
    return [
      id,
      writtenAddress(host ?? "", port ?? null),
      state,
      stage && stageTitle(stage),
      processes,
      runs.join("; "),
    ];
  });
  return [
    printable(`${what}, started ${timeText(startedAt)} by ${startedBy}${message === undefined ? "" : `: ${message}`}`),
    outcomeText(live.length > 0 ? { ...rollout, comparison: sumComparisons(live) } : rollout),
    simpleTable(["INSTANCE", "ADDRESS", "STATE", "STAGE", "PROCESSES", "RUNS"], rows) ?? "no instances",
  ].join("\n\n");
}

function processText({ role, state, release }: ProcessReport): string {
  return [role ?? state, release].filter(Boolean).join(" ");
}

function runsText({ key, version, trial, refused }: ConfigReport, service: string): string[] {
  const what = refused?.trial === undefined ? `version ${refused?.version}` : "the change";
  const refusal = refused === undefined ? [] : [`has refused ${what}: ${refused.reason}`];
  if (key === restartKey(service)) return trial === undefined ? refusal : ["restarted"];
  const stored = version === undefined ? "no stored version" : `version ${version}`;
  return [`${trial === undefined ? stored : "a trial"} of ${key}`, ...refusal];
}
