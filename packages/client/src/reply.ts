import { DisterError, ERRORS, type ErrorCode, type ReplyMetadata } from "@dister/types";

/** Outcome of one attempt. */
export type Outcome =
  | { readonly kind: "data"; readonly data: unknown; readonly metadata: ReplyMetadata }
  | {
      readonly kind: "error";
      readonly error: DisterError;
      /** Data of the reply in addition to the error. */
      readonly data: unknown;
    };

const failed = (error: DisterError, data?: unknown): Outcome => ({ kind: "error", error, data });

/** Decodes a reply of the API, or of another server at its address. */
export function outcomeOf(url: string, status: number, text: string): Outcome {
  const reply = parsed(text);
  if (reply?.["result"] === 1) {
    const { result: _result, message: _message, data, ...metadata } = reply;
    return { kind: "data", data, metadata };
  }
  if (reply?.["result"] === 0) return failed(errorOf(reply["code"], reply["message"]), reply["data"]);
  const reason = `status ${status}, not a reply of dister`;
  // The reply of a proxy, or of a node that is shutting down.
  if (status >= 500) return failed(new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: url, reason }));
  return failed(new DisterError("DISTER_ERR_MESSAGE", { reason }));
}

/** Converts a network error to an outcome. */
export function networkOutcome(url: string, thrown: unknown): Outcome {
  const leaf = leafOf(thrown);
  const code = typeof leaf["code"] === "string" ? leaf["code"] : undefined;
  // fetch blocks ports of other protocols: nothing was sent, and retries are useless.
  const isBadPort = leaf["message"] === "bad port";
  const reason = code ?? (isBadPort ? "fetch blocks this port: use another API port" : "connection failed");
  // Without a connection, nothing was sent. Browsers do not report this, so there the write may have been applied.
  const sent =
    !isBadPort &&
    !/CERT|^UNABLE_TO_VERIFY/.test(code ?? "") &&
    leaf["syscall"] !== "connect" &&
    leaf["syscall"] !== "getaddrinfo" &&
    code !== "UND_ERR_CONNECT_TIMEOUT";
  return failed(new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: url, reason, sent }, { cause: thrown }));
}

function parsed(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

function errorOf(code: unknown, message: unknown): DisterError {
  const known = typeof code === "string" && Object.hasOwn(ERRORS, code);
  const options = typeof message === "string" && message !== "" ? { message } : {};
  return new DisterError(known ? (code as ErrorCode) : "DISTER_ERR_INTERNAL", {}, options);
}

/** Returns the root cause: fetch wraps it, and several addresses of one name wrap it again. */
function leafOf(thrown: unknown): Readonly<Record<string, unknown>> {
  let error: unknown = thrown;
  for (let depth = 0; depth < 5; depth++) {
    if (error instanceof AggregateError && error.errors.length > 0) error = error.errors[0];
    else if (error instanceof Error && error.cause !== undefined) error = error.cause;
    else break;
  }
  return typeof error === "object" && error !== null ? (error as Record<string, unknown>) : {};
}
