// Ends drift between the machines and the cluster, as a person has decided.

import type { Operation } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import type { Application, DeployClient } from "../records/application.ts";
import { readWithLists } from "../records/history.ts";
import { driftedInstances, driftText, unconfirmed } from "../records/problems.ts";
import { type Changes, changesBetween, type Head, NO_VERSION, type Version, versionText } from "../records/version.ts";
import { awaitConvergence, type Following, type FollowOptions } from "../rollout/convergence.ts";
import { Context, type OperationOptions, refused } from "../rollout/operation.ts";
import { timeLimitsOf } from "../rollout/plan.ts";
import { closeRollout, nextPosition, nextVersionNumber, type Stored, storeHead, unchanged } from "../rollout/writes.ts";

/** How the machines of an application differ from the cluster. */
export interface Differences {
  /** One sentence; undefined if they agree. */
  readonly summary: string | undefined;
  /** The current version of the cluster, if it has one. */
  readonly cluster: Version | undefined;
  /** What each drifted instance runs, and what would change in the cluster if that were taken. */
  readonly machines: readonly { readonly name: string; readonly version: Version; readonly changes: Changes }[];
  /** After a restore: the names of the instances that have not reported since. */
  readonly silent: readonly string[];
}

/** Whose version all machines are to run: the cluster's, or that of the instance with this id or name. */
export type Decision = "cluster" | { readonly machine: string };

export interface ReconcileResult {
  readonly version: Version;
  /** Which instances run the version. Check `behind`, which is no error. Absent after a dry run. */
  readonly following?: Following | undefined;
}

/** Returns the versions that machines keep instead of the current one. Their texts come from those machines. */
export function differencesOf(application: Application): Differences {
  const cluster = application.head?.current;
  const machines = driftedInstances(application).map(({ name, report }) => {
    const { current: version } = report!.kept!.head;
    return { name, version, changes: changesBetween(cluster ?? NO_VERSION, version) };
  });
  const silent = unconfirmed(application).map(({ name }) => name);
  return { summary: driftText(application), cluster, machines, silent };
}

/**
 * Makes one version current for all machines, after a restore, a replaced cluster, or a local rollback. Look at
 * {@link differencesOf} first: a compromised machine can offer any version.
 * @throws DisterError `DISTER_ERR_NOTHING_TO_DO` if no machine has drifted; `DISTER_ERR_INVALID` if the named machine has not;
 * `DISTER_ERR_RELEASE_COMMAND_UNKNOWN` if that machine still waits for a release command; and the errors of the client.
 */
export async function reconcile(
  client: DeployClient,
  service: string,
  decision: Decision,
  options: OperationOptions & FollowOptions = {},
): Promise<ReconcileResult> {
  const context = new Context(client, service, options);
  for (;;) {
    const stored = await readWithLists(client, service, { signal: options.signal });
    if (driftText(stored) === undefined)
      throw refused(
        `no machine reports another version of ${service} than the cluster, so there is nothing to decide`,
        "DISTER_ERR_NOTHING_TO_DO",
      );
    const { head, more } =
      decision === "cluster" ? clustersHead(context, stored) : machinesHead(context, stored, decision.machine);
    const overruled = driftedInstances(stored).map(({ report }) => report!.kept!.head);
    const next: Head = { ...head, ...nextPosition(stored, context.newId(), overruled) };
    const { current: version } = next;
    if (options.dryRun) return { version };
    const { author, at } = context.stamp;
    const operations = [
      ...closeRollout(stored, `ended by the decision of ${author}`, at),
      ...storeHead(stored, next),
      ...more,
    ];
    if ((await context.write(unchanged(stored), operations)) === undefined) continue;
    const limits = timeLimitsOf(version.settings);
    return { version, following: await awaitConvergence(context, { runId: version.runId }, { ...options, ...limits }) };
  }
}

type Chosen = { readonly head: Omit<Head, "history" | "revision" | "supersedes">; readonly more: Operation[] };

function clustersHead(context: Context, stored: Stored): Chosen {
  const empty = {
    ...NO_VERSION,
    number: nextVersionNumber(stored),
    kind: "reconcile",
    runId: context.newId(),
  } as const;
  return { head: stored.head ?? { current: { ...empty, ...context.stamp } }, more: [] };
}

function machinesHead(context: Context, stored: Stored, machine: string): Chosen {
  const all = driftedInstances(stored);
  const chosen = all.find(({ name }) => name === machine) ?? all.find(({ id }) => id === machine);
  if (chosen === undefined) {
    const choices =
      all.length === 0 ? "No machine has offered one" : `Choose one of: ${all.map(({ name }) => name).join(", ")}`;
    throw refused(`${machine} reports no other version of ${stored.service} than the cluster's. ${choices}`);
  }
  const { head, counts } = chosen.report!.kept!;
  if (chosen.report!.isPaused && head.current.kind !== "rollback" && head.current.settings.releaseCommand) {
    const message = `${chosen.name} has not seen the release command of ${versionText(head.current)} succeed. Look at the database, take another version, and deploy that release again`;
    throw refused(message, "DISTER_ERR_RELEASE_COMMAND_UNKNOWN");
  }
  // The machine has seen numbers that a restored cluster has forgotten. They are not used again.
  const number = Math.max(nextVersionNumber(stored), head.current.number + 1);
  const kind = head.current.kind === "rollback" ? "rollback" : "reconcile";
  const { message = `taken from ${chosen.name}`, ...stamp } = context.stamp;
  const current: Version = { ...head.current, ...stamp, message, number, kind, isAutoRollback: undefined };
  const scale: Operation = { op: "put", key: deployKeys(stored.service).scale, value: JSON.stringify(counts) };
  return { head: { ...head, current }, more: [scale] };
}
