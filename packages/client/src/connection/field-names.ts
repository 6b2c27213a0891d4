// A node names an invalid field as the HTTP API does. This file gives such an error the name that the application has used.

import type { DisterError } from "@dister/types/internal";
import { ReplyError } from "./transport.ts";

/**
 * The library's name for each parameter that is named differently in the HTTP API, and that the client does not always check itself.
 * `FIELDS` in services/instances.ts has the fields of services.
 */
export const PARAMETERS: ReadonlyMap<string, string> = new Map([
  ["k", "key"],
  ["history", "limit"],
  ["ttl", "ttlMs"],
  ["minWait", "minWaitMs"],
  ["tag", "tags"],
]);

/** Converts the `field` of an error, such as `0.node.2.priority`, to the names that the application has used. */
export type RenameField = (field: string) => string;

const renameParameter: RenameField = (field) => PARAMETERS.get(field) ?? field;

/** Renames the field of a node's `DISTER_ERR_INVALID`, in its details and its message. Returns any other error unchanged. */
export function withRenamedField(error: DisterError, rename = renameParameter): DisterError {
  const { code, details } = error;
  if (code !== "DISTER_ERR_INVALID" || typeof details["field"] !== "string") return error;
  const field = rename(details["field"]);
  if (field === details["field"]) return error;
  // An empty message selects the message of the error catalog.
  return new ReplyError({ result: 0, code, details: { ...details, field }, message: "", data: null });
}
