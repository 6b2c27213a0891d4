// The record of a release command, such as a migration. Whoever deploys creates it, and the machine that claims it reports in it.
// See packages/deploy/docs/rollout-protocol.md.

import { integer, list, object, oneOf, optional, parse, text, when } from "@dister/model/shape";
import { OUTPUT_LIMITS } from "@dister/supervisor/internal/reports";
import { RELEASE } from "./version.ts";

/**
 * - `pending`: no machine has claimed the job yet.
 * - `unknown`: the command may have run, wholly or in part, and may still be running.
 */
export type JobStatus = "pending" | "running" | "succeeded" | "failed" | "unknown";

/** One attempt to run the release command of a version. An application has only the record of its latest attempt. */
export interface ReleaseJob {
  /** A random id. */
  readonly id: string;
  /** The `runId` of the version. */
  readonly runId: string;
  readonly release?: string | undefined;
  readonly status: JobStatus;
  /** The name and the start id of the instance that has claimed the job. */
  readonly instance?: string | undefined;
  readonly startId?: string | undefined;
  /** Why it has failed. It completes a sentence that starts with "The release command". */
  readonly reason?: string | undefined;
  /** Its last lines, with the values of the variables masked. */
  readonly output: readonly string[];
  /** How many lines it has printed in all. */
  readonly lineCount: number;
}

export const JOB_LINES_MAX = 100;
export const DEFAULT_RELEASE_TIMEOUT_MS = 3_600_000;

const JOB = object<ReleaseJob>({
  id: text,
  runId: text,
  release: RELEASE,
  status: oneOf("pending", "running", "succeeded", "failed", "unknown"),
  instance: optional(text),
  startId: optional(text),
  reason: optional(text),
  output: list(
    when<string>((line) => text(line).length <= OUTPUT_LIMITS.lineChars),
    JOB_LINES_MAX,
  ),
  lineCount: integer(),
});

export const parseReleaseJob = (json: unknown): ReleaseJob | undefined => parse(JOB, json);

export function pendingJob(id: string, { runId, release }: Pick<ReleaseJob, "runId" | "release">): ReleaseJob {
  return { id, runId, release, status: "pending", output: [], lineCount: 0 };
}

/** Says what has become of a job, without a final period. */
export function jobText({ status, release, instance, reason }: ReleaseJob): string {
  const subject = `the release command of ${release}`;
  const place = instance === undefined ? "" : ` on ${instance}`;
  return {
    pending: `${subject} waits for a machine`,
    running: `${subject} is running${place}`,
    succeeded: `${subject} has succeeded${place}`,
    failed: `${subject} ${reason}${place}`,
    unknown: `the outcome of ${subject}${place} is unknown`,
  }[status];
}
