import {
  currentStage,
  judgedCounts,
  type Rollout,
  type RolloutFailure,
  type RolloutStatus,
  type RunningInstance,
  type Summary,
  summaryOf,
} from "@dister/deploy/internal/browser";
import type { WatchedApplication } from "./applications.ts";

/** For how long after its end a rollout is still shown with its stages. */
const RECENT_MS = 3_600_000;

/** A rollout with the name of its application. */
export interface ServiceRollout extends Rollout {
  readonly service: string;
}

const TONES: Readonly<Record<RolloutStatus, string>> = {
  running: "trial",
  done: "passing",
  failed: "critical",
  aborted: "warning",
  interrupted: "warning",
};

export function latestRollout({ service, rollouts }: WatchedApplication): ServiceRollout | undefined {
  const latest = rollouts.at(-1);
  return latest && { ...latest.rollout, service };
}

export function rolloutTitle({ kind, release }: Pick<Rollout, "kind" | "release">): string {
  if (kind === "restart") return "Restart";
  if (kind === "rollback") return "Rollback";
  if (kind === "reconcile") return "Reconciliation";
  if (kind === "env") return "Change of variables";
  return release === undefined ? "Deploy" : `Deploy of ${release}`;
}

/** Returns the status of a rollout for people. A rollout that has failed is shown as `rolled back`, or if it was inconclusive, as `not deployed`. */
export function statusText({ status, failure, isKept }: Pick<Rollout, "status" | "failure" | "isKept">): string {
  if (status !== "failed" || isKept) return status;
  return failure?.isInconclusive ? "not deployed" : "rolled back";
}

export function rolloutTone({ status, failure }: Pick<Rollout, "status" | "failure">): string {
  return failure?.isInconclusive ? "warning" : TONES[status];
}

/** Returns the counts of a rollout. While it runs, its record has the anomalies, and the reports have the present counts. */
export function trafficOf(
  { runId, status, traffic }: Rollout,
  instances: readonly RunningInstance[],
): Summary | undefined {
  const live = status === "running" ? summaryOf(judgedCounts(instances, runId), { open: [] }) : undefined;
  if (live === undefined || !traffic?.anomalies.length) return live ?? traffic;
  return { ...live, routes: traffic.routes, anomalies: traffic.anomalies };
}

export function isRecent({ status, updatedAt }: Rollout, nowMs: number): boolean {
  return status === "running" || nowMs - Date.parse(updatedAt) < RECENT_MS;
}

/** Where a rollout is, or why it has ended, in one line. */
export function progressText(rollout: Rollout): string {
  const { status, stages, phase, failure } = rollout;
  const at = Math.max(0, currentStage(rollout));
  if (status === "running") return `Stage ${at + 1} of ${stages.length} (${stages[at]?.step ?? "switch"}): ${phase}`;
  return failureText(failure);
}

export function failureText(failure: RolloutFailure | undefined): string {
  return [failure?.instance, failure?.reason].filter(Boolean).join(": ");
}

/** Returns the instances that are not absent: all of them, those of each stage of a rollout, and those that are in no stage. */
export function participants(rollout: Rollout, instances: readonly RunningInstance[]) {
  const all = instances.filter(({ state }) => state !== "absent");
  const chosen = rollout.stages.map((stage) => new Set(stage.instances));
  const stages = chosen.map((names) => all.filter(({ name }) => names.has(name)));
  return { all, stages, others: all.filter(({ name }) => !chosen.some((names) => names.has(name))) };
}

/** Returns true if an instance still runs the version of a rollout that has ended without storing that version. */
export function isReturning({ runId, status }: Rollout, { report }: RunningInstance): boolean {
  return status !== "running" && status !== "done" && (report?.trial?.id === runId || report?.running === runId);
}
