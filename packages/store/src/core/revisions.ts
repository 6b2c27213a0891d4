// A revision is a hash of what a caller can read of a record, so the state need not store it. Commands compare revisions when they
// are applied, so the text that is hashed here must stay the same in all releases.

import { hash } from "node:crypto";
import { compareText } from "@dister/model/collections";
import { NO_REVISION } from "@dister/types/internal";
import { conflict } from "./command.ts";

/** The first state version in which a write of a service, an instance, or a role can have a condition. */
export const REVISIONS_VERSION = 6;

const NAME_CHARS = 6;
const CONTENT_CHARS = 14;
export const REVISION_CHARS = NAME_CHARS + CONTENT_CHARS;

/** A record of a kind and a name, such as `the role shop`, with its content if it exists. */
export interface Revised {
  readonly name: string;
  readonly content: object | undefined;
}

export function revisionOf({ name, content }: Revised): string {
  if (content === undefined) return NO_REVISION;
  return markOf(name) + hash("sha256", JSON.stringify(content, sortedFields)).slice(0, CONTENT_CHARS);
}

/**
 * Throws unless a record still has the revision of the copy from which a write was made, or already has the written content. A
 * copy of another record is a template for a new one.
 * @throws Rejection `DISTER_ERR_CONFLICT`.
 */
export function assertRevision(given: string, stored: Revised, written: object): void {
  const { name } = stored;
  const expected = given.startsWith(markOf(name)) ? given : NO_REVISION;
  const revision = revisionOf(stored);
  if (revision === expected || revision === revisionOf({ name, content: written })) return;
  const event = expected === NO_REVISION ? "created" : revision === NO_REVISION ? "removed" : "changed";
  throw conflict("revision", `${name} has been ${event} since it was read. Read it again, or leave out its revision`);
}

function markOf(name: string): string {
  return hash("sha256", name).slice(0, NAME_CHARS);
}

function sortedFields(_name: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => compareText(a, b)));
}
