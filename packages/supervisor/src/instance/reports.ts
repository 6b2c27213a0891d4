// Turns the status of a supervisor into what the cluster stores about its instance.

import { type ConfigReport, CRASH_LOOP_META, type InstanceReport, reportsMeta } from "@dister/model";
import type { SupervisorStatus } from "../core/supervisor.ts";
import type { Proposal } from "../core/versions.ts";

/** The note of an instance that reports itself as dead only because its processes are still starting. */
export const STARTING = "starting";

/** Returns the `meta` to register for the instance. It reports which version is in use for each key that `dister run` watches. */
export function metaOf(
  status: SupervisorStatus,
  keys: readonly string[],
  instance: Pick<ConfigReport, "startId" | "canCompare" | "usesRelease">,
): Record<string, string> {
  const { running, refused, isChanging, isCrashLooping, detectionMs } = status;
  const reports = keys.map((key): ConfigReport => {
    const { version, trial } = originOf(running, key);
    // Report a refused version only for the keys in which it differs from the running version, because one of those keys is the
    // cause.
    const [refusal] = refused.flatMap(({ proposal, reason }) => {
      const origin = originOf(proposal, key);
      const isTrial = proposal.origins?.some((one) => one.trial !== undefined);
      const isCause = isTrial
        ? origin.trial !== undefined
        : origin.version !== version || ((running === undefined || proposal === running) && key === keys[0]);
      return isCause ? [{ version: origin.version, trial: origin.trial, reason }] : [];
    });
    const offered = originOf(status.trial?.proposal, key).trial;
    const prepared =
      offered === undefined || offered === trial ? undefined : { trial: offered, step: status.trial!.step };
    const state = { version, trial, prepared, refused: refusal, isChanging: isChanging || undefined };
    return { key, ...instance, ...state, detectionMs };
  });
  return { ...reportsMeta(reports), ...(isCrashLooping && { [CRASH_LOOP_META]: "true" }) };
}

/** Returns the report for `dister ps` and for rollouts. */
export function reportOf({ processes, trial }: SupervisorStatus): InstanceReport {
  const id = trial?.proposal.origins?.find((origin) => origin.trial !== undefined)?.trial;
  if (trial === undefined || id === undefined) return { processes };
  return {
    processes,
    trial: { id, comparison: trial.comparison, previewPort: trial.previewPort, output: trial.output },
  };
}

/**
 * Returns the health that `dister run` reports for its instance, as the result of the check named `processes`. The output text is
 * designed to change rarely, because each change is a write to the cluster that wakes every program that watches the service.
 */
export function healthOf({ isHealthy, isFetching, processes, refused }: SupervisorStatus): {
  status: 0 | 1;
  output: string;
} {
  if (isHealthy) return { status: 1, output: "a process passes its check" };
  const failing = processes.find(({ state }) => state === "failing");
  if (failing !== undefined) return { status: 0, output: `no process passes its check: ${failing.output}` };
  const reason = processes.find(({ lastEnd }) => lastEnd)?.lastEnd?.reason;
  if (reason !== undefined) return { status: 0, output: `no process is running; the last one ${reason}` };
  const isWaiting = processes.every(({ state }) => state === "waiting");
  return { status: 0, output: (isWaiting && (isFetching ? "fetching a release" : refused[0]?.reason)) || STARTING };
}

function originOf(proposal: Proposal | undefined, key: string): Pick<ConfigReport, "version" | "trial"> {
  return proposal?.origins?.find((origin) => origin.key === key) ?? {};
}
