import type { ConfigReport, Instance, Rollout, RolloutPlan, RolloutProgress } from "@dister/client";
import { configReports, countText, currentStage, durationText, restartKey } from "@dister/model";
import { writtenAddress } from "@dister/types";
import { formatDuration } from "../session/arguments.ts";
import { formatTable, printable } from "../terminal/table.ts";
import { timeText } from "../terminal/units.ts";

/** A stage for people. */
export interface StageRow {
  readonly title: string;
  /** One word. */
  readonly state: string;
  /** Progress within the state; changes several times a second. */
  readonly detail: string;
}

const IDS_SHOWN = 3;
const BAR_CELLS = 12;

/** Returns a row for each stage, and one for instances that are returning after the end. */
export function stageRows({ rollout, instances, soakedMs }: RolloutProgress): StageRow[] {
  const { id, status, phase, soakMs, stages } = rollout;
  const present = currentStage(rollout);
  const onTrial = instances.filter(({ report }) => report?.trial === id);
  const rows = stages.map(({ size, instances: ids }, at): StageRow => {
    const title = `stage ${at + 1} of ${stages.length} (${size})`;
    if (ids === undefined) return { title, state: "", detail: "" };
    if (ids.length === 0) return { title, state: "skipped", detail: "it adds no instance" };
    const added = countText(ids.length, "instance");
    if (at < present || status === "done") return { title, state: "passed", detail: added };
    if (status !== "running") return { title, state: status, detail: `${added}, while ${phase}` };
    const ready = onTrial.filter((one) => ids.includes(one.id) && one.state === "passing").length;
    const cells = Math.round((BAR_CELLS * soakedMs) / Math.max(1, soakMs));
    const details = {
      changing: `${ready} of ${added}`,
      soaking: `${"█".repeat(cells).padEnd(BAR_CELLS, "░")} ${Math.floor(soakedMs / 1_000)}s of ${formatDuration(soakMs)}`,
      verifying: added,
    };
    return { title, state: phase, detail: details[phase] };
  });
  if (status === "running" || status === "done") return rows;
  return [...rows, undoRow({ rollout, instances })];
}

function undoRow({ rollout, instances }: Omit<RolloutProgress, "soakedMs">): StageRow {
  const title = "undo";
  const returning = instances.filter(({ report }) => report?.trial === rollout.id).length;
  if (returning > 0) return { title, state: "returning", detail: `${countText(returning, "instance")} left` };
  const registered = new Set(instances.filter(({ state }) => state !== "absent").map(({ id }) => id));
  const missing = chosenIds(rollout).filter((id) => !registered.has(id)).length;
  if (missing === 0) return { title, state: "done", detail: "" };
  return { title, state: "partial", detail: `${countText(missing, "instance")} missing` };
}

function chosenIds({ stages }: Pick<Rollout, "stages">): string[] {
  return stages.flatMap(({ instances = [] }) => instances);
}

/** The last lines of a rollout. */
export function outcomeText({ service, key, status, failure, stages, startedAt, updatedAt }: Rollout): string {
  const instances = countText(chosenIds({ stages }).length, "instance");
  const took = durationText(Date.parse(updatedAt) - Date.parse(startedAt));
  if (status === "running") return `running: ${instances} of ${service} so far`;
  if (status === "done") {
    return printable(
      `done: ${key === undefined ? "restarted" : `${key} is stored, and has passed at`} ${instances} in ${took}`,
    );
  }
  const cause = [failure?.instance, failure?.reason].filter(Boolean).join(": ");
  const effect =
    key === undefined
      ? "No further instance is restarted, and those whose folder has changed return to the old one."
      : `The value was not stored in ${key}.`;
  return `${printable(`${status}: ${cause}`)}\n${printable(effect)}`;
}

export function planText({ stages, skipped }: RolloutPlan, soakMs: number): string {
  const ids = (instances: RolloutPlan["skipped"]): string => {
    const shown = instances.slice(0, IDS_SHOWN).map(({ id }) => id);
    return [...shown, ...(instances.length > IDS_SHOWN ? [`${instances.length - IDS_SHOWN} more`] : [])].join(", ");
  };
  const rows = stages.map(({ size, instances }, at) => [String(at + 1), size, ids(instances) || "-"]);
  const soakCount = stages.filter(({ instances }) => instances.length > 0).length;
  return [
    formatTable([{ title: "STAGE" }, { title: "SIZE" }, { title: "ADDS" }], rows),
    ...(skipped.length > 0 ? [printable(`Skipped, because they are not in use: ${ids(skipped)}`)] : []),
    `Dry run: nothing was changed. The soaks take ${formatDuration(soakCount * soakMs)}.`,
  ].join("\n");
}

export function statusText(rollout: Rollout, instances: readonly Instance[]): string {
  const { service, key, message, startedBy, startedAt, status, phase, stages } = rollout;
  const what = key === undefined ? `restart of ${service}` : `rollout of ${key} to ${service}`;
  const present = currentStage(rollout);
  const rows = instances.map(({ id, host, port, state, meta }) => {
    const reports = configReports(meta);
    const stage = stages.findIndex((one) => one.instances?.includes(id));
    return [
      id,
      writtenAddress(host ?? "", port ?? null),
      state,
      stage < 0 ? "-" : String(stage + 1),
      reports.flatMap((one) => runsText(one, service)).join("; ") || "-",
    ];
  });
  const columns = ["INSTANCE", "ADDRESS", "STATE", "STAGE", "RUNS"].map((title) => ({ title }));
  return [
    printable(`${what}, started ${timeText(startedAt)} by ${startedBy}${message === undefined ? "" : `: ${message}`}`),
    status === "running"
      ? `running: stage ${Math.max(1, present + 1)} of ${stages.length}, ${phase}`
      : outcomeText(rollout),
    "",
    formatTable(columns, rows),
  ].join("\n");
}

function runsText({ key, version, trial, refused }: ConfigReport, service: string): string[] {
  const what = refused?.trial === undefined ? `version ${refused?.version}` : "the change";
  const refusal = refused === undefined ? [] : [`has refused ${what}: ${refused.reason}`];
  if (key === restartKey(service)) return trial === undefined ? refusal : ["restarted"];
  const stored = version === undefined ? "no stored version" : `version ${version}`;
  return [`${trial === undefined ? stored : "a trial"} of ${key}`, ...refusal];
}
