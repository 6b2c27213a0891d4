import type { KvRecord } from "@dister/client";
import { commandLine, shellQuoted } from "@dister/model";
import type { Draft } from "../live/drafts.ts";
import { client, denied } from "../live/session.ts";
import { editedValue } from "../model/value.ts";
import type { Action } from "./action.ts";

type Content = Pick<KvRecord, "key" | "value" | "flags">;

/** @throws DisterError `DISTER_ERR_CONFLICT` if the key is no longer the base of the draft. */
export async function save({ key, text, message, initial = "", base }: Draft): Promise<void> {
  await compareAndSet({ ...base, key, value: editedValue(text, initial) }, base, message);
}

export function saveCommand({ key, text, message, initial = "", base }: Draft): string {
  const put = `kv put ${base ? `--if-version ${base.version}` : "--if-absent"}${messageOption(message)}`;
  const value = editedValue(text, initial);
  if (typeof value === "string" && value !== "-") return commandLine(put, key, value);
  return `printf %s ${shellQuoted(text)} | ${value === "-" ? "" : "base64 -d | "}${commandLine(put, key, "-")}`;
}

export function rollBack(earlier: KvRecord, current: KvRecord | null, warning?: string): Action {
  const { key, version, modifyIndex } = earlier;
  return {
    verb: "Roll back",
    title: `Roll ${key} back to version ${version}?`,
    effect: "Writes the earlier value as a new version, unless the key changes first.",
    disabledReason: denied("kv:write", key),
    fields: [{ label: "Message (optional)", isOptional: true }],
    change: { name: key, before: current?.value, after: earlier.value },
    warning: () => warning,
    command: ([message]) => commandLine(`kv rollback${messageOption(message)}`, key, String(modifyIndex)),
    run: ([message]) => compareAndSet(earlier, current, message).then(() => `Rolled back ${key}`),
  };
}

export function deleteKey({ key, modifyIndex }: KvRecord, warning?: string): Action {
  return {
    verb: "Delete",
    title: `Delete ${key}?`,
    effect: "You can roll it back while its history has the value.",
    disabledReason: denied("kv:write", key),
    isDestructive: true,
    warning: () => warning,
    command: () => commandLine("kv rm", key),
    run: () => client.kv.delete(key, { ifModifyIndex: modifyIndex }).then(() => `Deleted ${key}`),
  };
}

/** The key keeps its lease. */
function compareAndSet({ key, value, flags }: Content, current: KvRecord | null, message = "") {
  return client.kv.set(key, value, {
    ...(current ? { ifModifyIndex: current.modifyIndex } : { ifAbsent: true }),
    ...(current?.lease && { lease: current.lease }),
    ...(flags && { flags }),
    ...(message && { message }),
  });
}

function messageOption(message = ""): string {
  return message && ` --message=${shellQuoted(message)}`;
}
