// The instance that holds a lock judges the version that is baking for all instances. See packages/deploy/docs/judging.md.

import type { KvRecord, Operation } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import { retry } from "@dister/model/scheduling";
import { isDisterError, logIdIndex } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import type { TypedCounts } from "../judge/sums.ts";
import type { DeployState } from "../records/application.ts";
import { BAKE, type Bake, bakeTargetOf, type Verdict } from "../records/bake.ts";
import { listKey } from "../records/history.ts";
import { judgedCounts, parseReport } from "../records/report.ts";
import type { RolloutFailure } from "../records/rollout.ts";
import { type Head, parseVersion, type Version } from "../records/version.ts";
import { bakeStep } from "../rollout/bake.ts";
import { STEP_MS_MAX } from "../rollout/step.ts";
import type { ClusterParts } from "./reconciler.ts";

/** Something that a person must learn of. */
export interface Notice extends RolloutFailure {
  readonly event: "rolledBack" | "alert";
  /** The command runs with the directory and the variables of this head's current version. */
  readonly head: Head;
  readonly command: string | undefined;
  /** The version that has failed, and the version that a rollback restores. */
  readonly version: Pick<Version, "number" | "release">;
  readonly restored: Version | undefined;
}

export interface JudgeOptions {
  readonly service: string;
  /** The id of the instance, which others see as the holder of the lock. */
  readonly id: string;
  readonly ttlMs: number;
  /** Aborts when the instance begins to shut down. */
  readonly signal: AbortSignal;
  /** Called once the cluster has stored what the notice says. */
  readonly onNotice: (notice: Notice) => void;
}

/** One write of the judge. */
interface Write {
  readonly head: Head;
  readonly bake: Bake;
  readonly verdict: Verdict | undefined;
  /** The alerts that it adds. */
  readonly alerts: readonly RolloutFailure[];
}

/** No process type can have this name. */
const LOCK = "@judge";
const STEP_MS = 1_000;
/** The progress is written at least this often, so that the next holder of the lock loses little of it. */
const WRITE_MS = 60_000;

/**
 * Is *idle* while no version is baking, or a later one is being tried. Otherwise it *waits* for the lock, and then *judges*.
 * The lock only saves work. Each write requires the bake to be as the judge has read it, so a second judge could do no harm.
 */
export class BakeJudge {
  readonly #parts: ClusterParts;
  readonly #options: JudgeOptions;
  #now: DeployState | undefined;
  /** Present unless it is idle. */
  #session: { readonly runId: string; readonly end: AbortController } | undefined;
  /** When this machine has first seen the latest bake. The version's own time comes from another clock, which may be wrong. */
  #firstSeen: { readonly runId: string; readonly wallMs: number } | undefined;
  /** A write whose outcome is unknown. Its notices wait until the cluster shows that it was applied. */
  #unconfirmed: Write | undefined;

  constructor(parts: ClusterParts, options: JudgeOptions) {
    this.#parts = parts;
    this.#options = options;
    options.signal.addEventListener("abort", () => this.#session?.end.abort());
  }

  /** @param now - undefined while this machine does not follow the cluster. */
  see(now: DeployState | undefined): void {
    this.#now = now;
    if (now !== undefined && this.#unconfirmed !== undefined) this.#confirm(this.#unconfirmed, now);
    if (now?.bake !== undefined && now.bake.runId !== this.#firstSeen?.runId)
      this.#firstSeen = { runId: now.bake.runId, wallMs: this.#parts.clock.wallMs() };
    const runId = now?.trialIndex === 0 && !this.#options.signal.aborted ? now.bake?.runId : undefined;
    if (runId === this.#session?.runId) return;
    this.#session?.end.abort();
    this.#session = runId === undefined ? undefined : { runId, end: new AbortController() };
    if (this.#session !== undefined) void this.#persist(this.#session.end.signal);
  }

  #confirm(write: Write, now: DeployState): void {
    if (isStored(write, now)) {
      this.#unconfirmed = undefined;
      this.#announce(write);
    } else if (now.bake?.runId !== write.bake.runId) {
      this.#unconfirmed = undefined;
      const { signal } = this.#options;
      void retry(() => this.#confirmByHistory(write), { ...this.#parts, signal }).catch(() => undefined);
    }
  }

  /** A later change can remove a verdict before this machine has seen it. That change puts an automatic rollback into the history. */
  async #confirmByHistory(write: Write): Promise<void> {
    const { service, signal } = this.#options;
    const key = listKey(deployKeys(service).versions, write.head.current.number + 1);
    const next = parseVersion((await this.#parts.client.kv.record(key, { signal }))?.value);
    if (next?.isAutoRollback && next.at === write.verdict?.at) this.#announce(write);
  }

  #announce(write: Write): void {
    for (const notice of noticesOf(write)) this.#options.onNotice(notice);
  }

  /** Only the wall clock counts the time in which a machine was suspended. */
  get #knownMs(): number {
    return Math.max(0, this.#parts.clock.wallMs() - this.#firstSeen!.wallMs);
  }

  async #persist(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    for (let last = ""; !signal.aborted;) {
      const problem = await this.#judgeUnderLock(signal).catch((error: Error) => error.message);
      if (problem !== undefined && problem !== last && !signal.aborted) log(`cannot judge the bake: ${problem}`);
      last = problem ?? last;
      await sleep(clock, problem === undefined ? STEP_MS : this.#options.ttlMs, signal);
    }
  }

  async #judgeUnderLock(signal: AbortSignal): Promise<undefined> {
    const { client } = this.#parts;
    const { service, id, ttlMs } = this.#options;
    // After the longest bake, any instance ends it. So a stolen token cannot keep it open by holding the lock.
    const waitMs = Math.max(0, BAKE.maxMs - this.#knownMs);
    const lock = await client
      .lock(deployKeys(service).turns + LOCK, { value: id, ttlMs, waitMs, signal })
      .catch((error: unknown) => {
        if (waitMs > 0 || !isDisterError(error, "DISTER_ERR_LOCK_HELD")) throw error;
      });
    const end = new AbortController();
    try {
      await this.#judge(AbortSignal.any([signal, end.signal, ...(lock ? [lock.signal] : [])]));
    } finally {
      end.abort();
      await lock?.release({ timeoutMs: ttlMs }).catch(() => undefined);
    }
  }

  async #judge(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const reports = this.#watchReports(signal);
    let own: { bake: Bake; index: number; writtenMs: number } | undefined;
    for (let lastMs = clock.nowMs(); !signal.aborted; await sleep(clock, STEP_MS, signal)) {
      const now = this.#now!;
      const head = now.head!;
      if (own === undefined || now.bakeIndex > own.index)
        own = { bake: now.bake!, index: now.bakeIndex, writtenMs: now.bake!.elapsedMs };
      const elapsedMs = Math.round(Math.min(clock.nowMs() - lastMs, 2 * STEP_MS_MAX));
      lastMs = clock.nowMs();
      const look = { counts: reports(own.bake.runId), elapsedMs, knownMs: this.#knownMs, wallMs: clock.wallMs() };
      const { bake, verdict, isNews } = bakeStep(head, own.bake, look);
      if (verdict !== undefined || isNews || bake.elapsedMs - own.writtenMs >= WRITE_MS) {
        const alerts = bake.alerts.slice(own.bake.alerts.length);
        const index = await this.#write({ head, bake, verdict, alerts }, own.index);
        if (index === undefined || verdict !== undefined) return;
        own = { bake, index, writtenMs: bake.elapsedMs };
      } else own.bake = bake;
    }
  }

  /** Returns a function that returns the latest counts of all instances for a version. */
  #watchReports(signal: AbortSignal): (runId: string) => TypedCounts[] {
    const { client } = this.#parts;
    const prefix = deployKeys(this.#options.service).reports;
    let parsed = new Map<string, { readonly index: number; readonly report: ReturnType<typeof parseReport> }>();
    const watch = async (): Promise<void> => {
      for await (const { entries } of client.watchState({ prefix }, { signal })) {
        const records = [...entries.values()] as KvRecord[];
        const known = parsed;
        parsed = new Map(
          records.map(({ key, value, modifyIndex: index }) => {
            const last = known.get(key);
            return [key, last?.index === index ? last : { index, report: parseReport(value) }];
          }),
        );
      }
    };
    void retry(watch, { ...this.#parts, signal }).catch(() => undefined);
    return (runId) => judgedCounts([...parsed.values()], runId);
  }

  /** Returns the new index of the bake, or undefined if somebody else has changed it, or a rollout has begun. */
  async #write(write: Write, modifyIndex: number): Promise<number | undefined> {
    const { bake, verdict } = write;
    const keys = deployKeys(this.#options.service);
    const put = (key: string, value: object): Operation => ({ op: "put", key, value: JSON.stringify(value) });
    const then: Operation[] =
      verdict === undefined ? [put(keys.bake, bake)] : [{ op: "delete", key: keys.bake }, put(keys.verdict, verdict)];
    const hasNotices = noticesOf(write).length > 0;
    const compare = [
      { key: keys.bake, modifyIndex },
      { key: keys.trial, modifyIndex: 0 },
    ];
    try {
      const { succeeded, logId } = await this.#parts.client.txn({ compare, then });
      if (succeeded && hasNotices) this.#unconfirmed = undefined;
      if (succeeded) this.#announce(write);
      return succeeded ? logIdIndex(logId) : undefined;
    } catch (error) {
      if (hasNotices) this.#unconfirmed = write;
      this.see(this.#now);
      throw error;
    }
  }
}

function noticesOf({ head, verdict, alerts }: Write): Notice[] {
  const subject = { head, command: head.bake?.notify, version: head.current, restored: bakeTargetOf(head) };
  const notices: Notice[] = alerts.map((alert) => ({ ...alert, event: "alert", ...subject }));
  if (verdict?.failure !== undefined) notices.push({ ...verdict.failure, event: "rolledBack", ...subject });
  return notices;
}

function isStored({ bake, verdict }: Write, now: DeployState): boolean {
  if (verdict !== undefined) return now.verdict?.at === verdict.at || now.head?.current.at === verdict.at;
  return now.bake?.runId === bake.runId && now.bake.alerts.length >= bake.alerts.length;
}
