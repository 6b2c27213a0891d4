// The texts of a rollout: its change, its stages, its counts, and its outcome.

import type { Plan, RolloutProgress } from "@dister/deploy";
import {
  type Application,
  currentStage,
  type Following,
  judgedCounts,
  type ProcessReport,
  problemsOf,
  type Retry,
  type Rollout,
  recordedCommand,
  releaseWarning,
  type Stage,
  type Summary,
  summaryOf,
  versionText,
} from "@dister/deploy/internal/browser";
import { commandLine, countText, durationText, formatDuration } from "@dister/model/text";
import { writtenAddress } from "@dister/types/internal/addresses";
import { printable, simpleTable } from "../../terminal/table.ts";
import { timeText } from "../../terminal/units.ts";
import { bakeText } from "./bake-text.ts";
import { lastOutputLines, retryLines } from "./failure-text.ts";
import { anomalyLines, routeTable, totalsLines, worseLines } from "./traffic-text.ts";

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
/** A soak ends only when the instances have confirmed it, which takes up to this many milliseconds longer. */
const CONFIRM_MS = 2_000;

/** Returns a row of the progress display for each stage of a rollout. */
export function stageRows(progress: RolloutProgress): StageRow[] {
  const { rollout } = progress;
  const { status, stages } = rollout;
  return stages.map((stage, at): StageRow => {
    const title = stageTitle(stage);
    if (stage.instances === undefined) return { title, state: "", detail: "" };
    if (stage.instances.length === 0 && stage.step !== "release")
      return { title, state: "skipped", detail: "it adds no instance" };
    const detail = stage.step === "release" ? stage.instances.join() : countText(stage.instances.length, "instance");
    if (at < currentStage(rollout) || status === "done") return { title, state: "passed", detail };
    return status === "running" ? { title, ...runningState(progress, stage) } : { title, state: status, detail };
  });
}

function runningState(
  { rollout, instances, soakedMs }: RolloutProgress,
  { step, instances: names = [] }: Stage,
): Omit<StageRow, "title"> {
  const { runId, phase, soakMs, traffic } = rollout;
  if (step === "release")
    return names.length === 0
      ? { state: "", detail: "" }
      : { state: "running", detail: printable(names.join()), logged: printable(` on ${names.join()}`) };
  const added = countText(names.length, "instance");
  const soaked = `${Math.floor(soakedMs / 1_000)}s`;
  if (phase === "verifying") return { state: phase, detail: added };
  if (phase === "soaking") {
    const why = traffic?.anomalies.length
      ? ", until further visitors confirm or dismiss an anomaly"
      : ", because it waits for further requests, or for their replies";
    if (soakedMs > soakMs + CONFIRM_MS) return { state: "extended", detail: `to ${soaked}${why}`, logged: why };
    const bar = "█".repeat(Math.round(BAR_CELLS * Math.min(1, soakedMs / soakMs))).padEnd(BAR_CELLS, "░");
    return { state: phase, detail: `${bar} ${soaked} of ${formatDuration(soakMs)}` };
  }
  const logged = ` on ${added}`;
  if (step === "stop") return { state: "stopping", detail: added, logged };
  if (step !== "switch") return { state: step === "fetch" ? "fetching" : "starting", detail: added, logged };
  const reports = instances.flatMap(({ name, report }) =>
    names.includes(name) && report?.running === runId ? report : [],
  );
  const readyCount = reports.reduce((sum, report) => sum + report.readyCount, 0);
  const count = reports.reduce((sum, report) => sum + report.count, 0);
  return {
    state: phase,
    detail: `${readyCount} of ${countText(count, "process", "processes")}${logged}`,
    logged: ` ${added}`,
  };
}

function stageTitle({ step, size }: Stage): string {
  return step === "fetch" || step === "stop" || step === "release" ? step : `${step} (${size})`;
}

/** Says in one line how a rollout has ended, or where it is. */
export function verdictText(service: string, rollout: Rollout): string {
  const { status, phase, failure, stages, startedAt, updatedAt } = rollout;
  const stage = stages[Math.max(0, currentStage(rollout))];
  if (status === "running") return `running: ${stage ? `${stageTitle(stage)}, ` : ""}${phase}`;
  const word = failure?.isInconclusive ? "not deployed" : status;
  if (status !== "done") return [word, failure?.instance, failure?.reason].filter(Boolean).join(": ");
  const switched = new Set(stages.flatMap(({ step, instances = [] }) => (step === "switch" ? instances : [])));
  if (stage?.step === "stop" || stage?.step === "release")
    return `done: ${service} has stored ${versionText(rollout)} untried`;
  const took = durationText(Date.parse(updatedAt) - Date.parse(startedAt));
  return `done: ${service} runs ${versionText(rollout)} on ${countText(switched.size, "instance")} (took ${took})`;
}

/**
 * Formats the final summary of a rollout.
 * @param known - what only the command of the rollout knows after a failure: who has returned to the stored version, and how to
 * make the change again.
 */
export function outcomeText(
  service: string,
  rollout: Rollout,
  known: { readonly following?: Following; readonly retry?: Retry } = {},
): string {
  const { kind, status, failure, traffic, changes, warnings = [] } = rollout;
  const { following, retry = { command: recordedCommand(service, rollout, changes) } } = known;
  const returning = following?.behind.map(({ name }) => name) ?? [];
  const result = failure?.isInconclusive
    ? "The version was not shown to be harmful, but neither to be safe. "
    : "Rolled back. ";
  const link = " If you have moved a link, move it back, or the next change will use its new target.";
  const effect = `${status === "failed" ? result : ""}The change was not stored.${kind === "restart" ? link : ""}`;
  const unconfirmed = `the change may still run on ${returning.join(", ")}. An instance returns to the stored version once it reaches the cluster; check with "${commandLine("ps", service)}"`;
  const isOpen = status === "done" || status === "running";
  const hasFailedUnvisited = failure !== undefined && traffic?.new.requests === 0 && traffic.old.requests === 0;
  const lines = [
    // A command that has failed prints only the count of its verdict. The totals are left to `rollout status`.
    ...(traffic && !hasFailedUnvisited && !following
      ? [...totalsLines(traffic), ...(isOpen ? anomalyLines(traffic) : []), ...worseLines(traffic, failure?.route), ""]
      : []),
    // The command of the rollout has already printed the output of the release command.
    ...(failure && !(following && isReleasing(rollout)) ? lastOutputLines(failure) : []),
    ...warnings.map((warning) => `warning: ${warning}`),
    verdictText(service, rollout),
    ...(isOpen ? [] : [...(rollout.isKept ? keptLines(service, rollout) : [effect]), ...jobLines(rollout)]),
    ...(failure && !rollout.isKept ? retryLines(failure, retry) : []),
    ...(returning.length > 0 ? [`warning: ${unconfirmed}`] : []),
  ];
  return lines.map(printable).join("\n");
}

function keptLines(service: string, rollout: Rollout): string[] {
  const name = versionText(rollout);
  const stays =
    rollout.status === "failed"
      ? `${name} was not rolled back, because it may have migrated its data, and the machines go on with it.`
      : `${name} is stored, so the machines go on without this command.`;
  const back = `If the old code suits the data, go back with: ${commandLine("rollback", service)}`;
  return [`${stays} "${commandLine("ps", service)}" shows how it runs.`, ...(rollout.number > 1 ? [back] : [])];
}

function isReleasing(rollout: Rollout): boolean {
  return rollout.stages[currentStage(rollout)]?.step === "release";
}

/** Says what the release command of a rollout that has not passed can have done. */
function jobLines(rollout: Rollout): string[] {
  const changed = releaseWarning(rollout);
  if (changed === undefined) return [];
  const goesOn = 'If it has started, it goes on to its end; "dister ps" shows it.';
  return isReleasing(rollout) && rollout.status !== "failed" ? [changed, goesOn] : [changed];
}

export function planText({ stages, soakMs }: Plan): string {
  const rows = stages.map((stage) => {
    const { instances = [] } = stage;
    const more = instances.length > IDS_SHOWN ? [`${instances.length - IDS_SHOWN} more`] : [];
    return [
      stageTitle(stage),
      stage.step === "release" ? "one of them" : [...instances.slice(0, IDS_SHOWN), ...more].join(", "),
    ];
  });
  return `${simpleTable(["STAGE", "ADDS"], rows)}\nThe soaks take ${formatDuration(soakMs)} in all.`;
}

/** Formats the output of `dister rollout status`. */
export function statusText(rollout: Rollout, application: Application): string {
  const { service, instances } = application;
  const { kind, release, message, author, startedAt, stages } = rollout;
  const what =
    { deploy: `deploy of ${release ?? "settings"} to`, restart: "restart of" }[kind as string] ??
    "change of variables of";
  const rows = instances.map(({ name, host, port, state, report }) => {
    const stage = stages.findLast((one) => one.instances?.includes(name));
    const processes = [...new Set(report?.processes.map(processText))].join(", ");
    return [name, writtenAddress(host ?? "", port ?? null), state, stage && stageTitle(stage), processes];
  });
  return [
    printable(
      `${what} ${service}, started ${timeText(startedAt)} by ${author}${message === undefined ? "" : `: ${message}`}`,
    ),
    ...stateTexts(rollout, application),
    simpleTable(["INSTANCE", "ADDRESS", "STATE", "STAGE", "PROCESSES"], rows) ?? "no instances",
    ...problemsOf(application)
      .filter(({ type }) => type !== "rolledBack" && type !== "alert")
      .map(({ title }) => printable(title)),
  ].join("\n\n");
}

/** Returns the outcome of a rollout, and what has followed. A later rollout that has failed does not end a bake. */
function stateTexts(rollout: Rollout, application: Application): string[] {
  const { runId, status } = rollout;
  const { service, bake, verdict } = application;
  const isJudgedSince = (bake ?? verdict)?.runId === runId;
  const traffic =
    status === "running" ? liveTraffic(rollout, application) : isJudgedSince ? undefined : rollout.traffic;
  const isRejected = isJudgedSince && verdict?.status === "rejected";
  const texts = [
    traffic && routeTable(traffic),
    isRejected ? undefined : outcomeText(service, { ...rollout, traffic }),
    bakeText(application),
  ];
  return texts.filter((text) => text !== undefined);
}

/** The record of a running rollout has its anomalies, but is written too rarely to have the present counts. */
function liveTraffic({ runId, traffic }: Rollout, { instances }: Application): Summary | undefined {
  const live = summaryOf(judgedCounts(instances, runId), { open: [] });
  if (live === undefined || !traffic?.anomalies.length) return live ?? traffic;
  return { ...live, routes: traffic.routes, anomalies: traffic.anomalies };
}

function processText({ role, state, release, version }: ProcessReport): string {
  return [role ?? state, release, version].filter(Boolean).join(" ");
}
