// Turns the status of a supervisor into what the cluster stores about its instance.

import { type ConfigReport, CRASH_LOOP_META, reportsMeta } from "@dister/model";
import type { SupervisorStatus } from "../core/supervisor.ts";
import type { Proposal } from "../core/versions.ts";

/** Returns the `meta` of the instance, with one report for each key that it follows. */
export function metaOf(status: SupervisorStatus, keys: readonly string[], startId: string): Record<string, string> {
  const { running, refused, isChanging, isCrashLooping, detectionMs } = status;
  const reports = keys.map((key): ConfigReport => {
    const { version, trial } = originOf(running, key);
    // A refused version is reported for the keys in which it differs from what runs, because one of those is the cause.
    const [refusal] = refused.flatMap(({ proposal, reason }) => {
      const origin = originOf(proposal, key);
      const isTrial = proposal.origins?.some((one) => one.trial !== undefined);
      const isCause = isTrial
        ? origin.trial !== undefined
        : origin.version !== version || (proposal === running && key === keys[0]);
      return isCause ? [{ version: origin.version, trial: origin.trial, reason }] : [];
    });
    return { key, startId, version, trial, refused: refusal, isChanging: isChanging || undefined, detectionMs };
  });
  return { ...reportsMeta(reports), ...(isCrashLooping && { [CRASH_LOOP_META]: "true" }) };
}

/** Returns the result of the check `processes`. Its text changes rarely, because each change is a write that wakes all callers. */
export function healthOf({ isHealthy, processes }: SupervisorStatus): { status: 0 | 1; output: string } {
  if (isHealthy) return { status: 1, output: "a process passes its check" };
  const failing = processes.find(({ state }) => state === "failing");
  if (failing !== undefined) return { status: 0, output: `no process passes its check: ${failing.output}` };
  const reason = processes.find(({ lastEnd }) => lastEnd)?.lastEnd?.reason;
  return { status: 0, output: reason === undefined ? "starting" : `no process is running; the last one ${reason}` };
}

function originOf(proposal: Proposal | undefined, key: string): Pick<ConfigReport, "version" | "trial"> {
  return proposal?.origins?.find((origin) => origin.key === key) ?? {};
}
