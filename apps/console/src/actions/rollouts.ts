// The abort of a rollout, the end of a bake, and the rollback of an application. Each is one write, so it needs no open tab.

import * as deploy from "@dister/deploy/internal/browser";
import { deployKeys } from "@dister/model/deploys";
import { commandLine } from "@dister/model/text";
import { caller, client, denied } from "../live/session.ts";
import { changesText } from "../model/applications.ts";
import type { ServiceRollout } from "../model/rollouts.ts";
import { type Action, MESSAGE_FIELD } from "./action.ts";

/** Returns the reason why the user's token cannot change an application, or undefined if it can. */
export function changeDenial(service: string): string | undefined {
  const { now, versions, rollouts } = deployKeys(service);
  const isDenied = [now, versions, rollouts].some((prefix) => denied("kv:write", prefix));
  return isDenied ? `Needs the right deploy for ${service}` : undefined;
}

export function abortRollout({ service, runId }: ServiceRollout): Action {
  return {
    verb: "Abort",
    title: `Abort the rollout of ${service}?`,
    effect:
      "All instances return to the current version. If the strategy recreate has already stored the new version, that version stays.",
    disabledReason: changeDenial(service),
    isDestructive: true,
    command: () => commandLine("rollout abort", service),
    async run() {
      // Another rollout may have begun while the confirmation was open.
      await deploy.abortRollout(client, service, { author: author(), runId });
      return `Aborted the rollout of ${service}`;
    },
  };
}

/** Ends the running bake, or dismisses the automatic rollback or the alerts of the last one. */
export function acceptVersion({ service, head, bake }: deploy.Application): Action {
  const name = deploy.versionText(head!.current);
  return {
    verb: bake ? "Accept" : "Dismiss",
    title: bake ? `Accept ${name} of ${service}?` : `Dismiss the result of the bake of ${service}?`,
    effect: bake
      ? "The bake ends, so nothing rolls back this version any more. The processes of the version before it stop at once."
      : `The problem is no longer shown, and ${service} stays at ${name}.`,
    disabledReason: changeDenial(service),
    command: () => commandLine(bake ? "rollout accept" : "rollout dismiss", service),
    async run() {
      // Another version, or a verdict, may have come while the confirmation was open.
      await deploy.accept(client, service, { author: author(), runId: head!.current.runId });
      return bake ? `Accepted ${name} of ${service}` : `Dismissed the result of the bake of ${service}`;
    },
  };
}

/**
 * Plans the rollback to a version in the history, and returns the action that carries out exactly that plan. A purged version
 * has no variables, so only its release is restored.
 */
export async function rollBackService(service: string, entry: deploy.HistoryEntry): Promise<Action> {
  const release = entry.isPurged ? (entry.commit ?? entry.release) : undefined;
  const destination = release === undefined ? { to: entry.number } : { release };
  const { plan } = await deploy.rollback(client, service, { ...destination, dryRun: true });
  if (plan.version === undefined) throw new Error(`The current version of ${service} is the same as this one.`);
  const target = deploy.versionText({ number: plan.version.restores!, release: plan.version.release });
  const names = changesText(plan.changes);
  const restoresVariables = Object.values(plan.changes!.variables).flat().length > 0;
  const advice = restoresVariables ? " Make sure that it restores no password that was revoked." : "";
  const sentences = [
    plan.aborts && "The running rollout is aborted first.",
    `${target} is stored as a new version${release === undefined ? "" : ", with today's variables"}.`,
    "Each instance then switches by itself, without a canary or a soak, and nothing undoes the rollback if it fails.",
  ];
  return {
    verb: "Roll back",
    title: `Roll ${service} back to ${target}?`,
    effect: sentences.filter(Boolean).join(" "),
    disabledReason: changeDenial(service),
    fields: [MESSAGE_FIELD],
    warning: () => names && `The rollback ${names}.${advice}`,
    command: ([message]) =>
      release === undefined
        ? commandLine("rollback", { to: entry.number, message: message || undefined }, service)
        : commandLine("rollback", { message: message || undefined }, service, release),
    async run([message]) {
      const onPlan = (present: deploy.RollbackPlan): void => assertSamePlan(plan, present);
      const options = { ...destination, author: author(), message: message || undefined, onPlan, wait: false };
      await deploy.rollback(client, service, options);
      return `Stored the rollback of ${service} to ${target}`;
    },
  };
}

/** @throws an error for the user if the rollback would now do something other than what the confirmation has said. */
function assertSamePlan(shown: deploy.RollbackPlan, present: deploy.RollbackPlan): void {
  const { service, before, aborts } = present;
  const outdated = (reason: string) =>
    new Error(`${reason}, so nothing was stored. Check the history, and roll back again.`);
  if (before.number !== shown.before.number || before.runId !== shown.before.runId)
    throw outdated(`${service} has changed in the meantime`);
  if (aborts !== undefined && aborts.runId !== shown.aborts?.runId)
    throw outdated(`Another rollout of ${service} has begun`);
}

function author(): string {
  return `${caller.value?.name}@console`;
}
