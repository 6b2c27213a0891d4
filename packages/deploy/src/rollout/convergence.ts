// Waits until the machines have followed something that is already decided, and names those that cannot.

import { durationText } from "@dister/model/text";
import { type Activity, activityOf } from "../records/activity.ts";
import { type Application, type RunningInstance, readApplication, releaseJobOf } from "../records/application.ts";
import { jobProblems } from "../records/problems.ts";
import { jobText } from "../records/release-job.ts";
import { type InstanceReport, problemText } from "../records/report.ts";
import { NO_VERSION, scaledCount } from "../records/version.ts";
import { type Context, isOutage } from "./operation.ts";
import type { TimeLimits } from "./plan.ts";
import { STEP_MS_MAX } from "./step.ts";

/** How far the instances have followed. Each instance is in one of the three lists, by its name. */
export interface Following {
  readonly followed: readonly string[];
  /** The instances that are still on their way, with how many of their processes are ready. Empty at the end. */
  readonly waiting: readonly (Activity & {
    readonly name: string;
    readonly readyCount: number;
    readonly count: number;
  })[];
  /** The instances that have not followed. Each reason completes a sentence that starts with the name. */
  readonly behind: readonly { readonly name: string; readonly reason: string }[];
}

/** What the instances are to reach. */
export interface Goal {
  /** The `runId` of the version, or after a rollback that of the trial. Default: the version that each instance runs. */
  readonly runId?: string | undefined;
  /** The names of the instances that count. Default: all. */
  readonly names?: readonly string[] | undefined;
  /** The process types that count. Default: all. */
  readonly types?: readonly string[] | undefined;
  /**
   * After a rollback: the names of the instances that have run the trial. Only they count, and they need not be healthy, because they
   * may have been broken before. Default: all instances.
   */
  readonly returning?: readonly string[] | undefined;
  /** The instances that were listed before. One that disappears has not followed. */
  readonly expected?: readonly string[] | undefined;
}

export interface FollowOptions {
  /** Called several times a second while the machines follow. */
  readonly onFollowing?: ((following: Following) => void) | undefined;
}

const POLL_MS = 200;
/** How long the instances get if all of those that are awaited are silent, in milliseconds. */
const UNHEARD_MS = 30_000;

/** Sorts the instances by how far they have followed. */
export function followingOf(application: Application, goal: Goal): Following {
  const { returning, types, names = returning, expected = names ?? [] } = goal;
  const instances = application.instances.filter(
    ({ name, type }) => (names?.includes(name) ?? true) && (types?.includes(type) ?? true),
  );
  const standings = instances.map((instance) => ({ ...instance, standing: standingOf(instance, application, goal) }));
  const gone = expected.filter((name) => !instances.some((instance) => instance.name === name));
  return {
    followed: standings.filter(({ standing }) => standing === "followed").map(({ name }) => name),
    waiting: standings
      .filter(({ standing }) => standing === "waiting")
      .map(({ name, report }) => ({
        name,
        readyCount: report && isAtGoal(report, goal) ? report.readyCount : 0,
        count: report?.count ?? 0,
        ...(report?.headIndex === application.headIndex && activityOf(report)),
      })),
    behind: [
      ...standings.flatMap(({ name, standing }) => (typeof standing === "object" ? { name, ...standing } : [])),
      ...gone.map((name) => ({ name, reason: "has stopped, or has lost the cluster" })),
    ],
  };
}

function isAtGoal({ running, wanted, isFetching }: InstanceReport, { runId, returning }: Goal): boolean {
  if (runId === undefined || returning !== undefined) return true;
  return running === runId || (running === undefined && wanted === runId && !isFetching);
}

type Standing = "followed" | "waiting" | { readonly reason: string };

function standingOf(instance: RunningInstance, application: Application, goal: Goal): Standing {
  const { state, type, report } = instance;
  const { headIndex, counts } = application;
  const { runId, returning } = goal;
  if (state === "absent") return { reason: "is absent. It follows when it reaches the cluster again" };
  if (report?.headIndex !== headIndex) return "waiting";
  if (returning !== undefined) {
    // A later rollout may have begun, so it is enough that the trial is gone.
    const isOnTrial = report.trial?.id === runId || report.running === runId;
    return isOnTrial || (report.isChanging && report.isHealthy && !report.trial) ? "waiting" : "followed";
  }
  const obstacle =
    runId === undefined
      ? (scaleObstacle(report, scaledCount(counts, type)) ??
        (scaledCount(counts, type) === 0 ? undefined : pauseObstacle(report, application)))
      : versionObstacle(instance, application, runId);
  if (obstacle !== undefined) return obstacle;
  if (!isAtGoal(report, goal) || report.scale !== scaledCount(counts, type)) return "waiting";
  return processStanding(report);
}

function scaleObstacle({ overrides, count }: InstanceReport, wanted: number | undefined): Standing | undefined {
  if (wanted === undefined || wanted === count) return undefined;
  if (overrides.includes("count")) return { reason: "keeps the --count of its dister run" };
  return overrides.includes("port") && wanted > 1
    ? { reason: "has a fixed port, which allows only one process" }
    : undefined;
}

function versionObstacle({ report }: RunningInstance, application: Application, runId: string): Standing | undefined {
  const { head } = application;
  if ((head?.current ?? NO_VERSION).runId !== runId) return { reason: "has been given a later version" };
  const refusal = problemText(report, "drift") ?? problemText(report, "outdated");
  return refusal === undefined ? pauseObstacle(report, application) : { reason: refusal };
}

/** Returns what keeps an instance from starting any process: a release command, or old code that has not stopped yet. */
function pauseObstacle(report: InstanceReport | undefined, application: Application): Standing | undefined {
  if (!application.isHeld) {
    if (!report?.isPaused) return undefined;
    const job = releaseJobOf(application);
    return job?.status === "running" ? { reason: `starts later, because ${jobText(job)}` } : "waiting";
  }
  const [problem] = jobProblems(application);
  return problem === undefined ? "waiting" : { reason: `must wait: ${problem.title}` };
}

function processStanding(report: InstanceReport): Standing {
  // An instance that waits for its first release has nothing to do.
  if (report.running === undefined) return "followed";
  const failing = report.processes.find((process) => process.state === "failing");
  const crashes = problemText(report, "crashLoop");
  if (crashes !== undefined) return { reason: crashes };
  if (report.isChanging) return "waiting";
  if (failing !== undefined) return { reason: `runs the version, but its check fails: ${failing.output}` };
  return report.readyCount === report.count ? "followed" : "waiting";
}

/**
 * Watches the instances until each has followed or cannot, or none makes progress any more. It does not reject for an outage or an
 * abort, because the decision stands: the instances that were still awaited are then listed as behind.
 */
export async function awaitConvergence(
  context: Context,
  goal: Goal,
  options: TimeLimits & FollowOptions,
): Promise<Following> {
  const { client, service, clock } = context;
  const waiting = (goal.expected ?? goal.names ?? goal.returning ?? []).map((name) => ({
    name,
    readyCount: 0,
    count: 0,
  }));
  let following: Following = { followed: [], waiting, behind: [] };
  const giveUp = (reason: string): Following => ({
    followed: following.followed,
    waiting: [],
    behind: [...following.behind, ...following.waiting.map(({ name }) => ({ name, reason }))],
  });
  const best = new Map<string, number>();
  let stalledMs = 0;
  try {
    for (let lastMs = clock.nowMs(); ; await context.pause(POLL_MS)) {
      const application = await context.persist((call) => readApplication(client, service, call));
      following = followingOf(application, goal);
      options.onFollowing?.(following);
      if (following.waiting.length === 0) return following;
      const advanced = following.waiting.filter(({ name, readyCount }) => readyCount > (best.get(name) ?? -1));
      const isReleasing = application.isHeld && releaseJobOf(application)?.status === "running";
      const hasProgress = advanced.length > 0 || following.followed.some((name) => best.delete(name)) || isReleasing;
      for (const { name, readyCount } of advanced) best.set(name, readyCount);
      stalledMs = hasProgress ? 0 : stalledMs + Math.min(clock.nowMs() - lastMs, STEP_MS_MAX);
      lastMs = clock.nowMs();
      const limitMs = stallLimitMs(application, following, options);
      if (stalledMs > limitMs) return giveUp(`has made no progress for ${durationText(limitMs)}`);
    }
  } catch (error) {
    if (context.signal?.aborted) return giveUp("was still on its way when the command ended");
    if (isOutage(error)) return giveUp("was not seen to follow, because the cluster does not answer");
    throw error;
  }
}

function stallLimitMs({ instances, headIndex }: Application, { waiting }: Following, limits: TimeLimits): number {
  const awaited = instances.filter(({ name }) => waiting.some((one) => one.name === name));
  if (awaited.every(({ report }) => report?.headIndex !== headIndex))
    return Math.min(UNHEARD_MS, limits.stageTimeoutMs);
  return limits.stageTimeoutMs + (awaited.some(({ report }) => report?.isFetching) ? limits.fetchTimeoutMs : 0);
}
