// A rollback: finds the version of an environment to return to, and rolls it out at once.

import {
  type EnvironmentChanges,
  environmentKey,
  type Rollout,
  restartKey,
  rollbackMessage,
  rolloutKey,
  servicesFollowing,
  sleep,
} from "@dister/model";
import { DisterError } from "@dister/types";
import type { Core } from "../connection/core.ts";
import type { KvRecord } from "../connection/values.ts";
import { lock } from "../coordination/lock.ts";
import { Kv } from "../kv/kv.ts";
import { servicesClient } from "../services/services.ts";
import { Participants } from "./participants.ts";
import { changesBetween, type HistoryOptions, recordsOf, releaseOf } from "./rollout-history.ts";
import type { RolloutOptions } from "./rollout-options.ts";
import { endRollout, readRollout } from "./rollout-record.ts";
import { undoState } from "./rollout-stages.ts";

/** Options of `rollouts.planRollback`. */
export interface RollbackPlanOptions extends HistoryOptions {
  /**
   * The version to return to; default: the previous version. A string such as `v7` or `7` is refused if it could also name a
   * release.
   */
  readonly version?: number | string | undefined;
}

/** What a rollback would do. */
export interface RollbackPlan {
  readonly service: string;
  readonly key: string;
  /** The `modifyIndex` of the key when the plan was made; 0 for a deleted key. */
  readonly modifyIndex: number;
  /** The rollout that is aborted first. */
  readonly running?: Rollout | undefined;
  /** The version to return to. Absent if the rollback only needs to abort the rollout that is in progress (`running`). */
  readonly target?: { readonly version: number; readonly value: string; readonly release?: string | undefined };
  /** The variables that change on the way from the stored value to `target`. */
  readonly changes?: EnvironmentChanges;
}

interface Runner {
  run(change: { service: string; key: string; value: string }, options: RolloutOptions): Promise<Rollout>;
}

const POLL_MS = 200;
const ROLLBACK_MESSAGE = /^rollback to (v\d+|index \d+)(?::|$)/;

export async function planRollback(core: Core, service: string, options: RollbackPlanOptions): Promise<RollbackPlan> {
  const { key = environmentKey(service), version: wanted, ...call } = options;
  const kv = new Kv(core.caller, "");
  const latest = await readRollout(core, service, call);
  const running = latest?.status === "running" ? latest : undefined;
  const history = await kv.history(key, call);
  const [{ current }, records] = [history, recordsOf(history)];
  const plan = { service, key, modifyIndex: current?.modifyIndex ?? 0, running };
  if (wanted === undefined) {
    // Refuse if a rollback is already running, because aborting it would bring the bad version back.
    if (running && ROLLBACK_MESSAGE.test(running.message ?? "")) {
      throw refused(
        `${running.startedBy} is already rolling ${service} back; "dister rollout status ${service}" shows the progress`,
      );
    }
    if (running !== undefined && (running.key ?? key) === key) return plan;
    const restart = await kv.record(restartKey(service), call);
    const changedIndex = current?.modifyIndex ?? history.versions[0]?.untilIndex ?? 0;
    if (restart !== undefined && restart.modifyIndex > changedIndex) {
      const advice = "To return to the earlier code, move its link back and restart the service again";
      throw refused(`the latest change of ${service} was a restart. ${advice}; to revert variables, name a version`);
    }
  }
  const previous = current === null ? records[0] : previousOf(records);
  const found = wanted === undefined ? previous : namedVersion(records, wanted);
  if (typeof found?.value !== "string") {
    const what = wanted === undefined ? "earlier version" : `version ${wanted}`;
    const oldest = records.at(-1)?.version ?? 1;
    const cause =
      oldest > 1 ? `: the versions before v${oldest} were erased by a purge, or displaced by newer versions` : "";
    throw refused(
      `${key} has no ${what} to return to${cause}; "dister history ${service}" lists the versions that are kept`,
    );
  }
  const { version, value } = found;
  return {
    ...plan,
    target: { version, value, release: releaseOf(value) },
    changes: changesBetween(current?.value, value),
  };
}

export async function rollBack(
  { core, rollouts }: { readonly core: Core; readonly rollouts: Runner },
  { service, key, modifyIndex, running, target }: RollbackPlan,
  options: RolloutOptions & { readonly signal: AbortSignal },
): Promise<Rollout | undefined> {
  const { signal, canary = false, soakMs = 0, stages = ["100%"], stageTimeoutMs = 120_000 } = options;
  if (running !== undefined) {
    const failure = { reason: `rolled back by ${core.settings.name}` };
    const ended = await endRollout(core, running, { status: "aborted", failure }, { signal });
    if (ended === undefined || ended.status === "done") {
      const reason = `the rollout of ${service} ended in the meantime; repeat the rollback`;
      throw new DisterError("DISTER_ERR_CONFLICT", { reason });
    }
    if (target === undefined) return await awaitReturn(core, ended, { signal, stageTimeoutMs });
    // Wait until the lock is free. If the aborted rollout's process is paused, it keeps the lock until its lease ends.
    await core.leases.release(await lock(core, rolloutKey(service), { signal, waitMs: stageTimeoutMs }));
  }
  const { version, value } = target!;
  const message = rollbackMessage(`v${version}`, options.message);
  const all = await servicesClient(core.caller).listReadable({ signal, consistency: "linearizable" });
  const isRunning = all.find(({ name }) => name === service)?.instances.some(({ state }) => state !== "absent");
  const follower = isRunning ? service : servicesFollowing(key, all)[0];
  if (follower !== undefined) {
    const quick = { ...options, canary, soakMs, stages, message, ifModifyIndex: modifyIndex };
    return await rollouts.run({ service: follower, key, value }, quick);
  }
  const condition = modifyIndex === 0 ? { ifAbsent: true } : { ifModifyIndex: modifyIndex };
  await new Kv(core.caller, "").set(key, value, { ...condition, message, signal });
}

/**
 * Returns the newest record whose value differs from the current value. If the current value came from a rollback, the search
 * continues from the version that was restored, so repeated rollbacks go further back.
 */
function previousOf(records: readonly KvRecord[]): KvRecord | undefined {
  let restored: RegExpExecArray | null = null;
  for (const record of records) {
    const isSame = record.value === records[0]!.value;
    // `dister kv rollback` names an index instead of a version.
    const names = [`v${record.version}`, `index ${record.modifyIndex}`];
    if (restored !== null && !(isSame && names.includes(restored[1]!))) continue;
    if (!isSame) return record;
    restored = ROLLBACK_MESSAGE.exec(record.message ?? "");
  }
}

/**
 * Finds the version that the user has named. It searches only since the key was last created, because version numbers restart
 * then.
 */
function namedVersion(records: readonly KvRecord[], wanted: number | string): KvRecord | undefined {
  const numbered = records.filter(({ createIndex }) => createIndex === records[0]!.createIndex);
  const found = numbered.find(({ version }) => [`${version}`, `v${version}`].includes(String(wanted)));
  if (typeof wanted === "number" || releaseOf(found?.value) === wanted) return found;
  const released = numbered.find(({ value }) => releaseOf(value) === wanted);
  const formOf = (name = ""): string => name.replace(/\d+$/, "0");
  const isLikeRelease = found !== undefined && formOf(releaseOf(records[0]!.value)) === formOf(wanted);
  if (released === undefined && !isLikeRelease) return found;
  const spelled = ({ version }: KvRecord): string => (/^\d+$/.test(wanted) ? `v${version}` : `${version}`);
  const choices = [
    found && `"${spelled(found)}" for the version with that number (release ${releaseOf(found.value) ?? "none"})`,
    released && `"${spelled(released)}" for the last version with that release`,
  ];
  const advice = `Write ${choices.filter(Boolean).join(", or ")}. To change only the code, deploy the release`;
  throw refused(`${wanted} looks like a release, but a rollback takes a version of the environment. ${advice}`);
}

/** Waits until no instance runs the trial of an aborted rollout, and returns that rollout. */
async function awaitReturn(
  { caller, platform: { clock } }: Core,
  rollout: Rollout,
  { signal, stageTimeoutMs }: { readonly signal: AbortSignal; readonly stageTimeoutMs: number },
): Promise<Rollout> {
  const { service, key = restartKey(service), status } = rollout;
  const participants = await Participants.find(caller, { service, key }, { signal });
  for (const deadlineMs = clock.nowMs() + stageTimeoutMs; ; await sleep(clock, POLL_MS, signal)) {
    const { returning, isOver } = undoState(await participants.read({ signal }), rollout);
    if (!isOver && clock.nowMs() < deadlineMs) continue;
    if (returning.length === 0) return rollout;
    throw new DisterError("DISTER_ERR_ROLLOUT", {
      service,
      status,
      reason: `the change may still run at ${returning.join(", ")}`,
    });
  }
}

function refused(message: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", {}, { message });
}
