import type { Socket } from "node:net";
import { DisterError, LIMITS } from "@dister/types";
import type { ApiError } from "@dister/types/internal";
import { errorBody } from "../dispatch/request.ts";
import { http } from "./node-http.ts";

/**
 * Headers of every reply. They keep other web pages from loading the reply as a script, style, or image, or detecting that it
 * exists. They also keep a proxy from storing the reply, which it would then give to callers without a token.
 */
export const REPLY_HEADERS = {
  "x-content-type-options": "nosniff",
  "cross-origin-resource-policy": "same-origin",
  "cache-control": "no-store",
} as const;

export const JSON_REPLY_TYPE = "application/json; charset=utf-8";

/** Returns the body of an error (RFC 9457). Without a `type`, its title is the name of the status. */
export function problemText(status: number, error: ApiError): string {
  return JSON.stringify({ title: http.STATUS_CODES[status] ?? "Error", status, ...error });
}

export function errorHeaders(status: number, { code, details }: ApiError): Record<string, string> {
  const isBrief = status === 503 || code === "DISTER_ERR_ACCOUNT";
  const retryAfterMs = details?.["retryAfterMs"] ?? (isBrief ? 1_000 : undefined);
  return {
    "content-type": "application/problem+json",
    ...(code === "DISTER_ERR_METHOD" && { allow: String(details?.["allowed"]) }),
    ...(status === 401 && { "www-authenticate": 'Bearer realm="dister"' }),
    ...(typeof retryAfterMs === "number" && { "retry-after": String(Math.ceil(retryAfterMs / 1_000)) }),
  };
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
  const got = status === 408 ? "an incomplete request" : "malformed HTTP";
  const known = new DisterError("DISTER_ERR_INVALID", { field: "request", got, allowed: "an HTTP/1.1 request" });
  socket.end(rawError(status, errorBody(known)));
}

/** Replies to a request with too many headers, and closes the connection without waiting for the body. */
export function refuseHeaders(socket: Socket): void {
  const details = { field: "request", got: "more headers", allowed: `at most ${LIMITS.httpHeadersMax} headers` };
  socket.end(rawError(431, errorBody(new DisterError("DISTER_ERR_INVALID", details))));
}

/** A complete HTTP response with `connection: close`, for connections without a parsed request. */
export function rawError(status: number, body: ApiError): string {
  const text = problemText(status, body);
  const headers = {
    ...REPLY_HEADERS,
    ...errorHeaders(status, body),
    connection: "close",
    "content-length": Buffer.byteLength(text),
  };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  return `HTTP/1.1 ${status} ${http.STATUS_CODES[status]}\r\n${lines.join("")}\r\n${text}`;
}
