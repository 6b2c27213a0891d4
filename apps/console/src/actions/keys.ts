import type { KvRecord } from "@dister/types";
import { setQuery } from "../live/route.ts";
import { client, denied } from "../live/session.ts";
import { commandLine, quoted } from "../model/command-line.ts";
import { diffValues, isJson } from "../model/value.ts";
import type { Action } from "./action.ts";

type Content = Pick<KvRecord, "key" | "value" | "encoding" | "flags">;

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
    command: ([key = "", value = ""]) => putCommand({ key, value }, "--if-absent"),
    async run([key = "", value = ""]) {
      await compareAndSet({ key, value }, null);
      setQuery({ key });
      return `Created ${key}`;
    },
  };
}

export function editKey(current: KvRecord): Action {
  const { key, value, version, encoding } = current;
  // A text area converts all line ends to line feeds.
  const edited = (text = "") => ({ ...current, value: value.includes("\r\n") ? text.replace(/\r?\n/g, "\r\n") : text });
  return {
    verb: "Save",
    title: `Edit ${key}`,
    effect: `Nothing is written if the key has changed since version ${version}.`,
    disabledReason: denied("kv:write", key),
    fields: [{ label: encoding ? "Value in base64" : "Value", initial: value, isMultiline: true, isOptional: true }],
    warning: ([text = ""]) => (isJson(value) && !isJson(text) ? "The value is no longer valid JSON." : undefined),
    command: ([text]) => putCommand(edited(text), `--if-version ${version}`),
    run: ([text]) => compareAndSet(edited(text), current).then(() => `Saved ${key}`),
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
    run: () => client.kv.delete([key], { ifModifyIndex: modifyIndex }).then(() => `Deleted ${key}`),
  };
}

/** The key keeps its lease. */
function compareAndSet({ key, value, encoding, flags }: Content, current: KvRecord | null) {
  return client.kv.set(key, value, {
    ...(current ? { ifModifyIndex: current.modifyIndex } : { ifAbsent: true }),
    ...(current?.lease && { lease: current.lease }),
    ...(encoding && { encoding }),
    ...(flags && { flags }),
  });
}

function putCommand({ key, value, encoding }: Content, condition: string): string {
  if (!encoding && value !== "-") return commandLine(`kv put ${condition}`, key, value);
  return `printf %s ${quoted(value)} | ${encoding ? "base64 -d | " : ""}${commandLine(`kv put ${condition}`, key, "-")}`;
}
