// Waits until an application can take a new change.

import { commandLine, durationText } from "@dister/model/text";
import { DisterError } from "@dister/types";
import type { RunningInstance } from "../records/application.ts";
import { readWithLists } from "../records/history.ts";
import { NO_VERSION } from "../records/version.ts";
import { TRIAL_TTL_MS } from "../rollout/driver.ts";
import type { Context } from "../rollout/operation.ts";
import { timeLimitsOf } from "../rollout/plan.ts";
import type { Stored } from "../rollout/writes.ts";
import type { ChangeSettings } from "../settings/settings.ts";

interface ReadyOptions extends ChangeSettings {
  readonly dryRun?: boolean | undefined;
  readonly force?: boolean | undefined;
}

/** How long the trial of a dead rollout can last. The cluster ends a lease after about two TTLs at the latest. */
const DEAD_TRIAL_MS = 2.5 * TRIAL_TTL_MS;
/** How long a rollout waits for the first report of an instance that has just registered, in milliseconds. */
const FIRST_REPORT_MS = 5_000;
const POLL_MS = 200;

/**
 * Reads the application, once an earlier rollout has ended and the instances have finished earlier changes.
 * @throws DisterError `DISTER_ERR_LOCK_HELD` while another rollout runs.
 */
export async function readSettled(context: Context, options: ReadyOptions): Promise<Stored> {
  const { client, service, clock } = context;
  let first: Stored | undefined;
  let hasTold = false;
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const stored = await context.persist((call) => readWithLists(client, service, call));
    if (options.dryRun) return stored;
    if (stored.trialIndex !== 0) {
      noteOtherRollout(context, { stored, first, waitedMs });
    } else {
      const { stageTimeoutMs } = timeLimitsOf((stored.head?.current ?? NO_VERSION).settings);
      const isAwaited = (instance: RunningInstance): boolean =>
        instance.report?.headIndex === stored.headIndex
          ? waitedMs < stageTimeoutMs && options.soak !== 0 && isSettling(instance)
          : waitedMs < FIRST_REPORT_MS && instance.state !== "absent";
      const awaited = stored.instances.find(isAwaited);
      if (options.force || awaited === undefined) return stored;
      if (!hasTold && waitedMs >= FIRST_REPORT_MS) {
        hasTold = true;
        context.onWait(
          `waiting up to ${durationText(stageTimeoutMs)} for ${awaited.name} to finish starting its processes`,
        );
      }
    }
    first ??= stored;
    const startMs = clock.nowMs();
    await context.pause(POLL_MS);
    waitedMs += Math.min(clock.nowMs() - startMs - POLL_MS, POLL_MS);
  }
}

/** Announces the wait for another rollout. @throws DisterError `DISTER_ERR_LOCK_HELD` if the command of that rollout is alive. */
function noteOtherRollout(
  context: Context,
  { stored, first, waitedMs }: { stored: Stored; first: Stored | undefined; waitedMs: number },
): void {
  const { service } = context;
  const { author = "another command" } = stored.trial?.version ?? {};
  if (first === undefined)
    context.onWait(`waiting for the rollout by ${author}, which ends within seconds if its command has died`);
  // A trial that is written again belongs to a command that is alive.
  if (waitedMs > DEAD_TRIAL_MS || stored.trialIndex !== (first ?? stored).trialIndex) {
    const message = `a rollout of ${service} by ${author} is running; see "${commandLine("rollout status", service)}"`;
    throw new DisterError("DISTER_ERR_LOCK_HELD", { name: service }, { message });
  }
}

/** Whether an instance is in the middle of a change or a start. A rollout would mistake it for a broken instance. */
function isSettling({ report }: RunningInstance): boolean {
  const { isChanging, isHealthy, processes } = report!;
  return (isChanging && isHealthy) || processes.some(({ state, lastEnd }) => state === "starting" && !lastEnd);
}
