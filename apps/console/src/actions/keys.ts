import type { KvRecord } from "@dister/client";
import { commandLine, isEnvironment, rollbackMessage, shellQuoted } from "@dister/model";
import type { Draft } from "../live/drafts.ts";
import { client, denied } from "../live/session.ts";
import type { Subscribers } from "../live/use-subscribers.ts";
import { editedValue } from "../model/value.ts";
import { type Action, MESSAGE_FIELD, messageOption } from "./action.ts";

type Content = Pick<KvRecord, "key" | "value" | "flags">;

/**
 * Writes a draft to its key. @throws DisterError `DISTER_ERR_CONFLICT` if the key has changed since the draft's `base` was read.
 */
export async function save({ key, text, message, initial = "", base }: Draft): Promise<void> {
  await compareAndSet({ ...base, key, value: editedValue(text, initial) }, base, message);
}

export function saveCommand({ key, text, message, initial = "", base }: Draft): string {
  const put = `kv put ${base ? `--if-version ${base.version}` : "--if-absent"}${messageOption(message)}`;
  const value = editedValue(text, initial);
  if (isEnvironment(key, value)) return commandLine(`${put} --file FILE`, key);
  if (typeof value === "string" && value !== "-") return commandLine(put, key, value);
  return `printf %s ${shellQuoted(text)} | ${value === "-" ? "" : "base64 -d | "}${commandLine(put, key, "-")}`;
}

/** Returns the warning about what a write without a rollout does to the services that read the key. */
export function writeWarning({ text, trialWarning = "" }: Subscribers): string {
  const effect = "All instances get the value at once, and it is not undone if requests fail.";
  return text ? `${text} ${effect} ${trialWarning}` : trialWarning;
}

/** Returns the command that rolls out a new value of a key, or undefined if no rollout is possible. */
export function rolloutCommand(
  content: Content,
  current: KvRecord | null,
  subscribers: Subscribers,
): string | undefined {
  const service = rolloutService(content, current, subscribers);
  return service && commandLine(`rollout start --file FILE --service=${shellQuoted(service)}`, content.key);
}

/**
 * Returns the service for a rollout of a value. Returns undefined if no service follows the key, or if the value is binary or the
 * key has a lease, which rollouts do not support.
 */
function rolloutService({ key, value }: Content, current: KvRecord | null, { services }: Subscribers) {
  if (typeof value !== "string" || current?.lease) return undefined;
  return services.find((name) => key.startsWith(`${name}/`)) ?? services[0];
}

/** Returns the action that restores an earlier value. */
export function rollBack(earlier: KvRecord, current: KvRecord | null, subscribers: Subscribers): Action {
  const { key, value, version, modifyIndex } = earlier;
  const messageWith = (note?: string): string => rollbackMessage(`index ${modifyIndex}`, note);
  // `dister rollback` finds a version by its number only since the key was last created.
  const service =
    earlier.createIndex === current?.createIndex ? rolloutService(earlier, current, subscribers) : undefined;
  return {
    verb: "Roll back",
    title: `Roll ${key} back to version ${version}?`,
    effect: "Writes the earlier value as a new version, unless the key changes first.",
    disabledReason: denied("kv:write", key),
    fields: [MESSAGE_FIELD],
    change: { name: key, before: current?.value, after: value },
    warning: () => writeWarning(subscribers),
    command: ([note]) =>
      commandLine(`kv rollback${messageOption(note && messageWith(note))}`, key, String(modifyIndex)),
    rolloutCommand: service
      ? commandLine(`rollback --key=${shellQuoted(key)}`, service, String(version))
      : rolloutCommand(earlier, current, subscribers),
    run: ([note]) => compareAndSet(earlier, current, messageWith(note)).then(() => `Rolled back ${key}`),
  };
}

export function deleteKey({ key, modifyIndex }: KvRecord, { text, trialWarning = "" }: Subscribers): Action {
  const effect =
    "A deletion has no rollout. Programs under dister run keep running as they are; config() returns to its initial value at once, if it has one.";
  return {
    verb: "Delete",
    title: `Delete ${key}?`,
    effect: "You can restore the key as long as its history contains the value.",
    disabledReason: denied("kv:write", key),
    isDestructive: true,
    warning: () => (text ? `${text} ${effect} ${trialWarning}` : trialWarning),
    command: () => commandLine("kv rm", key),
    run: () => client.kv.delete(key, { ifModifyIndex: modifyIndex }).then(() => `Deleted ${key}`),
  };
}

/** Writes a key only if it is still the record `current`, or is still missing if `current` is null. The key keeps its lease. */
export function compareAndSet({ key, value, flags }: Content, current: KvRecord | null, message = "") {
  return client.kv.set(key, value, {
    ...(current ? { ifModifyIndex: current.modifyIndex } : { ifAbsent: true }),
    ...(current?.lease && { lease: current.lease }),
    ...(flags && { flags }),
    ...(message && { message }),
  });
}
