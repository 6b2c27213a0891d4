// `dister rollback --local`: returns the instances of this machine to a saved version, without the cluster.

import { randomUUID } from "node:crypto";
import { WEB } from "@dister/model/deploys";
import { commandLine, durationText } from "@dister/model/text";
import { DisterError } from "@dister/types";
import { conflict } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { RollbackPlan, RollbackResult } from "../changes/rollback.ts";
import { type Destination, furtherBack, restoredVersion } from "../changes/rollback-target.ts";
import {
  beginsGeneration,
  changesBetween,
  isOtherGeneration,
  NO_VERSION,
  rollbackTo,
  type Version,
  versionText,
} from "../records/version.ts";
import type { Following } from "../rollout/convergence.ts";
import { notFound, type OperationOptions, refused } from "../rollout/operation.ts";
import { timeLimitsOf } from "../rollout/plan.ts";
import { afterOrder, type LocalState, NO_LOCAL_STATE, type Order } from "./local-state.ts";
import { findStateFiles, readOrder, readState, writeOrder } from "./state-files.ts";
import { DONE } from "./state-keeper.ts";

export interface LocalRollbackOptions
  extends Destination,
    Pick<OperationOptions, "author" | "message" | "dryRun" | "signal" | "onWait"> {
  /** The directories with the state files of `dister run`. */
  readonly directories: readonly string[];
  /** Called before anything is changed. */
  readonly onPlan?: ((plan: RollbackPlan) => void) | undefined;
  /** Called once the order is on disk. From then on, it holds across restarts of `dister run` and of the machine. */
  readonly onStored?: ((plan: RollbackPlan) => void) | undefined;
}

/** Milliseconds that a `dister run` gets to take its order if it is not known to be alive. It may just be starting. */
const TAKE_MS = 5_000;
const POLL_MS = 100;

/**
 * Decides where a machine goes back to, by the same rules as a rollback in the cluster.
 * @param stamp - the id of the order, and who gives it.
 * @throws DisterError `DISTER_ERR_NO_ROLLBACK_TARGET` if the machine has saved no such version; `DISTER_ERR_CONFLICT` during a migration.
 */
export function planLocalRollback(
  service: string,
  { head, worked, attempt, isMigrating }: LocalState,
  destination: Destination,
  { id, ...stamp }: Pick<Version, "author" | "at" | "message"> & { readonly id: string },
): { plan: RollbackPlan; order: Order } {
  if (head === undefined)
    throw refused(`this machine has saved no version of ${service}`, "DISTER_ERR_NO_ROLLBACK_TARGET");
  const saved = [...worked.map(({ version }) => version), ...(head.previous ? [head.previous] : []), head.current];
  const versions = saved.filter((version) => version.number > NO_VERSION.number).sort((a, b) => a.number - b.number);
  // Nobody wants to stay at new code that `recreate` has stored, and that has never worked.
  const isUnwanted = beginsGeneration(head.current) && isOtherGeneration(worked[0]?.version, head.current);
  const way = { service, head, versions, hasLaterAttempt: attempt !== undefined && !isUnwanted, isLocal: true };
  const restored = restoredVersion(way, destination, id);
  const before = head.current;
  if (restored === undefined)
    return { plan: { service, before, further: furtherBack(way) }, order: { id, version: before } };
  if (isMigrating) {
    const reason = `the release command of ${versionText(before)} may still be migrating the data. When the cluster answers, run "${commandLine("rollback", service)}", which waits for that command`;
    throw conflict("releaseCommandDone", reason);
  }
  const version = rollbackTo(restored, { ...stamp, number: restored.number });
  return { plan: { service, before, version, changes: changesBetween(before, version) }, order: { id, version } };
}

/**
 * Returns all process types of an application on this machine to a saved version, and waits until they run it. The machine then
 * has drifted from the cluster, until `reconcile` decides. Call it as the user of the service, and never as root in its place.
 * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND` if the directories have no state of the application; `DISTER_ERR_NO_ROLLBACK_TARGET` if
 * there is no such version; `DISTER_ERR_CONFLICT` during a migration; `DISTER_ERR_DISK`.
 */
export async function rollbackLocally(service: string, options: LocalRollbackOptions): Promise<RollbackResult> {
  const { directories, author = "a program", message } = options;
  const files = findStateFiles(directories, service).map((file) => ({
    ...file,
    name: [file.type, file.name].filter(Boolean).join("+"),
  }));
  if (files.length === 0) {
    const text = `no dister run has saved a state of ${service} in ${directories.join(" or ")}. Run this on a machine of the service, with sudo if it is installed`;
    throw notFound(service, text);
  }
  const localStates = await Promise.all(
    files.map(async ({ path, type }) => ({ type, localState: await pendingLocalState(path) })),
  );
  // A type that has been stopped for a while knows less than the others.
  const rank = ({ localState: { head }, type }: (typeof localStates)[number]): number =>
    2 * Date.parse(head?.current.at ?? NO_VERSION.at) + Number(type === WEB);
  const { localState } = localStates.reduce((best, one) => (rank(one) > rank(best) ? one : best));
  const stamp = { id: randomUUID(), author, message, at: new Date().toISOString() };
  const { plan, order } = planLocalRollback(service, localState, options, stamp);
  options.onPlan?.(plan);
  if (options.dryRun) return { plan };
  for (const { path } of files) {
    await writeOrder(path, order).catch((error: Error) => {
      const text = `cannot save the rollback beside ${path}: ${error.message}. Mend that, and repeat the command`;
      throw new DisterError("DISTER_ERR_DISK", {}, { message: text, cause: error });
    });
  }
  options.onStored?.(plan);
  const results = await Promise.all(
    files.map(async ({ name, path }) => ({ name, reason: await awaitOutcome(path, order, options) })),
  );
  const following: Following = {
    followed: results.filter(({ reason }) => reason === DONE).map(({ name }) => name),
    waiting: [],
    behind: results.filter(({ reason }) => reason !== DONE),
  };
  return { plan, following };
}

/** Returns the local state of a state file, with the order that its `dister run` has not taken yet. */
async function pendingLocalState(path: string): Promise<LocalState> {
  const order = await readOrder(path);
  const { localState = NO_LOCAL_STATE } = readState(path, () => {});
  return order === undefined ? localState : afterOrder(localState, order);
}

async function awaitOutcome(
  path: string,
  { version }: Order,
  { signal, onWait }: LocalRollbackOptions,
): Promise<string> {
  const { stageTimeoutMs, fetchTimeoutMs } = timeLimitsOf(version.settings);
  const limitMs = stageTimeoutMs + fetchTimeoutMs;
  for (const startMs = systemClock.nowMs(); !signal?.aborted; await sleep(systemClock, POLL_MS, signal)) {
    const waitedMs = systemClock.nowMs() - startMs;
    const isTaken = (await readOrder(path)) === undefined;
    const { outcome, pid } = readState(path, () => {});
    const own = isTaken && outcome?.runId === version.runId ? outcome : undefined;
    if (own?.result !== undefined) return own.result;
    if (own?.check !== undefined) onWait?.(own.check);
    if (!isTaken && waitedMs > TAKE_MS && !isAlive(pid))
      return "is not running, or cannot write its state. It follows when it starts";
    if (waitedMs > limitMs) return `has not finished within ${durationText(limitMs)}`;
  }
  return "was still on its way when the command ended";
}

/** Whether a process exists that this user can signal. */
function isAlive(pid: number | undefined): boolean {
  try {
    return pid !== undefined && process.kill(pid, 0);
  } catch {
    return false;
  }
}
