// Claims and runs the release command of a deploy, for one `dister run`.

import { isDeepStrictEqual } from "node:util";
import type { Condition, Operation } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import type { Launcher, ProcessSpec, RunningTask } from "@dister/supervisor";
import { sleep } from "@dister/types/internal/timers";
import type { DeployState } from "../records/application.ts";
import { DEFAULT_RELEASE_TIMEOUT_MS, JOB_LINES_MAX, jobText, type ReleaseJob } from "../records/release-job.ts";
import type { Version } from "../records/version.ts";
import type { ClusterParts } from "./reconciler.ts";

export interface RunnerOptions {
  readonly service: string;
  /** The name of this instance, for people. */
  readonly name: string;
  readonly startId: string;
  /** Returns how this instance would run a version, or undefined if it cannot take that version's job at present. */
  readonly specOf: (version: Version) => ProcessSpec | undefined;
}

/** The last job that this instance has tried to claim. */
interface Attempt {
  /** The record as it should be in the cluster, apart from the output of a running command. */
  job: ReleaseJob;
  readonly version: Version;
  readonly spec: ProcessSpec;
  /** Present once the claim is known to have succeeded. Resolves when the command has ended. */
  ended?: Promise<void>;
  task?: RunningTask;
}

/** The least time between two writes, in milliseconds. */
const WRITE_MS = 500;
/** For how long a stop waits for the cluster to take the outcome, in milliseconds. */
const LAST_WRITE_MS = 10_000;

/**
 * Compares the job in the cluster with its own attempt, and writes what is missing. Each write requires the record to be as it was
 * seen, so only one instance claims a job. A command starts only after the cluster has confirmed the claim, and at most once for a
 * job. Nothing but its time limit ends it.
 */
export class ReleaseRunner {
  readonly #parts: ClusterParts & { readonly launcher: Launcher };
  readonly #options: RunnerOptions;
  readonly #ended = new AbortController();
  #now: DeployState | undefined;
  #attempt: Attempt | undefined;
  #isClosing = false;
  /** Present while there is something to write, or a command is running. */
  #working: Promise<void> | undefined;

  constructor(parts: ClusterParts & { readonly launcher: Launcher }, options: RunnerOptions) {
    this.#parts = parts;
    this.#options = options;
  }

  see(now: DeployState | undefined): void {
    this.#now = now;
    if (this.#isOwn(now?.jobRecord)) this.#start(now!.jobRecord!);
    if (this.#working === undefined && this.#hasWork) this.#working = this.#work();
  }

  /** Claims no further job, and waits for a running command and the report of its outcome. Never rejects. */
  async close(): Promise<void> {
    const { clock, log } = this.#parts;
    this.#isClosing = true;
    if (this.#isRunning) log("waiting for the release command to end");
    // A claim that is on its way can still start a command during the first wait.
    do {
      await this.#attempt?.ended;
      await Promise.race([this.#working, sleep(clock, LAST_WRITE_MS, this.#ended.signal)]);
    } while (this.#isRunning);
    this.#ended.abort();
  }

  get #isRunning(): boolean {
    return this.#attempt?.ended !== undefined && this.#attempt.job.status === "running";
  }

  get #hasWork(): boolean {
    const needsWrite = this.#isOwn(this.#now?.jobRecord) || this.#claimable() !== undefined;
    return !this.#ended.signal.aborted && (needsWrite || this.#isRunning);
  }

  #isOwn(job: ReleaseJob | undefined): boolean {
    return job?.status === "running" && job.startId === this.#options.startId;
  }

  /** Returns the attempt with which this instance could claim the pending job. */
  #claimable(): Attempt | undefined {
    const { name: instance, startId, specOf } = this.#options;
    const { jobRecord: job, trial, head, isHeld, isRestored } = this.#now ?? {};
    if (job?.status !== "pending" || this.#isClosing || this.#isRunning) return undefined;
    // A restore can bring back the pending record of a job that has run here.
    if (job.id === this.#attempt?.job.id && this.#attempt.ended !== undefined) return undefined;
    const isAsked = trial?.isReleasing === true && Object.hasOwn(trial.steps, startId);
    const version = isAsked ? trial.version : isHeld && !isRestored ? head!.current : undefined;
    const isWanted = version?.runId === job.runId && version.settings.releaseCommand !== undefined;
    const spec = isWanted ? specOf(version) : undefined;
    return spec && { job: { ...job, status: "running", instance, startId }, version: version!, spec };
  }

  async #work(): Promise<void> {
    const { clock, log } = this.#parts;
    let lastProblem: string | undefined;
    do {
      const problem = await this.#write().catch((error: Error) => error.message);
      if (problem !== undefined && problem !== lastProblem) log(`cannot report the release command: ${problem}`);
      lastProblem = problem;
      await sleep(clock, WRITE_MS, this.#ended.signal);
    } while (this.#hasWork);
    this.#working = undefined;
  }

  async #write(): Promise<undefined> {
    const { jobRecord: seen, headIndex, trialIndex, head, isHeld } = this.#now!;
    const keys = deployKeys(this.#options.service);
    const claim = this.#claimable();
    if (claim !== undefined) {
      this.#attempt = claim;
      const isWanted = [
        { key: keys.head, modifyIndex: headIndex },
        { key: keys.trial, modifyIndex: trialIndex },
      ];
      if (await this.#put(claim.job, isWanted)) this.#start(claim.job);
    } else if (this.#isOwn(seen)) {
      const { job, task } = this.#attempt ?? {};
      // The record of any other job comes from a backup.
      const next: ReleaseJob = job?.id === seen!.id ? { ...job, ...task?.output() } : { ...seen!, status: "unknown" };
      const endsHold = next.status === "succeeded" && isHeld && head!.current.runId === next.runId;
      if (!isDeepStrictEqual(next, seen)) await this.#put(next, [], endsHold ? [{ op: "delete", key: keys.hold }] : []);
    }
  }

  async #put(job: ReleaseJob, conditions: readonly Condition[], further: readonly Operation[] = []): Promise<boolean> {
    const { job: key } = deployKeys(this.#options.service);
    const compare = [{ key, modifyIndex: this.#now!.jobIndex }, ...conditions];
    const put: Operation = { op: "put", key, value: JSON.stringify(job), autoPurge: true };
    const { signal } = this.#ended;
    return (await this.#parts.client.txn({ compare, then: [put, ...further] }, { signal })).succeeded;
  }

  #start({ id }: ReleaseJob): void {
    const attempt = this.#attempt;
    if (attempt?.job.id === id && !this.#ended.signal.aborted) attempt.ended ??= this.#run(attempt);
  }

  async #run(attempt: Attempt): Promise<void> {
    const { launcher, log } = this.#parts;
    const { spec, version } = attempt;
    const { releaseCommand, releaseTimeout: timeoutMs = DEFAULT_RELEASE_TIMEOUT_MS } = version.settings;
    log(`running the release command of ${version.release}`);
    const unfetched = await launcher.fetch?.(spec, this.#ended.signal);
    if (unfetched === undefined) {
      const task = { name: "release", command: releaseCommand!, spec, timeoutMs, keptLineCount: JOB_LINES_MAX };
      attempt.task = launcher.run(task);
      const reason = await attempt.task.failure;
      attempt.job = {
        ...attempt.job,
        ...(reason === undefined ? { status: "succeeded" } : { status: "failed", reason }),
      };
    } else {
      const { reason, output } = unfetched;
      const failure = { reason: `could not start, because ${reason}`, output, lineCount: output.length };
      attempt.job = { ...attempt.job, status: "failed", ...failure };
    }
    log(jobText(attempt.job));
  }
}
