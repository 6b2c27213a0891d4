import {
  type CanaryLimits,
  durationText,
  type Rollout,
  type RolloutFailure,
  rolloutKey,
  sleep,
  type Trial,
  trialKey,
} from "@dister/model";
import { DisterError, isDisterError, logIdIndex } from "@dister/types";
import type { CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { type Scope, textOf } from "../connection/tasks.ts";
import type { Lock } from "../coordination/lock.ts";
import { Kv } from "../kv/kv.ts";
import { type Condition, type Operation, runTransaction } from "../kv/txn.ts";
import { servicesClient } from "../services/services.ts";
import { type Ending, endRollout, INTERRUPTED } from "./rollout-record.ts";
import {
  chooseStage,
  evaluate,
  type PlannedChange,
  passedAfter,
  planRollout,
  type RolloutInstance,
  rolloutInstances,
  SOAK_STEP_MS,
} from "./rollout-stages.ts";

/** Options of `rollouts.run` and `rollouts.plan`. */
export interface RolloutOptions extends Pick<CallOptions, "signal">, CanaryLimits {
  /** How many instances have the change after each stage: numbers and percentages. Default: `[1, "50%", "100%"]`. The last is always all. */
  readonly stages?: readonly (number | string)[] | undefined;
  /** Milliseconds for which all changed instances must pass after each stage: at least what their checks need to fail, default 30,000. */
  readonly soakMs?: number | undefined;
  /** Called after each soak with the changed instances. If it throws or returns false, the rollout fails. */
  readonly verify?: ((stage: VerifiedStage) => unknown) | undefined;
  /** False: no canaries, for programs whose versions must not serve the same browser. Default: true. */
  readonly canary?: boolean | undefined;
  /** Statuses below 500 that also count as failures of a request, such as `[429]` or `["4xx"]`. */
  readonly failOn?: readonly (number | string)[] | undefined;
  /** Milliseconds without a reply after which a request counts as failed, default 10,000. More is allowed if the old version needs more. */
  readonly replyTimeoutMs?: number | undefined;
  /** Milliseconds without progress after which a stage fails, default 120,000. Also the limit of `verify`. */
  readonly stageTimeoutMs?: number | undefined;
  /** Milliseconds after the death of this process until all instances return to the stored value, default 10,000. */
  readonly ttlMs?: number | undefined;
  /** The key must have this `modifyIndex`; 0: it must be missing. */
  readonly ifModifyIndex?: number | undefined;
  /** For the history of the key. */
  readonly message?: string | undefined;
  /** Called several times a second. */
  readonly onProgress?: ((progress: RolloutProgress) => void) | undefined;
}

/** The stage that `verify` is called for. */
export interface VerifiedStage {
  /** From 1. */
  readonly stage: number;
  readonly instances: readonly RolloutInstance[];
  /** Aborts when the rollout has ended. */
  readonly signal: AbortSignal;
}

/** A running rollout, with the state of its instances. */
export interface RolloutProgress {
  /** With the live counts in `comparison`. */
  readonly rollout: Rollout;
  readonly instances: readonly RolloutInstance[];
  /** Milliseconds of the present soak that have passed. More than `soakMs` while a doubtful comparison extends the soak. */
  readonly soakedMs: number;
  /** After a failure: the ids of the instances that were not yet seen to return. If the last call lists any, they may still run the change. */
  readonly returning?: readonly string[] | undefined;
}

/** The validated change and options. */
export interface RolloutRequest extends PlannedChange, Omit<RolloutOptions, keyof PlannedChange> {
  readonly stageTimeoutMs: number;
}

/** Least milliseconds between two reads of the instances. */
const POLL_MS = 200;

/** Ends the stages of a rollout. */
class Ended extends Error {
  readonly ending: Ending;

  constructor(status: Ending["status"], failure: RolloutFailure) {
    super(failure.reason);
    this.ending = { status, failure };
  }
}

/** @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`. */
export async function readInstances(
  { caller }: Core,
  { service, key }: PlannedChange,
  signal: AbortSignal | undefined,
): Promise<RolloutInstance[]> {
  const services = servicesClient(caller);
  const call = signal === undefined ? {} : { signal };
  const found = await services.get(service, { ...call, consistency: "linearizable" });
  const results = await services.checks(service, call);
  return rolloutInstances(key, found?.instances ?? [], results.instances);
}

/** A rollout that has the lock of its service. */
export class RolloutRun {
  readonly #core: Core;
  readonly #request: RolloutRequest;
  readonly #lock: Lock;
  /** For a restart, the id of this rollout. */
  readonly #value: string;
  /** Ends with the signal of the caller, and with the lock. */
  readonly #scope: Scope;
  /** The ids of the instances of the stages that have begun, by their start ids. */
  readonly #chosen = new Map<string, string>();
  /** The `modifyIndex` that each key must still have. */
  readonly #expected = new Map<string, number>();
  #rollout: Rollout;
  #instances: readonly RolloutInstance[] = [];
  #soakedMs = 0;
  #isCommitting = false;

  constructor(core: Core, request: RolloutRequest, lock: Lock, signal: AbortSignal) {
    const { service, key, value, message, soakMs, stages } = request;
    this.#core = core;
    this.#request = request;
    this.#lock = lock;
    this.#value = value ?? String(lock.token);
    this.#scope = core.tasks.scope(AbortSignal.any([signal, lock.signal]));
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
      stages: stages.map((size) => ({ size })),
    };
  }

  /** Returns how it has ended. Rejects if it could not begin, or its outcome is unknown. */
  async run(): Promise<Rollout> {
    try {
      const flags = await this.#begin();
      try {
        for (const at of this.#request.stages.keys()) await this.#runStage(at);
        await this.#commit(flags);
      } catch (error) {
        await this.#undo(error);
      }
      this.#showProgress();
      return this.#rollout;
    } finally {
      this.#scope.end();
    }
  }

  /** Returns the flags of the key. */
  async #begin(): Promise<string | undefined> {
    const { key, ifModifyIndex } = this.#request;
    const { signal } = this.#scope;
    const kv = new Kv(this.#core.caller, "");
    const conflict = (reason: string) => new DisterError("DISTER_ERR_CONFLICT", { reason });
    const stored = await kv.record(key, { signal });
    this.#expected.set(key, ifModifyIndex ?? stored?.modifyIndex ?? 0);
    const trial = await kv.record(trialKey(key), { signal });
    // One without a lease is from no rollout, and is replaced.
    if (trial?.lease !== undefined) throw conflict(`another rollout is running, which has written ${trialKey(key)}`);
    this.#expected.set(trialKey(key), trial?.modifyIndex ?? 0);
    this.#instances = await readInstances(this.#core, this.#request, signal);
    await this.#settle();
    planRollout(this.#request, this.#instances);
    // An empty trial, which also fails if the value or the message is too large, or the token lacks a right.
    await this.#write({}, [this.#putTrial()]).catch((error: unknown) => {
      throw error instanceof Ended ? conflict(error.message) : error;
    });
    return stored?.flags;
  }

  async #runStage(at: number): Promise<void> {
    const { soakMs, verify } = this.#request;
    await this.#read();
    const { size } = this.#rollout.stages[at]!;
    const added = chooseStage(this.#instances, size, this.#chosen);
    for (const { id, report } of added) this.#chosen.set(report!.startId, id);
    if (this.#chosen.size === 0) throw new Ended("failed", { reason: "no instance is in use" });
    const stages = this.#rollout.stages.with(at, { size, instances: added.map(({ id }) => id) });
    this.#soakedMs = 0;
    await this.#write({ stages, phase: "changing" }, [this.#putTrial()]);
    await this.#passUntil(() => true);
    if (added.length === 0) return;
    await this.#write({ phase: "soaking" });
    await this.#passUntil((passedMs, silentMs) => {
      this.#soakedMs = Math.min(passedMs, soakMs);
      return passedMs - silentMs >= soakMs;
    });
    if (verify !== undefined) await this.#verify(at, verify);
  }

  /** The checks of the instances count during the verification too. */
  async #verify(at: number, verify: (stage: VerifiedStage) => unknown): Promise<void> {
    const { platform, tasks } = this.#core;
    await this.#write({ phase: "verifying" });
    const instances = this.#changed();
    const { signal, end } = tasks.scope(this.#scope.signal);
    const limitMs = this.#request.stageTimeoutMs;
    const deadlineMs = platform.clock.nowMs() + limitMs;
    let outcome: { readonly error?: string } | undefined;
    new Promise((resolve) => resolve(verify({ stage: at + 1, instances, signal }))).then(
      (result) => (outcome = result === false ? { error: "it has returned false" } : {}),
      (error: unknown) => (outcome = { error: textOf(error) }),
    );
    await this.#passUntil(() => {
      if (platform.clock.nowMs() > deadlineMs) outcome ??= { error: `no result within ${limitMs} ms` };
      return outcome !== undefined;
    }).finally(end);
    if (outcome!.error !== undefined)
      throw new Ended("failed", { reason: `the verification fails: ${outcome!.error}` });
  }

  /** @param isDone - called whenever all chosen instances pass, with the times of {@link passedAfter}. */
  async #passUntil(isDone: (passedMs: number, silentMs: number) => boolean): Promise<void> {
    const { clock } = this.#core.platform;
    const { stageTimeoutMs } = this.#request;
    let [passedMs, stalledMs, fewestWaiting] = [0, 0, Number.POSITIVE_INFINITY];
    let last = { atMs: clock.nowMs(), isPassing: false, silentMs: 0 };
    for (;;) {
      const pauseMs = await this.#read();
      const evaluation = evaluate(this.#instances, this.#rollout.id, this.#chosen);
      if ("failure" in evaluation) throw new Ended("failed", evaluation.failure);
      const { waiting } = evaluation;
      const silentMs = Math.max(0, ...this.#changed().map((instance) => instance.silentMs));
      const now = { atMs: clock.nowMs(), isPassing: waiting.length === 0, silentMs };
      const elapsedMs = now.atMs - last.atMs;
      passedMs = passedAfter(passedMs, last, now);
      if (now.isPassing && isDone(passedMs, silentMs)) return;
      stalledMs = now.isPassing || waiting.length < fewestWaiting ? 0 : stalledMs + elapsedMs;
      if (stalledMs > stageTimeoutMs) {
        const reason = `it did not become healthy with the change within ${durationText(stageTimeoutMs)}`;
        throw new Ended("failed", { instance: waiting[0], reason });
      }
      [last, fewestWaiting] = [now, Math.min(fewestWaiting, waiting.length)];
      await sleep(clock, pauseMs, this.#scope.signal);
    }
  }

  #changed(): RolloutInstance[] {
    return this.#instances.filter(({ report }) => report?.trial === this.#rollout.id);
  }

  async #commit(flags: string | undefined): Promise<void> {
    const { key, message } = this.#request;
    const put: Operation = { op: "put", key, value: this.#value, message, ...(flags && { flags }) };
    this.#isCommitting = true;
    await this.#write({ status: "done" }, [put, { op: "delete", key: trialKey(key) }]);
  }

  async #undo(error: unknown): Promise<void> {
    const ending = this.#endingOf(error);
    const ended = await endRollout(this.#core, this.#rollout, ending, {}).catch((failed: unknown) => {
      // The trial also ends with the lease.
      this.#core.tasks.report(failed);
    });
    // Even after a failed comparison: it can be that of a repetition, if the cluster has forgotten the id of the request.
    if (ended === undefined && this.#isCommitting) {
      const message = `the last step of the rollout for ${this.#rollout.service} has an unknown outcome`;
      throw new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", {}, { message, cause: error });
    }
    this.#rollout = ended ?? { ...this.#rollout, ...ending };
    // The outcome is final, whatever happens while the instances return.
    await this.#settle().catch(() => undefined);
  }

  #endingOf(error: unknown): Ending {
    if (error instanceof Ended) return error.ending;
    if (this.#lock.signal.aborted) return INTERRUPTED;
    if (this.#scope.signal.aborted) return { status: "aborted", failure: { reason: "aborted by its caller" } };
    return { status: "failed", failure: { reason: textOf(error) } };
  }

  /** Waits until no instance has a trial, at most for the time limit of a stage. */
  async #settle(): Promise<void> {
    const { clock } = this.#core.platform;
    const deadlineMs = clock.nowMs() + this.#request.stageTimeoutMs;
    do {
      const pauseMs = await this.#readInstances();
      if (!this.#instances.some(({ isChanging, state }) => isChanging && state !== "maintenance")) return;
      await sleep(clock, pauseMs, this.#scope.signal);
    } while (clock.nowMs() < deadlineMs);
  }

  /** Verifies that the rollout can go on, and reads the instances. Returns the pause until the next read. */
  async #read(): Promise<number> {
    await this.#transact([]);
    return await this.#readInstances();
  }

  async #readInstances(): Promise<number> {
    const { platform, tasks } = this.#core;
    const { signal } = this.#scope;
    let startMs = 0;
    const read = () => {
      startMs = platform.clock.nowMs();
      return readInstances(this.#core, this.#request, signal).catch((error: unknown) => {
        if (!isDisterError(error, "DISTER_ERR_SERVICE_NOT_FOUND")) throw error;
        return [];
      });
    };
    this.#instances = await tasks.retry(read, signal);
    this.#showProgress();
    // A large service takes long to read, and must not keep a node busy.
    return Math.min(Math.max(POLL_MS, platform.clock.nowMs() - startMs), SOAK_STEP_MS / 2);
  }

  #putTrial(): Operation {
    const { key, message } = this.#request;
    const trial: Trial = { id: this.#lock.token, value: this.#value, startIds: [...this.#chosen.keys()] };
    return { op: "put", key: trialKey(key), value: JSON.stringify(trial), message, lease: this.#lock.id };
  }

  async #write(change: Partial<Rollout>, operations: readonly Operation[] = []): Promise<void> {
    const next = { ...this.#rollout, ...change, updatedAt: this.#now() };
    const all = [...operations, { op: "put", key: rolloutKey(next.service), value: JSON.stringify(next) } as const];
    const index = await this.#transact(all);
    for (const operation of all) if ("key" in operation) this.#expected.set(operation.key, index);
    this.#rollout = next;
  }

  /**
   * Runs operations if no other client has written the keys of the rollout, and returns the log index.
   * @throws Ended otherwise.
   */
  async #transact(then: readonly Operation[]): Promise<number> {
    const { caller, platform, tasks } = this.#core;
    const { key } = this.#request;
    const { signal } = this.#scope;
    const expected = [...this.#expected];
    const compare: Condition[] = [
      { lock: this.#lock.name, token: this.#lock.token },
      ...expected.map(([name, modifyIndex]) => ({ key: name, modifyIndex })),
    ];
    const options = { signal, ...(then.length > 0 && { requestId: platform.uniqueId() }) };
    const attempt = () => runTransaction({ caller, namespace: "" }, { compare, then }, options);
    const { succeeded, logid } = await tasks.retry(attempt, signal);
    if (succeeded) return logIdIndex(logid);
    // These reads only find the reason. They are not part of the transaction, which cannot return large values.
    const read = ([name]: [string, number]) => tasks.retry(() => new Kv(caller, "").record(name, { signal }), signal);
    const results = await Promise.all(expected.map(read));
    const at = expected.findIndex(([, modifyIndex], one) => (results[one]?.modifyIndex ?? 0) !== modifyIndex);
    const name = expected[at]?.[0];
    const by = results[at]?.author === undefined ? "" : ` by ${results[at].author}`;
    if (name === key) throw new Ended("conflict", { reason: `${key} was changed${by} in the meantime` });
    const holder = await caller.call("lock.get", { query: { name: this.#lock.name } }, { signal });
    if (holder.holder?.token !== this.#lock.token) throw new Ended(INTERRUPTED.status, INTERRUPTED.failure!);
    throw new Ended("aborted", { reason: `${name} was changed${by}` });
  }

  #showProgress(): void {
    try {
      this.#request.onProgress?.({ rollout: this.#rollout, instances: this.#instances, soakedMs: this.#soakedMs });
    } catch (error) {
      this.#core.tasks.report(error);
    }
  }

  #now(): string {
    return new Date(this.#core.platform.clock.wallMs()).toISOString();
  }
}
