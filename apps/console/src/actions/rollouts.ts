// The actions that change a running service safely: the rollout of a value, and a rollback.

import type { KvRecord, RollbackPlan, Value } from "@dister/client";
import { commandLine, environmentKey, isEnvironment, parseDuration, rolloutKey, shellQuoted } from "@dister/model";
import { runInTab } from "../live/own-rollouts.ts";
import { client, denied } from "../live/session.ts";
import { changesText } from "../model/rollouts.ts";
import { type Action, MESSAGE_FIELD, messageOption } from "./action.ts";

export const SOAK_FIELD = { label: "Soak (how long each stage must stay healthy)", initial: "30s" };

/**
 * Returns the action that rolls out a value. Returns undefined if no service reads the key, or if the value is binary or the key
 * has a lease, which rollouts do not support.
 * @param onFailure - called if the rollout does not store the value.
 */
export function rollOut(
  { key, value, base }: { key: string; value: Value; base: KvRecord | null },
  services: readonly string[],
  onFailure?: () => void,
): Action | undefined {
  const service = services.find((name) => key.startsWith(`${name}/`)) ?? services[0];
  if (service === undefined || typeof value !== "string" || base?.lease) return undefined;
  return {
    verb: "Roll out",
    title: `Roll out ${key}?`,
    effect: `The instances of ${services.join(", ")} try the value in stages, and it is stored only if all stages pass. Keep this tab open until then.`,
    disabledReason: denied("kv:write", key),
    fields: [MESSAGE_FIELD, SOAK_FIELD],
    command([message, soak = ""]) {
      const options = `--service=${shellQuoted(service)} --soak=${shellQuoted(soak)}${messageOption(message)}`;
      if (isEnvironment(key, value)) return commandLine(`rollout start --file FILE ${options}`, key);
      return `printf %s ${shellQuoted(value)} | ${commandLine(`rollout start --file - ${options}`, key)}`;
    },
    async run([message, soak = ""]) {
      const soakMs = parseDuration(soak);
      if (soakMs === undefined) throw new Error("The soak must be a duration, such as 30s or 2m.");
      const options = { soakMs, message: message || undefined, ifModifyIndex: base?.modifyIndex ?? 0 };
      await runInTab(service, (hooks) => {
        const running = client.rollouts.run({ service, key, value }, { ...options, ...hooks });
        running.catch(() => onFailure?.());
        return running;
      });
      return `Started the rollout of ${key}`;
    },
  };
}

/** Returns the action that rolls a service back. @param plan - the plan for a specific version, so its `target` is always set. */
export function rollBackService(plan: RollbackPlan): Action {
  const { service, key, running, changes } = plan;
  const { version, release } = plan.target!;
  const names = changesText(changes);
  const keyOption = key === environmentKey(service) ? "" : ` --key=${shellQuoted(key)}`;
  return {
    verb: "Roll back",
    title: `Roll ${service} back to version ${version}${release ? ` (release ${release})` : ""}?`,
    effect: `${running ? "The running rollout is aborted first. " : ""}All instances switch at once, without a canary or a soak.`,
    disabledReason: denied("kv:write", key) ?? denied("kv:write", rolloutKey(service)),
    fields: [MESSAGE_FIELD],
    warning: () => names && `The rollback ${names}. Make sure that it restores no password that was revoked.`,
    command: ([message]) => commandLine(`rollback${keyOption}${messageOption(message)}`, service, String(version)),
    async run([message]) {
      await runInTab(service, (hooks) => client.rollouts.rollback(plan, { message, ...hooks }));
      return `Started the rollback of ${service}`;
    },
  };
}
