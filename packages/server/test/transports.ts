import assert from "node:assert/strict";
import { once } from "node:events";
import { type CallParameters, type OperationName, requestTarget, SOCKET_PROTOCOL } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { WebSocket } from "ws";

/** A call as every transport can send it. */
export interface Sent {
  readonly operation: OperationName;
  readonly query?: CallParameters;
  readonly body?: unknown;
  readonly secret?: string | undefined;
}

/** A reply, or the first value of a stream, without what depends on the transport. */
export interface Received {
  readonly status: number;
  readonly code?: string | undefined;
  readonly data: unknown;
  readonly hasLogId?: boolean;
  /** Only over HTTP. */
  readonly isStale?: true;
}

/** A call under way. `received` never settles if the caller leaves first. */
export interface Started {
  readonly received: Promise<Received>;
  leave(): void;
}

export type Transport = (url: string, sent: Sent) => Promise<Started>;

export const TRANSPORTS = {
  HTTP: overHttp,
  "a WebSocket, by path": (url, sent) => overSocket(url, sent, false),
  "a WebSocket, by name": (url, sent) => overSocket(url, sent, true),
} satisfies Record<string, Transport>;

async function overHttp(url: string, sent: Sent): Promise<Started> {
  const { method, path } = requestTarget(sent.operation, sent.query);
  const { mediaType, stream } = operationNamed(sent.operation);
  const leaving = new AbortController();
  const headers = {
    ...(sent.secret !== undefined && { authorization: `Bearer ${sent.secret}` }),
    ...(sent.body !== undefined && { "content-type": "application/json" }),
  };
  const body = sent.operation === "kv.set" ? String(sent.body) : (JSON.stringify(sent.body) ?? null);
  const receive = async (response: Response): Promise<Received> => {
    const { status } = response;
    assert.equal(response.headers.get("cache-control"), "no-store");
    const hasLogId = response.headers.has("x-dister-logid") && response.headers.has("x-dister-cluster");
    const mark = response.headers.has("x-dister-stale") && { isStale: true as const };
    // To its end: leaving earlier adds a line to the audit trail if the node is still sending.
    if (status === 200 && stream === "bytes") return { status, data: Buffer.from(await response.arrayBuffer()) };
    if (status === 200 && stream === "events") {
      const first = Buffer.from((await response.body!.getReader().read()).value);
      const events = [...first.toString().matchAll(/^data: (.*)$/gm)].map(([, event]) => JSON.parse(event!));
      return { status, data: { events: events.slice(0, 1) } };
    }
    const text = await response.text();
    if (!response.ok) return { status, code: JSON.parse(text).code, data: undefined, hasLogId, ...mark };
    const data = status === 204 ? null : mediaType === undefined ? JSON.parse(text) : text;
    return { status, data, hasLogId, ...mark };
  };
  const received = fetch(url + path, { method, headers, body, signal: leaving.signal }).then(receive);
  return {
    received: received.catch((error: unknown) =>
      leaving.signal.aborted ? new Promise(() => undefined) : Promise.reject(error),
    ),
    leave: () => leaving.abort(),
  };
}

async function overSocket(url: string, sent: Sent, isByName: boolean): Promise<Started> {
  const { operation: op, query, body, secret } = sent;
  const socket = new WebSocket(`${url}/api/v1/ws`, isByName ? [SOCKET_PROTOCOL] : [], {
    headers: secret === undefined ? {} : { authorization: `Bearer ${secret}` },
  });
  await once(socket, "open");
  socket.send(JSON.stringify(isByName ? { id: 1, op, query, body } : { id: 1, ...requestTarget(op, query), body }));
  const received = once(socket, "message").then(([frame]): Received => {
    const { status, code, data, logId, cluster, events } = JSON.parse(String(frame).split("\n")[0]!);
    if (events !== undefined) return { status: 200, data: { events: events.slice(0, 1) } };
    return { status, code, data, hasLogId: logId !== undefined && cluster !== undefined };
  });
  return { received, leave: () => socket.close() };
}
