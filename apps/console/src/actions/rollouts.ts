// The rollback of a service. It is one write and not a rollout, so it needs no open tab.

import type { RollbackPlan } from "@dister/client";
import { commandLine, environmentKey, rollbackMessage, shellQuoted } from "@dister/model";
import { isDisterError, LIMITS } from "@dister/types";
import { client, denied } from "../live/session.ts";
import { changesText } from "../model/rollouts.ts";
import { sizeOf } from "../model/value.ts";
import { type Action, MESSAGE_FIELD, messageOption } from "./action.ts";
import { compareAndSet } from "./keys.ts";
import { abortRollout } from "./services.ts";

/** Returns the action that rolls a service back. @param plan - the plan for a specific version, so its `target` is always set. */
export function rollBackService(plan: RollbackPlan): Action {
  const { service, key, running, changes } = plan;
  const { version, release } = plan.target!;
  const names = changesText(changes);
  const keyOption = key === environmentKey(service) ? "" : ` --key=${shellQuoted(key)}`;
  const sentences = [
    running && "The running rollout is aborted first.",
    `Version ${version} is stored in ${key} as a new version, unless the key has changed in the meantime.`,
    "Each instance then switches by itself, without a canary or a soak, and nothing undoes the rollback if it fails.",
  ];
  return {
    verb: "Roll back",
    title: `Roll ${service} back to version ${version}${release ? ` (release ${release})` : ""}?`,
    effect: sentences.filter(Boolean).join(" "),
    disabledReason: denied("kv:write", key) ?? (running && abortRollout(running).disabledReason),
    fields: [MESSAGE_FIELD],
    warning: () => names && `The rollback ${names}. Make sure that it restores no password that was revoked.`,
    commandLabel: "As a rollout on the command line, which is undone if an instance fails",
    command: ([message]) => commandLine(`rollback${keyOption}${messageOption(message)}`, service, String(version)),
    async run([message]) {
      await storeTarget(plan, rollbackMessage(`v${version}`, message));
      return `Stored version ${version} in ${key} again`;
    },
  };
}

/** Aborts the rollout that the plan names, and stores the earlier version. Refuses if the plan is outdated. */
async function storeTarget(
  { service, key, modifyIndex, running, target }: RollbackPlan,
  message: string,
): Promise<void> {
  const outdated = (reason: string) =>
    new Error(`${reason}, so nothing was stored. Check the history, and roll back again.`);
  // Check the message and the key before the abort, so that a rollback that cannot succeed aborts nothing.
  if (sizeOf({ value: message }) > LIMITS.keyMessageBytesMax) throw new Error("The message is too long.");
  const current = (await client.kv.record(key)) ?? null;
  if ((current?.modifyIndex ?? 0) !== modifyIndex) throw outdated(`${key} has changed in the meantime`);
  const latest = await client.rollouts.get(service);
  if (latest?.status === "running") {
    if (latest.id !== running?.id) throw outdated(`Another rollout of ${service} has begun`);
    // A conflict means that the rollout has just ended. If it has stored its value, the write below fails.
    await client.rollouts.abort(service).catch((error: unknown) => {
      if (!isConflict(error)) throw error;
    });
  }
  await compareAndSet({ ...current, key, value: target!.value }, current, message).catch((error: unknown) => {
    throw isConflict(error) ? outdated(`${key} has changed in the meantime`) : error;
  });
}

function isConflict(error: unknown): boolean {
  return isDisterError(error, "DISTER_ERR_CONFLICT");
}
