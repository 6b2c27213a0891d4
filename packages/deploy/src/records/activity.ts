// What a command shows about an instance for which it waits.

import type { ProcessReport } from "@dister/supervisor/internal/reports";
import type { InstanceReport } from "./report.ts";

/** What an instance is busy with. Its texts come from a machine, so escape them for output. */
export interface Activity extends Pick<InstanceReport, "fetch" | "hint"> {
  /** The distinct last results of the checks of its starting processes, as sentences. */
  readonly checks?: readonly string[] | undefined;
}

/** During a fetch, all processes belong to earlier versions, so their trouble is left out. */
export function activityOf({ fetch, isFetching, hint, processes }: InstanceReport): Activity {
  return isFetching ? { fetch } : { fetch, hint, checks: startingChecks(processes) };
}

/** Returns {@link Activity.checks}, or undefined if no starting process has a result. */
export function startingChecks(processes: readonly ProcessReport[]): string[] | undefined {
  const texts = processes
    .filter(({ state, output }) => state === "starting" && output)
    .map(({ release, version, output }) => `${release ?? version} is starting; last check: ${output}`);
  return texts.length > 0 ? [...new Set(texts)] : undefined;
}
