// Runs a rollout against the cluster: it looks, calls `step`, and writes what has changed.

import type { Condition, Lease, Operation } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import { DisterError, isDisterError, logIdIndex } from "@dister/types";
import { HOST_NAME, writtenAddress } from "@dister/types/internal/addresses";
import { anomaliesOf, NO_ANALYSIS } from "../judge/analysis.ts";
import { hasCurrentFailed, type RunningInstance, readApplication, releaseJobOf } from "../records/application.ts";
import { listKey, makeRoom, nextNumber } from "../records/history.ts";
import type { ReleaseJob } from "../records/release-job.ts";
import {
  hasReached,
  interrupted,
  parseRollout,
  type Rollout,
  type RolloutFailure,
  type Trial,
} from "../records/rollout.ts";
import type { RolloutAlert } from "../records/rollout-alert.ts";
import { changesBetween, descriptionOf, NO_VERSION, type Version } from "../records/version.ts";
import { startBake } from "./bake.ts";
import type { NextBake } from "./continued-bake.ts";
import { type Context, isOutage, PAUSE_MS_MAX } from "./operation.ts";
import { type RolloutRules, soakOf } from "./plan.ts";
import { type Observation, type RolloutState, STEP_MS_MAX, startState, step } from "./step.ts";
import { closeRollout, headWith, holdFor, type JobWrites, type Stored, storeHead, unchanged } from "./writes.ts";

export interface RolloutOptions {
  /**
   * Your own test of the new version. It is called when canaries have started, every five seconds during each soak, and at the end
   * of each soak. If it throws or returns false, the rollout fails.
   */
  readonly verify?: ((stage: VerifiedStage) => unknown) | undefined;
  /** Called several times a second. */
  readonly onProgress?: ((progress: RolloutProgress) => void) | undefined;
}

/** What `verify` is to test. */
export interface VerifiedStage {
  /** The number of the stage, starting at 1. */
  readonly stage: number;
  /**
   * The instances with a port that already run the new version. A request to an `address` (`host:port`) never reaches the old
   * version. If it is on loopback, `local` is the address of the only machine that can reach it.
   */
  readonly instances: readonly {
    readonly name: string;
    readonly address: string;
    readonly local?: string | undefined;
  }[];
  /** Aborts when the rollout has ended. */
  readonly signal: AbortSignal;
}

export interface RolloutProgress {
  /** The record of the rollout, with the live request counts. */
  readonly rollout: Rollout;
  readonly instances: readonly RunningInstance[];
  /** The release command of this rollout, with its last lines. */
  readonly job?: ReleaseJob | undefined;
  /** Milliseconds for which the changed instances have stayed healthy in this stage. An anomaly extends the soak. */
  readonly soakedMs: number;
}

/** Milliseconds after the death of the driver until its trial ends. */
export const TRIAL_TTL_MS = 10_000;
const POLL_MS = 200;
/** During a soak, the instances report only once a second. */
const SOAK_POLL_MS = 500;

/**
 * One rollout, from its first write to its last.
 *
 * Every write is a transaction that requires the head, the trial, and the rollout's record to be as this driver has left them. So
 * nothing is stored after an abort, a rollback, or a restore. If only the trial is gone, its lease has ended during an outage: the
 * instances have returned, and the stages begin again.
 *
 * With `recreate`, the write that ends the fetch also stores the version. The machines then finish by themselves, and the rest of
 * the rollout only watches and judges them.
 */
export class RolloutDriver {
  readonly #context: Context;
  readonly #options: RolloutOptions;
  readonly #stored: Stored;
  readonly #version: Version;
  readonly #jobWrites: JobWrites;
  /** The running bake as it goes on after the promotion, if the version keeps its release. */
  readonly #continuedBake: NextBake | undefined;
  readonly #recordKey: string;
  readonly #ended = new AbortController();
  /** The `modifyIndex` of each key that a write must find unchanged. */
  readonly #indexes: Record<"head" | "verdict" | "trial" | "record", number>;
  #lease: Lease | undefined;
  #state: RolloutState;
  #rollout: Rollout;
  #instances: readonly RunningInstance[];
  #job: ReleaseJob | undefined;
  #verified: Observation["verified"];

  constructor(
    context: Context,
    change: { stored: Stored; version: Version; rules: RolloutRules; job: JobWrites; bake?: NextBake | undefined },
    options: RolloutOptions,
  ) {
    const { stored, version, rules, job } = change;
    const { number, runId, at } = version;
    const { rollouts } = deployKeys(context.service);
    this.#context = context;
    this.#options = options;
    this.#stored = stored;
    this.#indexes = { head: stored.headIndex, verdict: stored.verdictIndex, trial: 0, record: 0 };
    this.#version = version;
    this.#jobWrites = job;
    this.#continuedBake = change.bake;
    this.#recordKey = listKey(rollouts, nextNumber(stored, rollouts));
    this.#instances = stored.instances;
    this.#state = startState(rules, context.clock.nowMs());
    this.#rollout = {
      number,
      runId,
      ...descriptionOf(version),
      startedAt: at,
      updatedAt: at,
      status: "running",
      changes: changesBetween(stored.head?.current ?? NO_VERSION, version),
      stages: rules.stages,
      phase: "changing",
      soakMs: 0,
    };
  }

  /** The names of the instances that were asked to run a process of the version. */
  get involved(): string[] {
    return this.#state.chosen.filter(({ step }) => step !== "fetch").map(({ name }) => name);
  }

  /** The names of the instances that get requests or jobs, and have not taken part. */
  get skipped(): string[] {
    const inUse = this.#instances.filter(({ state }) => !["absent", "draining", "maintenance"].includes(state));
    const involved = new Set(this.involved);
    return inUse.map(({ name }) => name).filter((name) => !involved.has(name));
  }

  /**
   * Returns the final record, or undefined if the rollout has not begun, because the application has changed since it was read.
   * @throws DisterError `DISTER_ERR_UNKNOWN_OUTCOME` if the version may have been stored, and any error of the first write.
   */
  async run(): Promise<Rollout | undefined> {
    try {
      if (!(await this.#begin())) return undefined;
      this.#rollout = await this.#drive().catch((error: unknown) => this.#endAfter(error));
      this.#showProgress();
      return this.#rollout;
    } finally {
      this.#ended.abort();
      await this.#lease?.release().catch(() => undefined);
    }
  }

  /** Offers the version to no instance yet. So a missing right, or a version that is too large, shows before anything is touched. */
  async #begin(): Promise<boolean> {
    const stored = this.#stored;
    const room = makeRoom(stored, deployKeys(stored.service).rollouts);
    const before = [...closeRollout(stored, "", this.#rollout.startedAt), ...room, ...this.#jobWrites.operations];
    const compare = [...unchanged(stored), { key: this.#recordKey, modifyIndex: 0 }, ...this.#jobWrites.compare];
    return await this.#offer(this.#state, compare, before);
  }

  async #drive(): Promise<Rollout> {
    const context = this.#context;
    const { clock } = context;
    for (let lastWallMs = clock.wallMs(); ;) {
      const startMs = clock.nowMs();
      const application = await context.persist((call) => readApplication(context.client, context.service, call));
      // Nobody expects a deploy to go on when a laptop wakes up hours later. Only the wall clock counts that time.
      const isOverdue = clock.wallMs() - lastWallMs > PAUSE_MS_MAX;
      lastWallMs = clock.wallMs();
      this.#instances = application.instances;
      const job = releaseJobOf(application);
      this.#job = job?.runId === this.#version.runId ? job : undefined;
      const isIntact =
        application.trialIndex === this.#indexes.trial &&
        application.headIndex === this.#indexes.head &&
        application.verdictIndex === this.#indexes.verdict;
      const ended = isIntact ? await this.#takeStep() : await this.#recover(application.trialIndex, isOverdue);
      if (ended !== undefined) return ended;
      this.#showProgress();
      // Pause longer if the look was slow, so that polling a large service does not keep a node busy.
      const pauseMs = Math.max(this.#state.phase === "soaking" ? SOAK_POLL_MS : POLL_MS, clock.nowMs() - startMs);
      await context.pause(Math.min(pauseMs, STEP_MS_MAX / 2));
    }
  }

  /** Returns the final record if the rollout has ended. After a write that was not applied, the next look finds the reason. */
  async #takeStep(): Promise<Rollout | undefined> {
    const before = this.#state;
    const observation = { instances: this.#instances, job: this.#job, verified: this.#verified };
    const next = step(before, observation, this.#context.clock.nowMs());
    if (next.outcome !== undefined) this.#state = next;
    if (next.outcome?.status === "failed") return await this.#fail(next.outcome.failure);
    if (next.outcome !== undefined) return await this.#promote(next.outcome.warnings);
    const visible = ({ stages, phase, dropped, pages, analysis }: RolloutState): string =>
      JSON.stringify([stages, phase, dropped, pages, anomaliesOf(analysis)]);
    const isNew = visible(next) !== visible(before) || this.#lease!.signal.aborted;
    if (isNew && !(await this.#offer(next, this.#guard()))) return await this.#endedByOthers();
    this.#state = next;
    if (next.verification.round > before.verification.round) void this.#verify(next);
    return undefined;
  }

  async #recover(trialIndex: number, isOverdue: boolean): Promise<Rollout | undefined> {
    const ended = await this.#endedByOthers();
    if (ended !== undefined) return ended;
    const fresh = startState(this.#state.rules, this.#context.clock.nowMs(), this.#state.verification.round);
    if (trialIndex === 0 && !isOverdue && !this.#rollout.isKept) {
      this.#indexes.trial = 0;
      await this.#lease!.release().catch(() => undefined);
      this.#context.onWait("the instances have returned during the outage, so the stages begin again");
      if (await this.#offer(fresh, this.#guard())) {
        this.#state = fresh;
        return undefined;
      }
    }
    return await this.#end(interrupted(this.#rollout));
  }

  /** Returns the final record if somebody else has written the rollout's record, as an abort does. */
  async #endedByOthers(): Promise<Rollout | undefined> {
    const context = this.#context;
    const record = await context.persist((call) => context.client.kv.record(this.#recordKey, call));
    if (record?.modifyIndex === this.#indexes.record) return undefined;
    const found = parseRollout(record?.value);
    const own = this.#recordOf(this.#state);
    if (found?.runId !== own.runId || found.status === "running") return interrupted(own);
    return { ...own, status: found.status, failure: found.failure, isKept: found.isKept };
  }

  #guard(): Condition[] {
    const keys = deployKeys(this.#context.service);
    return [
      { key: keys.head, modifyIndex: this.#indexes.head },
      { key: keys.verdict, modifyIndex: this.#indexes.verdict },
      { key: keys.trial, modifyIndex: this.#indexes.trial },
      { key: this.#recordKey, modifyIndex: this.#indexes.record },
    ];
  }

  /** Writes the trial and the record for a state. Returns false if a condition is false. */
  async #offer(state: RolloutState, compare: Condition[], before: readonly Operation[] = []): Promise<boolean> {
    const context = this.#context;
    const trial: Trial = {
      version: this.#version,
      headIndex: this.#indexes.head,
      steps: Object.fromEntries(state.chosen.map((choice) => [choice.startId, choice.step])),
      isReleasing: state.stages[state.at]!.step === "release" ? true : undefined,
      isForced: state.rules.isForced,
      judging: trialPolicy(state),
    };
    const isStoring = state.rules.isRecreate && state.at > 0 && !this.#rollout.isKept;
    const storing = isStoring
      ? [...this.#storeVersion(), ...holdFor(this.#stored, this.#version, this.#jobWrites)]
      : [];
    const record: Rollout = { ...this.#recordOf(state), ...(isStoring && { isKept: true }) };
    for (;;) {
      // The client gives a lease up when it cannot renew it. The trial usually outlasts the outage, and moves to a new lease.
      if (this.#lease?.signal.aborted !== false)
        this.#lease = await context.persist((call) => context.client.lease({ ...call, ttlMs: TRIAL_TTL_MS }));
      const { trial: key } = deployKeys(context.service);
      const put: Operation = { op: "put", key, value: JSON.stringify(trial), lease: this.#lease.id, autoPurge: true };
      const operations = [...before, ...storing, put, this.#putRecord(record)];
      try {
        const logId = await context.write(compare, operations);
        if (logId === undefined) return false;
        const index = logIdIndex(logId);
        Object.assign(this.#indexes, { record: index, trial: index }, isStoring && { head: index, verdict: 0 });
        this.#rollout = record;
        return true;
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND")) throw error;
        await this.#lease.release().catch(() => undefined);
      }
    }
  }

  async #promote(warnings: readonly string[]): Promise<Rollout | undefined> {
    const bake = this.#nextBake();
    const oldPagesMs = bake?.progress.formerUntilMs || undefined;
    const done: Rollout = { ...this.#recordOf(this.#state), status: "done", warnings, oldPagesMs };
    const storing = done.isKept ? [] : this.#storeVersion(bake);
    const trial: Operation = { op: "delete", key: deployKeys(this.#context.service).trial };
    const logId = await this.#context.write(this.#guard(), [...storing, trial, this.#putRecord(done)]);
    return logId === undefined ? await this.#endedByOthers() : done;
  }

  #nextBake(): NextBake | undefined {
    const { rules, pages, analysis } = this.#state;
    const continued = this.#continuedBake;
    // The anomalies of this rollout were about another old version. Their ids must not be used again.
    if (continued !== undefined)
      return { ...continued, progress: { ...continued.progress, analysis: { ...NO_ANALYSIS, count: analysis.count } } };
    if (rules.policy === undefined) return undefined;
    // After a change of variables alone, the code of all pages is the same. An old process would only keep using an old password.
    const policy = { ...rules.policy, pages: this.#version.kind === "env" ? "none" : pages };
    const progress = startBake(this.#version.runId, policy, analysis);
    return progress && { policy, progress };
  }

  async #fail(failure: RolloutFailure): Promise<Rollout> {
    // The alert of a failed version that stays is worse than that of a change which has gone back.
    const isNews = this.#rollout.isKept || (this.#state.regression !== undefined && !hasCurrentFailed(this.#stored));
    return await this.#end({ status: "failed", failure }, isNews ? [this.#putAlert(failure)] : []);
  }

  #putAlert(failure: RolloutFailure): Operation {
    const { runId, number, release, settings } = this.#version;
    const notify = this.#state.rules.policy?.notify ?? settings.notify;
    const notifier = this.#instances.find(({ report }) => report?.wanted === runId || report?.trial?.id === runId)
      ?.report?.startId;
    const alert: RolloutAlert = { runId, number, release, failure, notify, notifier };
    return { op: "put", key: deployKeys(this.#context.service).alert, value: JSON.stringify(alert) };
  }

  #storeVersion(bake?: NextBake): Operation[] {
    const version = { ...this.#version, at: this.#context.stamp.at };
    return storeHead(this.#stored, headWith(this.#stored, version, this.#context.newId()), bake);
  }

  /** Stores the outcome of a rollout that has not passed, and ends its trial. If that fails, the end of the lease ends the trial. */
  async #end(
    { status, failure }: Pick<Rollout, "status" | "failure">,
    more: readonly Operation[] = [],
  ): Promise<Rollout> {
    const context = this.#context;
    const ended = { ...this.#recordOf(this.#state), status, failure };
    const own = [{ key: this.#recordKey, modifyIndex: this.#indexes.record }];
    // While the record is unchanged, no other rollout has begun, so any trial is this rollout's.
    const trial: Operation = { op: "delete", key: deployKeys(context.service).trial };
    try {
      const logId = await context.write(own, [...more, trial, this.#putRecord(ended)]);
      return logId === undefined ? ((await this.#endedByOthers()) ?? ended) : ended;
    } catch {
      return ended;
    }
  }

  async #endAfter(error: unknown): Promise<Rollout> {
    const { outcome, rules } = this.#state;
    const mayBeStored = outcome?.status === "passed" || rules.isRecreate;
    if (mayBeStored && isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME")) throw error;
    if (this.#context.signal?.aborted)
      return await this.#end({ status: "aborted", failure: { reason: "aborted by its caller" } });
    if (isOutage(error)) return interrupted(this.#recordOf(this.#state));
    if (error instanceof DisterError) return await this.#end({ status: "failed", failure: { reason: error.message } });
    throw error;
  }

  #recordOf(state: RolloutState): Rollout {
    const { stages, phase, traffic, rules, at } = state;
    const soakMs = soakOf(rules.soakMs, stages[at]!.step);
    return { ...this.#rollout, stages, phase, soakMs, traffic, updatedAt: this.#context.stamp.at };
  }

  #putRecord(rollout: Rollout): Operation {
    return { op: "put", key: this.#recordKey, value: JSON.stringify(rollout) };
  }

  async #verify({ verification: { round }, at, chosen }: RolloutState): Promise<void> {
    const running = this.#instances.filter(({ name, port }) =>
      chosen.some((choice) => choice.name === name && hasReached(choice.step, "start") && port),
    );
    try {
      const stage = { stage: at + 1, instances: running.map(verifiedInstance), signal: this.#ended.signal };
      const result = await this.#options.verify!(stage);
      this.#verified = { round, error: result === false ? "it returned false" : undefined };
    } catch (error) {
      this.#verified = { round, error: error instanceof Error ? error.message : "it threw a value that is no error" };
    }
  }

  #showProgress(): void {
    const rollout = this.#rollout.status === "running" ? this.#recordOf(this.#state) : this.#rollout;
    this.#options.onProgress?.({ rollout, instances: this.#instances, job: this.#job, soakedMs: this.#state.passedMs });
  }
}

function trialPolicy({ rules, pages, analysis }: RolloutState): Trial["judging"] {
  if (rules.policy === undefined) return undefined;
  const { responseTimeoutMs, failOn, expect, hasCookies, uncompared } = rules.policy;
  const anomalies = anomaliesOf(analysis);
  return {
    responseTimeoutMs,
    failOn,
    expect,
    hasCookies,
    uncompared,
    pages,
    hasPreview: rules.hasVerification,
    anomalies,
  };
}

/** @throws Error if a command could mistake the instance's host for an option or for code. */
function verifiedInstance({
  name,
  host = "",
  port,
  local,
  report,
}: RunningInstance): VerifiedStage["instances"][number] {
  if (!HOST_NAME.test(host)) throw new Error(`${name} has an invalid host. Remove that instance, or register it again`);
  return { name, local, address: writtenAddress(host, report?.trial?.previewPort ?? port!) };
}
