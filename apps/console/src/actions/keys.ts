import type { KvRecord } from "@dister/client";
import { setQuery } from "../live/route.ts";
import { client, denied } from "../live/session.ts";
import { commandLine, quoted } from "../model/command-line.ts";
import { diffValues, editableText, editedValue, isJson } from "../model/value.ts";
import type { Action } from "./action.ts";

type Content = Pick<KvRecord, "key" | "value" | "flags">;

export function createKey(prefix: string): Action {
  return {
    verb: "Create key",
    title: "Create a key",
    effect: "Nothing is written if the key exists.",
    disabledReason: denied("kv:write"),
    fields: [
      { label: "Key", initial: prefix },
      { label: "Value", isMultiline: true, isOptional: true },
    ],
    command: ([key = "", text = ""]) => putCommand({ key, text, isBytes: false }, "--if-absent"),
    async run([key = "", value = ""]) {
      await compareAndSet({ key, value }, null);
      setQuery({ key });
      return `Created ${key}`;
    },
  };
}

export function editKey(current: KvRecord): Action {
  const { key, value, version } = current;
  const isBytes = typeof value !== "string";
  const initial = editableText(value);
  return {
    verb: "Save",
    title: `Edit ${key}`,
    effect: `Nothing is written if the key has changed since version ${version}.`,
    disabledReason: denied("kv:write", key),
    fields: [{ label: isBytes ? "Value in base64" : "Value", initial, isMultiline: true, isOptional: true }],
    warning: ([text = ""]) => (isJson(initial) && !isJson(text) ? "The value is no longer valid JSON." : undefined),
    command: ([text = ""]) =>
      putCommand(
        { key, text: isBytes ? text : editableText(editedValue(text, value)), isBytes },
        `--if-version ${version}`,
      ),
    async run([text = ""]) {
      await compareAndSet({ ...current, value: editedValue(text, value) }, current);
      return `Saved ${key}`;
    },
  };
}

export function rollBack(earlier: KvRecord, current: KvRecord | null): Action {
  const { key, version, modifyIndex } = earlier;
  return {
    verb: "Roll back",
    title: `Roll ${key} back to version ${version}?`,
    effect: "Writes the earlier value as a new version, unless the key changes first.",
    disabledReason: denied("kv:write", key),
    diff: () => diffValues(current, earlier),
    command: () => commandLine("kv rollback", key, String(modifyIndex)),
    run: () => compareAndSet(earlier, current).then(() => `Rolled back ${key}`),
  };
}

export function deleteKey({ key, modifyIndex }: KvRecord): Action {
  return {
    verb: "Delete",
    title: `Delete ${key}?`,
    effect: "You can roll it back while its history has the value.",
    disabledReason: denied("kv:write", key),
    isDestructive: true,
    command: () => commandLine("kv rm", key),
    run: () => client.kv.delete(key, { ifModifyIndex: modifyIndex }).then(() => `Deleted ${key}`),
  };
}

/** The key keeps its lease. */
function compareAndSet({ key, value, flags }: Content, current: KvRecord | null) {
  return client.kv.set(key, value, {
    ...(current ? { ifModifyIndex: current.modifyIndex } : { ifAbsent: true }),
    ...(current?.lease && { lease: current.lease }),
    ...(flags && { flags }),
  });
}

function putCommand(
  { key, text, isBytes }: { key: string; text: string; isBytes: boolean },
  condition: string,
): string {
  if (!isBytes && text !== "-") return commandLine(`kv put ${condition}`, key, text);
  return `printf %s ${quoted(text)} | ${isBytes ? "base64 -d | " : ""}${commandLine(`kv put ${condition}`, key, "-")}`;
}
