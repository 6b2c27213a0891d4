import { DisterError, isOperationName, type LogId, type NodeInfo, ROUTES, type Scheduler } from "@dister/types";
import { parseOrThrow } from "@dister/types/schemas";
import { z } from "zod";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import { charsOf, encodeInSlices, isSmall } from "../dispatch/json-chunks.ts";
import type { Reply } from "../dispatch/request.ts";

const ForwardedSchema = z.object({
  /** Unique among the attempts of its client node. */
  id: z.int(),
  route: z.string(),
  operation: z.string(),
  query: z.unknown(),
  secret: z.string().optional(),
  requestId: z.unknown().optional(),
  attemptId: z.string().optional(),
  waitMsMax: z.number().min(0).optional(),
  /** The server answers after it has applied this log id, so that the readers of a client node never see an older state. */
  minLogId: z.int().min(0),
});
/** A request that a client node forwards to a server, without its body. */
export type Forwarded = z.output<typeof ForwardedSchema>;

const HEAD_LENGTH_BYTES = 4;
/** Replies to reads that are encoded at the same time. More of them would delay all other calls of their connections. */
const REPLIES_CHARS_MAX = 16 * 1024 * 1024;

/** Format: length of the head (4 bytes), head as JSON, body. The reply is a {@link Reply} as JSON. */
export function encodeForwarded(head: Forwarded, body: Uint8Array): Uint8Array {
  const json = Buffer.from(JSON.stringify(head));
  const length = Buffer.allocUnsafe(HEAD_LENGTH_BYTES);
  length.writeUInt32BE(json.length);
  return Buffer.concat([length, json, body]);
}

interface ForwardedRequestsParts {
  readonly dispatcher: Dispatcher;
  readonly scheduler: Scheduler;
  /** Resolves when the state of this node includes a log id. */
  readonly applied: (logId: LogId) => Promise<void>;
}

/** The entrance of a member for the requests of client nodes. */
export class ForwardedRequests {
  readonly #parts: ForwardedRequestsParts;
  /** Unanswered requests by connection and id: a client node can claim the id of another one. */
  readonly #open = new WeakMap<AbortSignal, Map<number, AbortController>>();
  #encodingChars = 0;

  constructor(parts: ForwardedRequestsParts) {
    this.#parts = parts;
  }

  /** @throws DisterError `DISTER_ERR_MESSAGE`, `DISTER_ERR_INVALID`, `DISTER_ERR_ROUTE`, and as `applied`. */
  async answer(bytes: Uint8Array, from: NodeInfo, closed: AbortSignal): Promise<Uint8Array> {
    const { head, body } = decodeForwarded(bytes);
    const { operation, query, secret, requestId, attemptId, waitMsMax } = head;
    const route = isOperationName(operation) && ROUTES[operation].routes.find((one) => one === head.route);
    if (!route) throw new DisterError("DISTER_ERR_ROUTE", { method: "operation", path: operation.slice(0, 200) });
    const { dispatcher, applied } = this.#parts;
    const [open, gone] = [this.#open.get(closed) ?? new Map<number, AbortController>(), new AbortController()];
    let encoded!: Uint8Array;
    const abort = (): void => gone.abort();
    this.#open.set(closed, open.set(head.id, gone));
    closed.addEventListener("abort", abort);
    try {
      await applied(head.minLogId);
      await dispatcher.dispatch({
        ...{ operation, route, query, requestId, attemptId, waitMsMax },
        caller: { secret, address: from.ip, channel: "peer" },
        withoutStreams: { events: "client nodes poll for events", bytes: "client nodes have no backups, use a server" },
        get signal() {
          return gone.signal;
        },
        body: ({ bytesMax }) => {
          if (body.length <= bytesMax) return body.length === 0 ? undefined : body;
          throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "body", bytes: body.length, allowed: bytesMax });
        },
        send: async (reply) => {
          encoded = await this.#encode(reply, ROUTES[operation].effect === "read");
        },
      });
      return encoded;
    } finally {
      closed.removeEventListener("abort", abort);
      if (open.get(head.id) === gone) open.delete(head.id);
    }
  }

  /** Ends a request whose caller has left its client node. */
  cancel(id: number, closed: AbortSignal): void {
    this.#open.get(closed)?.get(id)?.abort();
  }

  /** @throws DisterError `DISTER_ERR_TOO_LARGE`; `DISTER_ERR_BUSY` only for a read, which can be repeated. */
  async #encode(reply: Reply, isRead: boolean): Promise<Uint8Array> {
    if (isSmall(reply)) return Buffer.from(JSON.stringify(reply));
    const { scheduler } = this.#parts;
    const chars = charsOf(reply);
    if (isRead && this.#encodingChars > 0 && this.#encodingChars + chars > REPLIES_CHARS_MAX) {
      throw new DisterError("DISTER_ERR_BUSY", { what: "sending large replies", limit: `${REPLIES_CHARS_MAX} bytes` });
    }
    this.#encodingChars += chars;
    try {
      // Requests that have arrived together compete for the limit.
      await scheduler.next();
      return Buffer.concat(await encodeInSlices(reply, scheduler));
    } finally {
      this.#encodingChars -= chars;
    }
  }
}

export function decodeForwarded(bytes: Uint8Array): { head: Forwarded; body: Uint8Array } {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let json: unknown;
  let end: number;
  try {
    end = HEAD_LENGTH_BYTES + buffer.readUInt32BE();
    json = JSON.parse(buffer.toString("utf8", HEAD_LENGTH_BYTES, end));
  } catch (cause) {
    throw new DisterError("DISTER_ERR_MESSAGE", { reason: "not a forwarded request" }, { cause });
  }
  return { head: parseOrThrow(ForwardedSchema, json, "request"), body: buffer.subarray(end) };
}
