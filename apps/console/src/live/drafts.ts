import type { KvRecord, Value } from "@dister/client";
import { signal } from "@preact/signals";
import type { Format } from "../model/formats.ts";
import { editableText } from "../model/value.ts";
import { isChangingCaller } from "./session.ts";

/**
 * An unsaved edit of a key. It is kept until the user saves or discards it, even if its dialog closes, the user leaves the page,
 * or the key changes. It ends when another token signs in.
 */
export interface Draft {
  readonly key: string;
  readonly text: string;
  readonly message: string;
  /** The format that the user has chosen. If absent, the format is detected. */
  readonly format?: Format;
  /** The key's value when the edit began; absent for a new key. */
  readonly initial?: Value;
  /** The record that saving will replace; null if the key does not exist. */
  readonly base: KvRecord | null;
  /** True if someone else has changed the key during the edit. `base` is then their record. */
  readonly hasConflict?: boolean;
}

/** All drafts, by the name of their key. The draft of a new key is stored under the empty name. */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map());
/** Name of the draft whose dialog is open. */
export const openDraft = signal<string>();

addEventListener("beforeunload", (event) => {
  if (!isChangingCaller && [...drafts.value.values()].some(isChanged)) event.preventDefault();
});

export function editKey(base: KvRecord): void {
  const { key, value } = base;
  open(key, { key, text: editableText(value), message: "", initial: value, base });
}

export function createKey(prefix: string): void {
  open("", { key: prefix, text: "", message: "", base: null });
}

export function changeDraft(name: string, changes: Partial<Draft>): void {
  const draft = drafts.value.get(name);
  if (draft) drafts.value = new Map(drafts.value).set(name, { ...draft, ...changes });
}

export function discardDraft(name: string): void {
  drafts.value = new Map([...drafts.value].filter(([other]) => other !== name));
}

export function isChanged({ text, initial = "" }: Draft): boolean {
  return text !== editableText(initial);
}

/** Opens the dialog of a draft. If an earlier draft of the same key has unsaved changes, it is continued in place of `fresh`. */
function open(name: string, fresh: Draft): void {
  const earlier = drafts.value.get(name);
  if (!earlier || !isChanged(earlier)) drafts.value = new Map(drafts.value).set(name, fresh);
  openDraft.value = name;
}
