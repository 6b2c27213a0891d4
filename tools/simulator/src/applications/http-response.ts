// The HTTP form of a reply. The real `HttpExchange` needs a socket of Node.js, which the simulator does not have.

import { type HttpApiParts, jsonChunks } from "@dister/server/internal";
import type { ApiReply, OperationName } from "@dister/types/internal";

type Reply = Parameters<Parameters<HttpApiParts["dispatcher"]["dispatch"]>[0]["send"]>[0];

export interface HttpResponse {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly body: string | null;
}

/** A bare value of bytes stays in base64, because the library refuses it by its content type. */
export function httpResponse(operation: OperationName, { status, logId, cluster, body }: Reply): HttpResponse {
  const reply = JSON.parse(Array.from(jsonChunks(body), (chunk) => Buffer.from(chunk).toString()).join("")) as ApiReply;
  if (reply.code !== undefined) return { status, headers: {}, body: JSON.stringify({ status, ...reply }) };
  const { data, stale, cached, ageMs, encoding } = reply;
  const headers = {
    "x-dister-cluster": cluster || "none",
    ...(logId !== undefined && { "x-dister-logid": String(logId) }),
    ...(stale && { "x-dister-stale": String(ageMs ?? "unknown") }),
    ...(cached && { "x-dister-cached": String(ageMs) }),
    ...(encoding && { "content-type": "application/octet-stream" }),
  };
  if (data === null) return { status: 204, headers, body: null };
  return { status, headers, body: operation === "kv.value" ? (data as string) : JSON.stringify(data) };
}
