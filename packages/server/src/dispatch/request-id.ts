// Converts between the id that a caller has sent with a write, and the request id under which the cluster stores the outcome.

import { opaqueRequestId } from "@dister/model/access";
import { DisterError } from "@dister/types";
import { NUMBERED_ID_HEADER } from "@dister/types/internal";
import { RequestIdSchema } from "@dister/types/internal/api";
import { parseOrThrow } from "@dister/types/internal/schemas";
import { compiled } from "./compiled.ts";
import type { ApiRequest } from "./request.ts";

type Ids = Partial<Pick<ApiRequest, "requestId" | "numberedId" | "attemptId">>;

/** Returns the id with which the caller itself can repeat its request, or undefined if it has sent no text as its id. */
export function callersIdOf({ requestId, numberedId }: Ids): string | undefined {
  const id = requestId ?? numberedId;
  return typeof id === "string" ? id : undefined;
}

/** Returns the request id of a write, or undefined if it came without any id. @throws DisterError `DISTER_ERR_INVALID`. */
export function requestIdOf({ requestId, numberedId, attemptId }: Ids): string | undefined {
  const schema = compiled(RequestIdSchema);
  if (requestId !== undefined) return opaqueRequestId(parseOrThrow(schema, requestId, "Idempotency-Key"));
  const id = numberedId ?? attemptId;
  return id === undefined ? undefined : parseOrThrow(schema, id, NUMBERED_ID_HEADER);
}

/**
 * Makes an error name the id that the caller has sent. An id that a node has generated is left out: as `Idempotency-Key`, it would
 * be a new id, and the write could be applied twice.
 * @param request - without ids for an operation that ignores them.
 */
export function withCallersId(error: DisterError, request: Ids): DisterError {
  const { code, details } = error;
  const requestId = callersIdOf(request);
  if (!("requestId" in details)) return error;
  if (requestId !== undefined) return new DisterError(code, { ...details, requestId });
  const message =
    "the request may or may not have been applied. It has no request id, so read the state before you repeat it";
  return new DisterError(code, {}, { message });
}
