import type { Instance, Service } from "@dister/client";
import {
  type ConfigReport,
  configReports,
  currentStage,
  type Rollout,
  type RolloutStatus,
  restartKey,
} from "@dister/model";

/** Time after its end for which a rollout is shown in full. */
const RECENT_MS = 3_600_000;

export interface Participant {
  readonly instance: Instance;
  readonly report: ConfigReport;
}

export const ROLLOUT_TONES: Readonly<Record<RolloutStatus, string>> = {
  running: "trial",
  done: "passing",
  failed: "critical",
  aborted: "warning",
  conflict: "warning",
  interrupted: "warning",
};

export function rolloutTitle({ key }: Rollout): string {
  return key === undefined ? "Restart" : `Rollout of ${key}`;
}

/** The status in a word. A failed restart is not called undone, because files that were overwritten cannot be brought back. */
export function statusText({ status, key }: Rollout): string {
  return status === "failed" && key !== undefined ? "undone" : status;
}

export function isRecent({ status, updatedAt }: Rollout, nowMs: number): boolean {
  return status === "running" || nowMs - Date.parse(updatedAt) < RECENT_MS;
}

/** Where a rollout is, or why it has ended, in one line. */
export function progressText(rollout: Rollout): string {
  const { status, stages, phase, failure } = rollout;
  if (status === "running") return `Stage ${Math.max(1, currentStage(rollout) + 1)} of ${stages.length}: ${phase}`;
  return [failure?.instance, failure?.reason].filter(Boolean).join(": ");
}

/** Returns the instances that follow the key of a rollout: those of each stage, and those that no stage has chosen. */
export function participants(rollout: Rollout, instances: readonly Instance[]) {
  const key = rollout.key ?? restartKey(rollout.service);
  const stageById = new Map(rollout.stages.flatMap(({ instances: ids = [] }, at) => ids.map((id) => [id, at])));
  const all = instances.flatMap((instance): Participant[] => {
    const report = configReports(instance.meta).find((one) => one.key === key);
    return report === undefined || instance.state === "absent" ? [] : [{ instance, report }];
  });
  const ofStage = (at: number | undefined) => all.filter(({ instance }) => stageById.get(instance.id) === at);
  return { stages: rollout.stages.map((_, at) => ofStage(at)), others: ofStage(undefined) };
}

/** Whether an instance still has the value of a rollout that has not stored it. */
export function isReturning({ id, status, key }: Rollout, { trial }: ConfigReport): boolean {
  return trial === id && key !== undefined && status !== "running" && status !== "done";
}

/** Returns the names of the services that can have a rollout, first those with a trial or a refusal. */
export function rolloutCandidates(services: readonly Service[]): string[] {
  const all = services
    .map(({ name, instances }) => ({ name, reports: instances.flatMap(({ meta }) => configReports(meta)) }))
    .filter(({ reports }) => reports.length > 0);
  const active = all.filter(({ reports }) => reports.some(({ trial, refused }) => trial ?? refused));
  return [...new Set([...active, ...all].map(({ name }) => name))];
}
