import type { Socket } from "node:net";
import { DisterError, isDisterError } from "@dister/types";
import type { ApiReply } from "@dister/types/schemas";
import type { FastifyRequest } from "fastify";
import { http } from "./node-http.ts";

/** Headers of every reply. Other web pages cannot load it as a script, style, or image, or detect that it exists. */
export const REPLY_HEADERS = {
  "x-content-type-options": "nosniff",
  "cross-origin-resource-policy": "same-origin",
} as const;

/** Reply body of an error. */
export function refusalOf(error: DisterError): ApiReply<null> {
  return { result: 0, message: error.message, data: null, code: error.code };
}

/** Additional headers of an error. */
export function headersOf({ status, code, details }: DisterError): Record<string, string> {
  if (code === "DISTER_ERR_METHOD") return { allow: String(details["allowed"]) };
  if (status === 401) return { "www-authenticate": 'Bearer realm="dister"' };
  return status === 503 ? { "retry-after": "1" } : {};
}

/** Converts errors of Fastify. All other errors become internal errors without their message. */
export function asDisterError(error: unknown, request: FastifyRequest): DisterError {
  if (isDisterError(error)) return error;
  const { code, statusCode } = error as { code?: string; statusCode?: number };
  if (code === "FST_ERR_CTP_INVALID_MEDIA_TYPE") return mediaTypeError(request);
  // The client disconnected during its request.
  const isGone = code === "ECONNRESET" && !request.raw.complete;
  if (isGone || (statusCode !== undefined && statusCode >= 400 && statusCode < 500)) {
    return new DisterError("DISTER_ERR_BODY", { reason: (error as Error).message }, { cause: error });
  }
  return new DisterError("DISTER_ERR_INTERNAL", {}, { cause: error });
}

export function mediaTypeError({ headers }: Pick<FastifyRequest, "headers">): DisterError {
  const got = JSON.stringify((headers["content-type"] ?? "nothing").slice(0, 200));
  return new DisterError("DISTER_ERR_MEDIA_TYPE", { got, allowed: "application/json" });
}

/** HTTP status by error code of the Node.js parser; 400 for all others. */
const PARSER_STATUS: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};

/** Replies to bytes that are not HTTP and closes the connection, because the start of the next request is unknown. */
export function refuseConnection(error: Error & { code?: string }, socket: Socket): void {
  if (error.code === "ECONNRESET" || !socket.writable) {
    socket.destroy();
    return;
  }
  const status = PARSER_STATUS[error.code ?? ""] ?? 400;
  const got = status === 408 ? "an incomplete request" : "other bytes";
  const known = new DisterError("DISTER_ERR_INVALID", { field: "request", got, allowed: "an HTTP/1.1 request" });
  socket.end(rawRefusal(known, status));
}

/** A complete HTTP response with `connection: close`, for connections without a parsed request. */
export function rawRefusal(error: DisterError, status = error.status): string {
  const body = JSON.stringify(refusalOf(error));
  const headers = {
    ...REPLY_HEADERS,
    ...headersOf(error),
    connection: "close",
    "content-type": "application/json; charset=utf-8",
    "content-length": Buffer.byteLength(body),
  };
  return `HTTP/1.1 ${status} ${http.STATUS_CODES[status]}\r\n${headerLines(headers)}\r\n${body}`;
}

export function headerLines(headers: Readonly<Record<string, string | number>>): string {
  return Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join("");
}
