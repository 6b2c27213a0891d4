import type { Instance, Service } from "@dister/client";
import {
  type ConfigReport,
  configReports,
  countText,
  currentStage,
  type EnvironmentChanges,
  type Rollout,
  type RolloutStatus,
  restartKey,
} from "@dister/model";

/** For how long after its end a rollout is still shown with its stages. */
const RECENT_MS = 3_600_000;
/** The most instances that are named as not running the current version. */
const NAMES_MAX = 8;

export interface Participant {
  /**
   * The id by which the stages of the rollout list this instance. It is `SERVICE/ID` if the instance belongs to another service
   * that reads the same key.
   */
  readonly id: string;
  readonly service: string;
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

/**
 * Returns the status of a rollout in one word. A failed change of a key is shown as `undone`. A failed restart stays `failed`,
 * because program files that were overwritten before the restart cannot be brought back.
 */
export function statusText({ status, key }: Rollout): string {
  return status === "failed" && key !== undefined ? "undone" : status;
}

export function isRecent({ status, updatedAt }: Rollout, nowMs: number): boolean {
  return status === "running" || nowMs - Date.parse(updatedAt) < RECENT_MS;
}

/** Where a rollout is, or why it has ended, in one line. */
export function progressText(rollout: Rollout): string {
  const { status, stages, phase, failure } = rollout;
  const at = Math.max(0, currentStage(rollout));
  if (status === "running") return `Stage ${at + 1} of ${stages.length} (${stages[at]?.step ?? "switch"}): ${phase}`;
  return [failure?.instance, failure?.reason].filter(Boolean).join(": ");
}

/** Describes which variables a change affects, as in `adds A, B; removes C`. */
export function changesText({ added, changed, removed }: Partial<EnvironmentChanges> = {}): string {
  return Object.entries({ changes: changed, adds: added, removes: removed })
    .flatMap(([verb, names]) => (names?.length ? `${verb} ${names.join(", ")}` : []))
    .join("; ");
}

/** Returns the instances that read the key of a rollout: all of them, those of each stage, and those that are in no stage. */
export function participants(rollout: Rollout, services: readonly Service[]) {
  const key = rollout.key ?? restartKey(rollout.service);
  const all = subscribersOf(rollout.service, key, services);
  const chosen = rollout.stages.map(({ instances }) => new Set(instances));
  const stages = chosen.map((ids) => all.filter(({ id }) => ids.has(id)));
  return { all, stages, others: all.filter(({ id }) => !chosen.some((ids) => ids.has(id))) };
}

/** Says how many instances run a version of a key, and names the others. Returns undefined if no instance follows the key. */
export function followingText(
  { service, key, version }: { readonly service: string; readonly key: string; readonly version: number },
  services: readonly Service[],
): string | undefined {
  const all = subscribersOf(service, key, services);
  if (all.length === 0) return undefined;
  const others = all
    .filter(({ report }) => report.version !== version)
    .map(({ id, report }) => (report.refused?.version === version ? `${id} (has refused it)` : id));
  const summary = `Runs on ${all.length - others.length} of ${countText(all.length, "instance")}`;
  if (others.length === 0) return summary;
  return `${summary}, but not on ${others.slice(0, NAMES_MAX).join(", ")}${others.length > NAMES_MAX ? ", …" : ""}`;
}

/** Returns the instances that follow a key, except those that are absent. Their ids are relative to `ownService`. */
function subscribersOf(ownService: string, key: string, services: readonly Service[]): Participant[] {
  return services.flatMap(({ name: service, instances }) =>
    instances.flatMap((instance): Participant[] => {
      const report = configReports(instance.meta).find((one) => one.key === key);
      const id = service === ownService ? instance.id : `${service}/${instance.id}`;
      return report === undefined || instance.state === "absent" ? [] : [{ id, service, instance, report }];
    }),
  );
}

/** Returns true if an instance still uses the new value of a rollout that has ended without storing that value. */
export function isReturning({ id, status, key }: Rollout, { trial, prepared }: ConfigReport): boolean {
  return (trial ?? prepared?.trial) === id && key !== undefined && status !== "running" && status !== "done";
}

/**
 * Returns the names of the services that can have a rollout. A service comes first if one of its instances is trying out a new
 * value, or has refused one.
 */
export function rolloutCandidates(services: readonly Service[]): string[] {
  const all = services
    .map(({ name, instances }) => ({ name, reports: instances.flatMap(({ meta }) => configReports(meta)) }))
    .filter(({ reports }) => reports.length > 0);
  const active = all.filter(({ reports }) =>
    reports.some(({ trial, prepared, refused }) => trial ?? prepared ?? refused),
  );
  return [...new Set([...active, ...all].map(({ name }) => name))];
}
