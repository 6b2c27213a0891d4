import type { KvRecord, Value } from "@dister/client";
import { withoutField } from "@dister/client/internal";
import { isEnvironment } from "@dister/model/environment";
import { commandLine, countText, putCommand } from "@dister/model/text";
import { LIMITS } from "@dister/types";
import type { Draft } from "../live/drafts.ts";
import { client, denied } from "../live/session.ts";
import { keyBatches } from "../model/key-batches.ts";
import { type Action, MESSAGE_FIELD } from "./action.ts";

type Content = Pick<KvRecord, "key" | "value" | "flags">;

/** Returns the reason why the token cannot save a key, or any key. Saving compares the key first, which needs `kv:read`. */
export function saveDenial(key?: string): string | undefined {
  return denied("kv:write", key) ?? denied("kv:read", key);
}

/**
 * Writes a draft to its key. @throws DisterError `DISTER_ERR_CONFLICT` if the key has changed since the draft's `base` was read.
 */
export async function save({ key, message, base }: Draft, value: Value): Promise<void> {
  await compareAndSet({ ...base, key, value }, base, message);
}

export function saveCommand({ key, message, base }: Draft, value: Value): string {
  const options = { "if-modify-index": base?.modifyIndex, "if-absent": base === null, message: message || undefined };
  return isEnvironment(key, value)
    ? commandLine("kv put", options, { file: "FILE" }, key)
    : putCommand(key, value, options);
}

/** Returns the action that restores an earlier value. */
export function rollBack(earlier: KvRecord, current: KvRecord | null): Action {
  const { key, value, version, modifyIndex } = earlier;
  const messageWith = (note?: string): string => `rollback to index ${modifyIndex}${note ? `: ${note}` : ""}`;
  return {
    verb: "Roll back",
    title: `Roll ${key} back to version ${version}?`,
    effect: "Writes the earlier value as a new version, unless the key changes first.",
    disabledReason: denied("kv:write", key),
    fields: [MESSAGE_FIELD],
    change: { name: key, before: current?.value, after: value },
    command: ([note]) =>
      commandLine("kv rollback", { message: note ? messageWith(note) : undefined }, key, String(modifyIndex)),
    run: ([note]) => compareAndSet(earlier, current, messageWith(note)).then(() => `Rolled back ${key}`),
  };
}

export function deleteKey({ key, modifyIndex }: KvRecord): Action {
  return {
    verb: "Delete",
    title: `Delete ${key}?`,
    effect: "You can restore the key as long as its history contains the value.",
    disabledReason: denied("kv:write", key),
    isDestructive: true,
    command: () => commandLine("kv rm", { "if-modify-index": modifyIndex }, key),
    run: () => client.kv.delete(key, { ifModifyIndex: modifyIndex }).then(() => `Deleted ${key}`),
  };
}

/** Counts the keys of a folder, and returns the action that deletes exactly those keys, in one write if their names fit. */
export async function deleteFolder(prefix: string): Promise<Action> {
  const command = commandLine("kv rm", { prefix });
  const keys: string[] = [];
  for await (const { key } of client.kv.list(prefix)) {
    if (keys.length === LIMITS.keysPerWriteMax)
      throw new Error(`The folder has more than ${countText(keys.length, "key")}. Delete it with \`${command}\`.`);
    keys.push(key);
  }
  if (keys.length === 0) throw new Error("The folder has no keys.");
  const batches = keyBatches(keys);
  return {
    verb: "Delete",
    title: `Delete ${countText(keys.length, "key")} in ${prefix}?`,
    effect: "This includes all subfolders. Keys that are created from now on remain.",
    disabledReason: undefined,
    isDestructive: true,
    warning: () =>
      batches.length > 1
        ? `The names are too long for one write, so this takes ${batches.length}. If one fails, a part of the keys remains.`
        : undefined,
    command: () => command,
    async run() {
      let count = 0;
      for (const batch of batches) count += (await client.kv.delete(batch)).changed;
      return `Deleted ${countText(count, "key")}`;
    },
  };
}

/**
 * Writes a key only if it is still the record `current`, or is still missing if `current` is null. The write names the key's
 * lease, because `keep` has no effect before `dister upgrade finish` from 0.6.0.
 */
function compareAndSet({ key, value, flags = "0" }: Content, current: KvRecord | null, message = "") {
  const options = {
    ...(current ? { ifModifyIndex: current.modifyIndex } : { ifAbsent: true }),
    ...(current?.lease && { lease: current.lease }),
    flags,
    ...(message && { message }),
  };
  const set = (more?: { keep: true }) => client.kv.set(key, value, { ...options, ...more });
  return set({ keep: true }).catch(withoutField("keep", set));
}
