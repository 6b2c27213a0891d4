// A rollback is a decision, and not a trial: it stores the earlier version first, and then only reports who has followed.

import type { Operation } from "@dister/client";
import { checkInteger } from "@dister/types/internal/arguments";
import { type DeployClient, hasCurrentFailed } from "../records/application.ts";
import { readWithLists } from "../records/history.ts";
import { assertAgreement } from "../records/problems.ts";
import type { Rollout } from "../records/rollout.ts";
import {
  beginsGeneration,
  type Changes,
  changesBetween,
  NO_VERSION,
  rollbackTo,
  type Version,
  versionText,
} from "../records/version.ts";
import { continuedBake } from "../rollout/continued-bake.ts";
import { awaitConvergence, type Following, type FollowOptions, type Goal } from "../rollout/convergence.ts";
import { Context, notFound, type OperationOptions, refused } from "../rollout/operation.ts";
import { isCurrentRejected, timeLimitsOf } from "../rollout/plan.ts";
import { closeRollout, headWith, nextVersionNumber, type Stored, storeHead, unchanged } from "../rollout/writes.ts";
import { type Destination, furtherBack, restoredVersion } from "./rollback-target.ts";

/** Where a rollback goes, and how its caller follows it. */
export interface RollbackOptions extends OperationOptions, Destination, FollowOptions {
  /** Called before anything is changed. If it throws, nothing is. */
  readonly onPlan?: ((plan: RollbackPlan) => void) | undefined;
  /** Called once the rollback is accepted. From then on, the machines follow whatever happens to this program. */
  readonly onStored?: ((plan: RollbackPlan) => void) | undefined;
  /** Set it to false to return as soon as the rollback is stored. */
  readonly wait?: boolean | undefined;
}

/** What a rollback does. */
export interface RollbackPlan {
  readonly service: string;
  /** The version that is current before the rollback. */
  readonly before: Version;
  /** The running rollout that is aborted. */
  readonly aborts?: Rollout | undefined;
  /** The new version, which restores an earlier one. Absent if the current version stays. */
  readonly version?: Version | undefined;
  readonly changes?: Changes | undefined;
  /** If the current version stays: the version before it, and the command that restores it. */
  readonly further?: { readonly version: Version; readonly command: string } | undefined;
}

/** What a rollback has done. `outcomeOf` says whether it has changed anything. */
export interface RollbackResult {
  readonly plan: RollbackPlan;
  /** Which instances run the version. Check `behind`, which is no error. Absent after a dry run, and without `wait`. */
  readonly following?: Following | undefined;
}

/**
 * Returns an application to an earlier version. Without a destination, it undoes the last change that changed something; during a
 * rollout, it undoes only that rollout. It is safe to repeat: if the last change is already rolled back, it changes nothing.
 * @throws DisterError `DISTER_ERR_NO_ROLLBACK_TARGET`; `DISTER_ERR_SERVICE_NOT_FOUND`; `DISTER_ERR_DRIFTED` while
 * a machine has drifted; `DISTER_ERR_UNKNOWN_OUTCOME`, after which the call can be repeated; and the errors of the
 * client.
 */
export async function rollback(
  client: DeployClient,
  service: string,
  options: RollbackOptions = {},
): Promise<RollbackResult> {
  const context = new Context(client, service, options);
  if (options.to !== undefined) checkInteger("to", options.to, 1);
  // The first read does not wait through an outage, so that the caller soon learns that a local rollback is needed.
  let stored = await readWithLists(client, service, { signal: options.signal });
  for (;;) {
    const plan = planRollback(context, stored, options);
    options.onPlan?.(plan);
    if (options.dryRun) return { plan };
    const operations = rollbackOperations(context, stored, plan);
    if (operations.length === 0 || (await context.write(unchanged(stored), operations)) !== undefined) {
      options.onStored?.(plan);
      if (options.wait === false) return { plan };
      const limits = timeLimitsOf((plan.version ?? plan.before).settings);
      return { plan, following: await awaitConvergence(context, goalOf(plan, stored), { ...options, ...limits }) };
    }
    stored = await context.persist((call) => readWithLists(client, service, call));
  }
}

function rollbackOperations(context: Context, stored: Stored, { version }: RollbackPlan): Operation[] {
  const { author, at } = context.stamp;
  const closing = closeRollout(stored, `rolled back by ${author}`, at, version && { isKept: undefined });
  if (version === undefined) return closing;
  const newId = context.newId();
  return [
    ...closing,
    ...storeHead(stored, headWith(stored, version, newId), continuedBake(stored, version, { newId })),
  ];
}

function goalOf({ version, before, aborts }: RollbackPlan, { instances }: Stored): Goal {
  const expected = instances.map(({ name }) => name);
  const hasNothingToRun = before === NO_VERSION && aborts !== undefined;
  return hasNothingToRun
    ? { runId: aborts.runId, returning: expected }
    : { runId: (version ?? before).runId, expected };
}

function planRollback(context: Context, stored: Stored, destination: Destination): RollbackPlan {
  const { service, head, versions, rollouts } = stored;
  const latest = rollouts.at(-1)?.rollout;
  const aborts = latest?.status === "running" ? latest : undefined;
  if (head === undefined && aborts !== undefined) return { service, before: NO_VERSION, aborts };
  // Aborting a rollout is right whoever wins drift.
  const isNamed = (destination.release ?? destination.to) !== undefined;
  if (aborts === undefined || isNamed) assertAgreement(stored);
  if (head === undefined) throw notFound(service);
  const before = head.current;
  // A restart that a rollback has aborted counts too. Otherwise, repeating that rollback would undo the change before it.
  const isAttempt = ({ rollout: { number, kind, status } }: Stored["rollouts"][number]): boolean =>
    number > before.number && (kind !== "restart" || status === "running" || status === "aborted");
  // Nobody wants to stay at broken code that `recreate` has stored, even if a repair has failed since.
  const isBroken = hasCurrentFailed(stored) || stored.isHeld || isCurrentRejected(stored.instances);
  const isUnwanted = isBroken && beginsGeneration(before);
  const way = { service, head, versions, hasLaterAttempt: !isUnwanted && rollouts.some(isAttempt) };
  const restored = restoredVersion(way, destination, context.newId());
  if (restored === undefined) return { service, before, aborts, further: furtherBack(way) };
  if (restored.isUnreleased) {
    const message = `${versionText(restored)} has never run, because its release command had not succeeded. Deploy that release again`;
    throw refused(message, "DISTER_ERR_NO_ROLLBACK_TARGET");
  }
  const version = rollbackTo(restored, { ...context.stamp, number: nextVersionNumber(stored) });
  return { service, before, aborts, version, changes: changesBetween(before, version) };
}

/**
 * Ends the running rollout of an application, from any program. The instances then return to the stored version, unless the
 * result has `isKept`.
 * @throws DisterError `DISTER_ERR_NOTHING_TO_DO` if no rollout is running, or another one than that with `options.runId`.
 */
export async function abortRollout(
  client: DeployClient,
  service: string,
  options: OperationOptions & { readonly runId?: string } = {},
): Promise<Rollout> {
  const context = new Context(client, service, options);
  for (;;) {
    const stored = await readWithLists(client, service, { signal: options.signal });
    const latest = stored.rollouts.at(-1);
    if (options.runId !== undefined && options.runId !== latest?.rollout.runId)
      throw refused("This rollout has ended.", "DISTER_ERR_NOTHING_TO_DO");
    if (!latest?.isOpen) throw refused(`no rollout of ${service} is running`, "DISTER_ERR_NOTHING_TO_DO");
    const { author, at } = context.stamp;
    const reason = `aborted by ${author}`;
    const isApplied = options.dryRun || (await context.write(unchanged(stored), closeRollout(stored, reason, at)));
    if (!isApplied) continue;
    const { rollout } = latest;
    return rollout.status === "running"
      ? { ...rollout, status: "aborted", failure: { reason }, traffic: undefined }
      : rollout;
  }
}
