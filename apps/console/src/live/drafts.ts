import type { KvRecord, Value } from "@dister/client";
import { signal } from "@preact/signals";
import type { Format } from "../model/formats.ts";
import { editableText } from "../model/value.ts";

/** An edit of a key. It lasts until it is saved or discarded, whatever happens to its dialog, its page, or its key. */
export interface Draft {
  readonly key: string;
  readonly text: string;
  readonly message: string;
  /** Absent: detected. */
  readonly format?: Format;
  /** The value at the start; absent for a new key. */
  readonly initial?: Value;
  /** The record that a write replaces; null for a missing key. */
  readonly base: KvRecord | null;
  /** Whether `base` is the work of another writer, who was faster. */
  readonly hasConflict?: boolean;
}

/** By key; that of a new key has the empty name. */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map());
/** Name of the draft whose dialog is open. */
export const openDraft = signal<string>();

addEventListener("beforeunload", (event) => {
  if ([...drafts.value.values()].some(isChanged)) event.preventDefault();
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

/** Brings back an edit whose rollout has failed, unless the user has begun another edit of the key. */
export function restoreDraft(name: string, draft: Draft): void {
  drafts.value = new Map([[name, draft], ...drafts.value]);
}

export function isChanged({ text, initial = "" }: Draft): boolean {
  return text !== editableText(initial);
}

/** Continues an earlier edit, if there is one. */
function open(name: string, fresh: Draft): void {
  const earlier = drafts.value.get(name);
  if (!earlier || !isChanged(earlier)) drafts.value = new Map(drafts.value).set(name, fresh);
  openDraft.value = name;
}
