// The steps that the token of a machine can take with the job of a release command. Only the claimer writes a job that is running.

import { deployKeys } from "@dister/model/deploys";
import { object, oneOf, optional, parse, text } from "@dister/model/shape";
import { DisterError, type StateReader } from "@dister/types";

export interface JobStep {
  readonly application: string;
  /** The name of the caller's token. */
  readonly caller: string;
  /** The new record of the job. */
  readonly value: string;
  readonly endsHold: boolean;
}

type Keys = Pick<StateReader, "kv" | "kvPage">;

/** The fields of a job that decide who runs its command. */
interface Job {
  readonly id: string;
  readonly runId: string;
  readonly status: "pending" | "running" | "succeeded" | "failed" | "unknown";
  readonly startId?: string | undefined;
}

const JOB = object<Job>({
  id: text,
  runId: text,
  status: oneOf("pending", "running", "succeeded", "failed", "unknown"),
  startId: optional(text),
});
const REPORT = object<{ startId: string }>({ startId: text });

/**
 * Whether a step claims a pending job, reports on the caller's own job, or tries the job of a held version again.
 * @throws DisterError `DISTER_ERR_DENIED` for a claim with the start id of another token.
 */
export function isAllowedJobStep(step: JobStep, state: Keys): boolean {
  const keys = deployKeys(step.application);
  const record = state.kv(keys.job);
  const before = parse(JOB, record?.value);
  const after = parse(JOB, step.value);
  if (before === undefined || after === undefined) return false;
  const heldRunId = state.kv(keys.hold)?.value;
  if (step.endsHold && (after.status !== "succeeded" || after.runId !== heldRunId)) return false;
  if (after.status === "pending")
    return after.runId === heldRunId && state.kv(keys.trial) === undefined && allowsRetry(before, after.runId);
  if (after.id !== before.id || after.runId !== before.runId) return false;
  if (before.status === "pending") {
    assertOwnStartId(after, step, state);
    return after.status === "running";
  }
  // A job has no author if it was claimed before the cluster had tokens.
  const claimer = record?.author ?? step.caller;
  return before.status === "running" && claimer === step.caller && after.startId === before.startId;
}

/** No attempt follows one that may still be running, or that has succeeded for the same version. */
function allowsRetry(last: Job, runId: string): boolean {
  return last.status === "succeeded" ? last.runId !== runId : last.status === "pending" || last.status === "failed";
}

/** An instance takes a claim with its start id for its own, and would run the command while the caller writes the outcome. */
function assertOwnStartId({ startId }: Job, { application, caller }: JobStep, state: Keys): void {
  const reports = state.kvPage({ prefix: deployKeys(application).reports, after: "", limit: Number.MAX_SAFE_INTEGER });
  const rival = reports.find(
    ({ author = caller, value }) => author !== caller && parse(REPORT, value)?.startId === startId,
  );
  if (rival === undefined) return;
  const need = `a start id of its own: token '${rival.author}' reports the same one, so one of the two tokens is stolen`;
  throw new DisterError("DISTER_ERR_DENIED", { caller: `token '${caller}'`, need });
}
