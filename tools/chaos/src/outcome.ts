import type { Outcome } from "@dister/linearizability";
import { ERRORS } from "@dister/types";

/** The end of a call: a reply, or a failure. */
export type CallEvent =
  | {
      readonly kind: "reply";
      readonly status: number;
      /** The reply has the form of the API. */
      readonly isFromApi: boolean;
      readonly code: string | undefined;
    }
  | { readonly kind: "failure"; readonly sent: boolean };

/** Stricter than the catalog: a write that is applied after a fault such as `DISTER_ERR_INTERNAL` is a finding. */
const UNKNOWN_CODES: ReadonlySet<string> = new Set(["DISTER_ERR_UNKNOWN_OUTCOME", "DISTER_ERR_TIMEOUT"]);

/**
 * The outcome of a call for a client: done, certainly not done, or unknown. It relies on the documentation: if a documented error
 * code guarantees that a write was not applied, the outcome is `refused`, so that a broken guarantee becomes a violation.
 * Everything undocumented is unknown.
 */
export function outcomeOf(event: CallEvent): Outcome {
  if (event.kind === "failure") return event.sent ? "unknown" : "refused";
  if (event.isFromApi && event.code === undefined && event.status >= 200 && event.status < 300) return "ok";
  if (event.status === 504 || !event.isFromApi || event.code === undefined) return "unknown";
  return Object.hasOwn(ERRORS, event.code) && !UNKNOWN_CODES.has(event.code) ? "refused" : "unknown";
}
