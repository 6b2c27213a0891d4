// An `EventSource` connects again after a stream has ended, but gives up for good at any status but 200 (HTML standard, §9.2.3).
// So it must get a temporary error as an event, while all other callers get the status of that error.

import type { IncomingHttpHeaders } from "node:http";
import type { ApiError } from "@dister/types/internal";
import { problemText } from "./http-errors.ts";

/**
 * Whether a request has the two headers that the standard makes an `EventSource` send. `Accept` alone would also match the clients
 * that are generated from the OpenAPI document.
 */
export function isEventSource({ accept, "cache-control": cacheControl = "" }: IncomingHttpHeaders): boolean {
  return accept === "text/event-stream" && cacheControl.includes("no-cache");
}

/** Whether the same request may succeed later. */
export function isTemporary(status: number): boolean {
  return status === 429 || status >= 500;
}

/** Returns the server-sent event that ends a stream with an error. */
export function errorEvent(status: number, error: ApiError): string {
  return `event: error\ndata: ${problemText(status, error)}\n\n`;
}
