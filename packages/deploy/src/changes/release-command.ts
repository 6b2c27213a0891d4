// Decides whether a change runs the release command, and tries the command of a first deploy again.

import type { Operation } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import { commandLine } from "@dister/model/text";
import { DisterError } from "@dister/types";
import {
  type Application,
  awaitsJob,
  type DeployClient,
  readApplication,
  releaseJobOf,
} from "../records/application.ts";
import { UNKNOWN_JOB_ADVICE } from "../records/problems.ts";
import { jobText, pendingJob } from "../records/release-job.ts";
import type { Version } from "../records/version.ts";
import { Context, type OperationOptions, refused } from "../rollout/operation.ts";
import { type JobWrites, NO_JOB } from "../rollout/writes.ts";

export interface ReleaseCommandOptions {
  /**
   * `skip` leaves out the release command. `rerun` runs it also for the current release, and a change that cannot run it is
   * refused. After an unknown outcome, a change that has a release command needs one of the two.
   */
  readonly releaseCommand?: "rerun" | "skip" | undefined;
}

interface JobRequest {
  readonly application: Application;
  /** The new version, or the current one if nothing changes. */
  readonly version: Version;
  /** False for a restart, and for a change of variables. */
  readonly isDeploy: boolean;
}

/**
 * Returns what a change needs. A release needs its command once, so a later change of that release needs it only if the
 * command has not succeeded yet.
 * @throws DisterError `DISTER_ERR_RELEASE_COMMAND_UNKNOWN` if a person must first decide about an unknown outcome;
 * `DISTER_ERR_INVALID` for a `rerun` that would run nothing.
 */
export function planJob(
  context: Context,
  { application, version, isDeploy }: JobRequest,
  { releaseCommand: choice }: ReleaseCommandOptions,
): JobWrites {
  const { service, head, isHeld, jobIndex } = application;
  const { job: key } = deployKeys(service);
  const compare = [{ key, modifyIndex: jobIndex }];
  const last = releaseJobOf(application);
  const hasCommand = version.release !== undefined && version.settings.releaseCommand !== undefined;
  const isNewRelease = version.fetchId !== head?.current.fetchId || (isHeld && version.runId !== head!.current.runId);
  const isDue = hasCommand && isNewRelease;
  if (choice === "skip") {
    const endsDoubt = last?.status === "unknown" && (isDue || isDeploy);
    return endsDoubt ? { runs: false, compare, operations: [{ op: "delete", key }] } : NO_JOB;
  }
  if (choice === "rerun" && !isDue) {
    const reason = hasCommand
      ? `only a deploy runs the release command again: ${commandLine("deploy", service, version.release!, { "rerun-release-command": true })}`
      : `this version of ${service} has no release command to run again`;
    throw refused(`nothing was changed, because ${reason}`);
  }
  if (!isDue) return NO_JOB;
  if (last?.status === "unknown" && choice === undefined) {
    const reason = jobText(last);
    const message = `${reason}, so nothing was changed. ${UNKNOWN_JOB_ADVICE}`;
    throw new DisterError("DISTER_ERR_RELEASE_COMMAND_UNKNOWN", { reason }, { message });
  }
  return { runs: true, compare, operations: [putPending(context, version)] };
}

/**
 * Lets a machine try the release command again, if the current version waits for one that has failed. The token of a machine can
 * call it. Returns false if there is nothing to try.
 * @throws DisterError `DISTER_ERR_RELEASE_COMMAND_UNKNOWN` if the outcome of the last attempt is unknown; and the errors of the client.
 */
export async function retryReleaseCommand(
  client: DeployClient,
  service: string,
  options: OperationOptions = {},
): Promise<boolean> {
  const context = new Context(client, service, options);
  const keys = deployKeys(service);
  for (;;) {
    const application = await readApplication(client, service, { signal: options.signal });
    const { head, isHeld, jobIndex, headIndex, trialIndex } = application;
    const last = releaseJobOf(application);
    if (!isHeld || trialIndex !== 0 || awaitsJob(application) || last?.status === "running") return false;
    if (last?.status === "unknown" || application.isRestored) {
      const reason = last === undefined ? "the cluster was restored from old data" : jobText(last);
      const command = commandLine("deploy", service, head!.current.release!);
      const message = `${reason}. Look at the database, and then run "${command}" with --rerun-release-command or --skip-release-command`;
      throw new DisterError("DISTER_ERR_RELEASE_COMMAND_UNKNOWN", { reason }, { message });
    }
    const compare = [
      { key: keys.job, modifyIndex: jobIndex },
      { key: keys.head, modifyIndex: headIndex },
      { key: keys.trial, modifyIndex: 0 },
    ];
    if (options.dryRun || (await context.write(compare, [putPending(context, head!.current)])) !== undefined)
      return true;
  }
}

function putPending(context: Context, version: Version): Operation {
  const value = JSON.stringify(pendingJob(context.newId(), version));
  return { op: "put", key: deployKeys(context.service).job, value, autoPurge: true };
}
