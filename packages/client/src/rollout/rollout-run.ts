import {
  durationText,
  parseRollout,
  type Rollout,
  type RolloutFailure,
  rolloutHistoryKey,
  rolloutKey,
  sleep,
  type Trial,
  type TrialStep,
  trialKey,
} from "@dister/model";
import { DisterError } from "@dister/types";
import type { CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { type Scope, textOf } from "../connection/tasks.ts";
import type { KvRecord } from "../connection/values.ts";
import type { Lock } from "../coordination/lock.ts";
import { Kv } from "../kv/kv.ts";
import type { Operation } from "../kv/txn.ts";
import { CanaryCounts } from "./canary-counts.ts";
import { Participants } from "./participants.ts";
import { RolloutGuard } from "./rollout-guard.ts";
import { changesBetween, releaseOf } from "./rollout-history.ts";
import type { RolloutRequest } from "./rollout-options.ts";
import { archived, Ended, type Ending, endRollout, INTERRUPTED } from "./rollout-record.ts";
import {
  addToStep,
  type Choice,
  evaluate,
  hasReached,
  instanceWarnings,
  listText,
  passedAfter,
  planRollout,
  type RolloutInstance,
  SOAK_STEP_MS,
  undoState,
  updateChoices,
} from "./rollout-stages.ts";
import { forVerification, Verification } from "./verification.ts";

/** Minimum milliseconds between two reads of the instances. */
const POLL_MS = 200;
/** Milliseconds of a soak between two verifications. */
const VERIFY_PAUSE_MS = 5_000;
/** Milliseconds for which a rollout that its caller has aborted still waits to see the instances return. */
const ABORT_WAIT_MS = 2_000;
/** Milliseconds for which the old version may be unhealthy beside a canary, for example while it restarts after a crash. */
const OLD_VERSION_GRACE_MS = 10_000;

/**
 * Executes one rollout, while it holds the service's rollout lock. It tries the new value on more instances in each stage, and
 * finally stores the value in its key. Any failure on the way undoes the change.
 *
 * An instance that a stage has included is monitored until the rollout ends. It only moves forward through the steps of
 * {@link TrialStep}.
 */
export class RolloutRun {
  readonly #core: Core;
  readonly #request: RolloutRequest;
  readonly #lock: Lock;
  readonly #guard: RolloutGuard;
  /** The value that is rolled out. For a restart, it is the id of this rollout. */
  readonly #value: string;
  readonly #callerSignal: AbortSignal;
  /** Ends when the caller's signal aborts or the lock is lost. */
  readonly #scope: Scope;
  /**
   * The instances that this rollout has asked to try the change so far. The keys are start ids, the random ids that instances get
   * each time they start.
   */
  readonly #chosen = new Map<string, Choice>();
  readonly #counts: CanaryCounts;
  #participants!: Participants;
  #rollout: Rollout;
  /** The instances as of the last read. */
  #instances: readonly RolloutInstance[] = [];
  #soakedMs = 0;
  /** While a failed rollout is being undone: the ids of the instances that may still run the change. */
  #returning: readonly string[] | undefined;
  /**
   * True once the final write, which stores the new value in its key, may have been sent. After an error from then on, it may be
   * unknown whether the value was stored.
   */
  #isCommitting = false;

  constructor(core: Core, request: RolloutRequest, lock: Lock, signal: AbortSignal) {
    const { service, key, value, message, soakMs } = request;
    this.#core = core;
    this.#request = request;
    this.#lock = lock;
    this.#value = value ?? String(lock.token);
    this.#callerSignal = signal;
    this.#scope = core.tasks.scope(AbortSignal.any([signal, lock.signal]));
    this.#guard = new RolloutGuard(core, lock, key, this.#scope.signal);
    this.#counts = new CanaryCounts(lock.token, service);
    const startedAt = this.#now();
    this.#rollout = {
      id: lock.token,
      service,
      key: value === undefined ? undefined : key,
      message,
      startedBy: core.settings.name,
      startedAt,
      updatedAt: startedAt,
      status: "running",
      phase: "changing",
      soakMs,
      stages: [],
    };
  }

  /** Runs the rollout, and returns its final record. Rejects if it could not begin, or its outcome is unknown. */
  async run(): Promise<Rollout> {
    try {
      const stored = await this.#begin();
      try {
        for (const at of this.#rollout.stages.keys()) await this.#runStage(at);
        await this.#commit(stored);
      } catch (error) {
        await this.#undo(error);
      }
      this.#showProgress();
      return this.#rollout;
    } finally {
      this.#scope.end();
    }
  }

  get #hasCanaries(): boolean {
    return this.#rollout.stages.some(({ step }) => step === "compare");
  }

  /**
   * Starts the rollout: plans its stages, stores its status as `running`, and publishes the new value without selecting any
   * instance for it yet. Returns what is currently stored in the key that is rolled out.
   */
  async #begin(): Promise<KvRecord | undefined> {
    const { service, key, value, ifModifyIndex } = this.#request;
    const call = { signal: this.#scope.signal };
    const kv = new Kv(this.#core.caller, "");
    const conflict = (reason: string) => new DisterError("DISTER_ERR_CONFLICT", { reason });
    const stored = await kv.record(key, call);
    this.#guard.expect(key, ifModifyIndex ?? stored?.modifyIndex ?? 0);
    const trial = await kv.record(trialKey(key), call);
    // A trial key without a lease was not written by a rollout, and is simply replaced.
    if (trial?.lease !== undefined) throw conflict(`another rollout of this key is running (${trialKey(key)} exists)`);
    this.#guard.expect(trialKey(key), trial?.modifyIndex ?? 0);
    this.#participants = await Participants.find(this.#core.caller, this.#request, call);
    await this.#awaitEarlierChanges();
    const stages = planRollout(this.#request, this.#instances).stages.map(({ step, size }) => ({ step, size }));
    this.#rollout = {
      ...this.#rollout,
      stages,
      ...(value !== undefined && { changes: changesBetween(stored?.value, value), release: releaseOf(value) }),
    };
    // Add the previous rollout to the history if it was killed, because it could not do so itself.
    const last = parseRollout((await kv.record(rolloutKey(service), call))?.value, service);
    const killed = last?.status === "running" ? [archived({ ...last, ...INTERRUPTED })] : [];
    // Deleting a missing key with the same prefix tests now whether the token can write the history at the end.
    const probe: Operation = { op: "delete", key: trialKey(rolloutHistoryKey(service)) };
    await this.#writeEmptyTrial([probe, ...killed]).catch((error: unknown) => {
      throw error instanceof Ended ? conflict(error.message) : error;
    });
    return stored;
  }

  /**
   * Publishes the new value of the rollout, but selects no instance to use it yet. The rollout thus fails before it affects any
   * instance if the value or its `message` is too large, or if the token lacks a right.
   */
  async #writeEmptyTrial(operations: readonly Operation[]): Promise<void> {
    await this.#write({}, [this.#putTrial(), ...operations]);
  }

  /**
   * Before a rollout starts, waits until the instances have finished applying earlier changes, for at most `stageTimeoutMs`. It
   * does not wait for critical instances, which may never finish. A rollout with a `soakMs` of 0 is urgent, and waits only for
   * instances that are drained while they restart a program that must not run twice.
   */
  async #awaitEarlierChanges(): Promise<void> {
    const { clock } = this.#core.platform;
    const { soakMs, stageTimeoutMs } = this.#request;
    const awaited = soakMs === 0 ? ["draining"] : ["draining", "passing", "warning", "unknown"];
    for (const deadlineMs = clock.nowMs() + stageTimeoutMs; clock.nowMs() < deadlineMs; ) {
      const pauseMs = await this.#readInstances();
      // Also wait for an instance that has just registered. It has no check result yet, and would be mistaken for a broken
      // instance.
      const unsettled = this.#instances.filter(
        ({ isChanging, state, report }) => isChanging || (report && state === "unknown"),
      );
      if (!unsettled.some(({ state }) => awaited.includes(state))) return;
      await sleep(clock, pauseMs, this.#scope.signal);
    }
  }

  async #runStage(at: number): Promise<void> {
    const { step = "switch", size } = this.#rollout.stages[at]!;
    this.#soakedMs = 0;
    const addedCount = await this.#advance(at, step === "prepare" ? "fetch" : step, size);
    if (step === "prepare") {
      if (!this.#hasCanaries) return;
      // One canary starts first, so that a version that crashes its machine affects only one machine.
      for (const part of ["1", "100%"]) await this.#advance(at, "start", part);
    } else {
      if (this.#instancesAt(step).length === 0)
        throw new Ended("failed", { reason: "no instance is left to try the change" });
      if (addedCount === 0) return;
      if (this.#request.soakMs > 0) await this.#soak(at);
    }
    if (this.#request.verify === undefined) return;
    await this.#write({ phase: "verifying" });
    const verification = this.#startVerification(at);
    await this.#passUntil(() => verification.hasPassed());
  }

  /**
   * Asks more instances to take a step of the rollout, such as starting a canary, until `size` instances have been asked. Records
   * them in the stage with the index `at`, and waits until they have completed the step. Returns how many instances were added.
   */
  async #advance(at: number, step: TrialStep, size: string): Promise<number> {
    await this.#read();
    const added = addToStep(this.#instances, step, size, this.#chosen);
    const stage = this.#rollout.stages[at]!;
    if (added.length > 0 || stage.instances === undefined) {
      const instances = [...new Set([...(stage.instances ?? []), ...added.map(({ id }) => id)])];
      const stages = this.#rollout.stages.with(at, { ...stage, instances });
      await this.#write({ stages, phase: "changing" }, [this.#putTrial()]);
    }
    await this.#passUntil(() => true);
    // If all added instances turn out to be dead, others take their place.
    const isVoid = added.length > 0 && !added.some(({ report }) => this.#chosen.has(report!.startId));
    return isVoid ? await this.#advance(at, step, size) : added.length;
  }

  async #soak(at: number): Promise<void> {
    const { soakMs, verify, maxSlowdown, minRequests } = this.#request;
    const [isComparing, isNextComparing] = this.#rollout.stages.slice(at).map(({ step }) => step === "compare");
    // Enforce `minRequests` only in the last comparison that adds a canary.
    const isMoreToCome = isNextComparing && [...this.#chosen.values()].some(({ step }) => step === "start");
    const limits = { maxSlowdown, minRequests: isMoreToCome ? 0 : minRequests };
    await this.#write({ phase: "soaking" });
    let verification: Verification | undefined;
    let verifiedMs = 0;
    await this.#passUntil((passedMs, silentMs) => {
      const overtimeMs = passedMs - silentMs - soakMs;
      const isOver = isComparing ? this.#counts.isHarmless(overtimeMs, limits) : overtimeMs >= 0;
      this.#soakedMs = overtimeMs >= 0 && !isOver ? passedMs : Math.max(this.#soakedMs, Math.min(passedMs, soakMs));
      if (verification?.hasPassed() === false) {
        verifiedMs = passedMs;
        return false;
      }
      if (verify !== undefined && !isOver && passedMs >= verifiedMs + VERIFY_PAUSE_MS) {
        [verification, verifiedMs] = [this.#startVerification(at), passedMs];
      }
      return isOver;
    });
  }

  #startVerification(at: number): Verification {
    const { verify, stageTimeoutMs } = this.#request;
    const { signal } = this.#scope;
    const lacksPreview = ({ report, seen }: RolloutInstance) => report!.canCompare && seen?.previewPort === undefined;
    return new Verification(this.#core, stageTimeoutMs, async () => {
      // Wait for the preview ports, which each instance sends with its next report.
      while (this.#hasCanaries && this.#instancesAt("start").some(lacksPreview)) {
        await sleep(this.#core.platform.clock, POLL_MS, signal);
        signal.throwIfAborted();
      }
      const instances = this.#instancesAt("start").map(forVerification);
      return await verify!({ stage: at + 1, instances, signal });
    });
  }

  /**
   * Polls the instances until every instance in the rollout has completed the step that it was asked to take, and `isDone`
   * returns true.
   * @param isDone - called after each poll in which no instance is pending. It gets the time for which the instances have been
   * healthy, and how much of that time their checks have not confirmed yet; see {@link passedAfter}.
   */
  async #passUntil(isDone: (passedMs: number, silentMs: number) => boolean): Promise<void> {
    const { clock } = this.#core.platform;
    const { stageTimeoutMs } = this.#request;
    let [passedMs, stalledMs, fewestWaiting] = [0, 0, Number.POSITIVE_INFINITY];
    let last = { atMs: clock.nowMs(), isPassing: false, silentMs: 0 };
    for (;;) {
      const pauseMs = await this.#read();
      const waiting = this.#evaluate();
      const silentMs = Math.max(0, ...this.#instancesAt("compare").map((instance) => instance.silentMs));
      const now = { atMs: clock.nowMs(), isPassing: waiting.length === 0, silentMs };
      passedMs = passedAfter(passedMs, last, now);
      if (now.isPassing && isDone(passedMs, silentMs)) return;
      // An instance that is still fetching its release does not count as stalled, because the fetch has its own time limit.
      const stalled = waiting.find(
        ({ report }) => report!.prepared?.trial !== this.#rollout.id || report!.prepared.step,
      );
      stalledMs = stalled === undefined || waiting.length < fewestWaiting ? 0 : stalledMs + now.atMs - last.atMs;
      if (stalledMs > OLD_VERSION_GRACE_MS) this.#assertOldVersionHealthy(waiting);
      if (stalledMs > stageTimeoutMs) {
        const reason = `it did not become healthy with the change within ${durationText(stageTimeoutMs)}`;
        const cause = stalled!.output === undefined ? "" : `: ${stalled!.output}`;
        throw this.#instanceFailure({ instance: stalled!.id, reason: reason + cause });
      }
      [last, fewestWaiting] = [now, Math.min(fewestWaiting, waiting.length)];
      await sleep(clock, pauseMs, this.#scope.signal);
    }
  }

  /**
   * Returns the instances that have not yet completed the step that the rollout has asked of them.
   * @throws Ended if an instance has failed, or if the request counts of the canaries show that the change is harmful.
   */
  #evaluate(): RolloutInstance[] {
    updateChoices(this.#instances, this.#rollout.id, this.#chosen);
    const evaluation = evaluate(this.#instances, this.#rollout.id, this.#chosen);
    if ("failure" in evaluation) throw this.#instanceFailure(evaluation.failure);
    // Called only for its exception: proof of harm ends the rollout at any moment, not only during a soak.
    this.#counts.isHarmless(Number.NEGATIVE_INFINITY, {});
    const waiting = new Set(evaluation.waiting);
    return this.#instances.filter(({ id }) => waiting.has(id));
  }

  /**
   * Fails the rollout if the old processes beside a canary are unhealthy. A canary can harm them, for example by running a
   * migration at its start, or by taking their memory.
   */
  #assertOldVersionHealthy(waiting: readonly RolloutInstance[]): void {
    const hasCanary = ({ report }: RolloutInstance) =>
      ["start", "compare"].includes(this.#chosen.get(report!.startId)!.step);
    const harmed = waiting.find((one) => one.health === "critical" && hasCanary(one));
    if (harmed === undefined) return;
    const reason = `the old version became unhealthy beside the canary (${harmed.output ?? "no result"}). If the change is not the cause, try --no-canary`;
    throw new Ended("failed", { instance: harmed.id, reason });
  }

  /**
   * Returns the error for a failed instance. If the instance was already broken while others were not, the reason explains how to
   * leave it out, because it would fail every rollout.
   */
  #instanceFailure(failure: RolloutFailure): Ended {
    const choices = [...this.#chosen.values()];
    const wasBroken = choices.some(({ id, isBroken }) => id === failure.instance && isBroken);
    const advice = ". It was already unhealthy before the change; to skip this instance, put it into maintenance";
    const isExceptional = wasBroken && choices.some(({ isBroken }) => !isBroken);
    return new Ended("failed", isExceptional ? { ...failure, reason: failure.reason + advice } : failure);
  }

  /** Returns the instances that the rollout has asked to take the given step, or a later step. */
  #instancesAt(step: TrialStep): RolloutInstance[] {
    return this.#instances.filter(({ report }) => hasReached(this.#chosen.get(report?.startId ?? "")?.step, step));
  }

  async #commit(stored: KvRecord | undefined): Promise<void> {
    const { key, message } = this.#request;
    const { signal } = this.#scope;
    const harmed = await this.#core.tasks.retry(() => this.#participants.harmedBystanders({ signal }), signal);
    // Instances that have started during the last stage must run the change too before the rollout is done.
    await this.#advance(this.#rollout.stages.length - 1, "switch", "100%");
    const warnings = [...this.#counts.warnings, ...instanceWarnings(this.#rollout, this.#instances, this.#chosen)];
    if (harmed.length > 0)
      warnings.push(`${listText(harmed)} became critical during the rollout; the change may be the cause`);
    const put: Operation = {
      op: "put",
      key,
      value: this.#value,
      message,
      ...(stored?.flags && { flags: stored.flags }),
    };
    this.#isCommitting = true;
    const done = { status: "done", version: (stored?.version ?? 0) + 1, warnings } as const;
    await this.#write(done, [put, { op: "delete", key: trialKey(key) }]);
  }

  async #undo(error: unknown): Promise<void> {
    const ending = { ...this.#endingOf(error), comparison: this.#rollout.comparison };
    const ended = await endRollout(this.#core, this.#rollout, ending, {}).catch((failed: unknown) => {
      // Only report this error: the trial is deleted anyway when its lease ends.
      this.#core.tasks.report(failed);
    });
    // The commit may have succeeded even though its conditions failed: a repeated commit sees the changes of its own first
    // attempt.
    if (ended === undefined && this.#isCommitting) {
      const message = `the connection to the cluster was lost during the last step of the rollout for ${this.#rollout.service}, so the change may or may not be stored`;
      throw new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", {}, { message, cause: error });
    }
    this.#rollout = { ...this.#rollout, ...(ended ?? ending) };
    if (this.#rollout.status === "done") return;
    this.#returning = [...this.#chosen.values()].filter(({ step }) => step !== "fetch").map(({ id }) => id);
    // Release the lock now, so that a rollout with a fix need not wait for the instances to return.
    await this.#core.leases.release(this.#lock);
    // The outcome is final, whatever happens while the instances return.
    await this.#awaitReturn().catch(() => undefined);
  }

  #endingOf(error: unknown): Ending {
    if (error instanceof Ended) return error.ending;
    if (this.#lock.signal.aborted) return INTERRUPTED;
    if (this.#scope.signal.aborted) return { status: "aborted", failure: { reason: "aborted by its caller" } };
    return { status: "failed", failure: { reason: textOf(error) } };
  }

  /**
   * After a rollout has failed, waits until all instances have gone back to the old version, for at most `stageTimeoutMs`.
   * Rejects if the cluster cannot be reached.
   */
  async #awaitReturn(): Promise<void> {
    const { clock } = this.#core.platform;
    const call: CallOptions = this.#callerSignal.aborted
      ? { timeoutMs: ABORT_WAIT_MS }
      : { signal: this.#callerSignal };
    for (
      const deadlineMs = clock.nowMs() + (call.timeoutMs ?? this.#request.stageTimeoutMs);
      clock.nowMs() < deadlineMs;
    ) {
      this.#instances = await this.#participants.read(call);
      const { returning, isOver } = undoState(this.#instances, this.#rollout);
      this.#returning = returning;
      this.#showProgress();
      if (isOver) return;
      await sleep(clock, POLL_MS, call.signal);
    }
  }

  /**
   * Verifies that the rollout still holds its lock and that nobody else has written its keys, and then refreshes `#instances`.
   * Returns the milliseconds to wait before the next refresh.
   */
  async #read(): Promise<number> {
    await this.#guard.transact([]);
    return await this.#readInstances();
  }

  async #readInstances(): Promise<number> {
    const { platform, tasks } = this.#core;
    const { signal } = this.#scope;
    let startMs = 0;
    const read = () => {
      startMs = platform.clock.nowMs();
      return this.#participants.read({ signal });
    };
    this.#instances = await tasks.retry(read, signal);
    this.#counts.update(this.#instancesAt("compare"));
    this.#rollout = { ...this.#rollout, comparison: this.#counts.total };
    this.#showProgress();
    // Pause longer if the read was slow, so that polling a large service does not keep a node busy.
    return Math.min(Math.max(POLL_MS, platform.clock.nowMs() - startMs), SOAK_STEP_MS / 2);
  }

  #putTrial(): Operation {
    const { key, message, rules } = this.#request;
    const steps = [...this.#chosen].map(([startId, { step }]) => [startId, step] as const);
    const trial: Trial = {
      id: this.#lock.token,
      value: this.#value,
      startIds: steps.filter(([, step]) => step === "switch").map(([startId]) => startId),
      steps: Object.fromEntries(steps.filter(([, step]) => step !== "switch")),
      canary: this.#hasCanaries ? rules : undefined,
    };
    return {
      op: "put",
      key: trialKey(key),
      value: JSON.stringify(trial),
      message,
      lease: this.#lock.id,
      autoPurge: true,
    };
  }

  async #write(change: Partial<Rollout>, operations: readonly Operation[] = []): Promise<void> {
    const next = { ...this.#rollout, ...change, updatedAt: this.#now() };
    const record: Operation = { op: "put", key: rolloutKey(next.service), value: JSON.stringify(next) };
    await this.#guard.transact([...operations, record, ...(next.status === "done" ? [archived(next)] : [])]);
    this.#rollout = next;
  }

  #showProgress(): void {
    const progress = { rollout: this.#rollout, instances: this.#instances, soakedMs: this.#soakedMs };
    try {
      this.#request.onProgress?.({ ...progress, returning: this.#returning });
    } catch (error) {
      this.#core.tasks.report(error);
    }
  }

  #now(): string {
    return new Date(this.#core.platform.clock.wallMs()).toISOString();
  }
}
