import { DisterError, isOperationName, type LogId, type NodeInfo, ROUTES, type Scheduler } from "@dister/types";
import { parseOrThrow } from "@dister/types/schemas";
import { z } from "zod";
import type { Accounts } from "../dispatch/accounts.ts";
import { CallAccount } from "../dispatch/call-account.ts";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import { encodeInSlices, isSmall } from "../dispatch/json-chunks.ts";
import { countValues } from "../dispatch/json-text.ts";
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
  readonly accounts: Accounts;
  /** Resolves when the state of this node includes a log id. */
  readonly applied: (logId: LogId) => Promise<void>;
}

interface Client {
  /** Of its account in a cluster without tokens. */
  readonly name: string;
  /** Unanswered requests by id. */
  readonly open: Map<number, AbortController>;
}

/** The entrance of a member for the requests of client nodes. */
export class ForwardedRequests {
  readonly #parts: ForwardedRequestsParts;
  /** By connection, because a client node can claim the id of another one. */
  readonly #clients = new WeakMap<AbortSignal, Client>();

  constructor(parts: ForwardedRequestsParts) {
    this.#parts = parts;
  }

  /** @throws DisterError `DISTER_ERR_MESSAGE`, `DISTER_ERR_INVALID`, `DISTER_ERR_ROUTE`, and as `applied`. */
  async answer(bytes: Uint8Array, from: NodeInfo, closed: AbortSignal): Promise<Uint8Array> {
    const { head, body } = decodeForwarded(bytes);
    const { operation, query, secret, requestId, attemptId, waitMsMax } = head;
    const route = isOperationName(operation) && ROUTES[operation].routes.find((one) => one === head.route);
    if (!route) throw new DisterError("DISTER_ERR_ROUTE", { method: "operation", path: operation.slice(0, 200) });
    const { dispatcher, applied, accounts } = this.#parts;
    const client = this.#clients.get(closed) ?? { name: `client node at ${from.ip}`, open: new Map() };
    const [{ open }, gone] = [client, new AbortController()];
    const close = (): void =>
      gone.abort(new DisterError("DISTER_ERR_BUSY", { what: "the server", limit: "its accounts" }));
    const account = new CallAccount(accounts, { key: client, close }, bytes.length - body.length);
    let encoded!: Uint8Array;
    const abort = (): void => gone.abort();
    this.#clients.set(closed, client);
    open.set(head.id, gone);
    closed.addEventListener("abort", abort);
    try {
      await applied(head.minLogId);
      await dispatcher.dispatch({
        ...{ operation, route, query, requestId, attemptId, waitMsMax, account },
        caller: { secret, address: from.ip, channel: "peer" },
        withoutStreams: { events: "client nodes poll for events", bytes: "client nodes have no backups, use a server" },
        get signal() {
          return gone.signal;
        },
        body: (limits) => {
          const { bytesMax: allowed } = limits;
          if (body.length > allowed)
            throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "body", bytes: body.length, allowed });
          account.setBody(body.length, { valuesMax: countValues(body, limits) });
          return body.length === 0 ? undefined : body;
        },
        send: async (reply) => {
          encoded = await this.#encode(reply, account);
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
    this.#clients.get(closed)?.open.get(id)?.abort();
  }

  async #encode(reply: Reply, account: CallAccount): Promise<Uint8Array> {
    if (isSmall(reply)) return Buffer.from(JSON.stringify(reply));
    const { scheduler } = this.#parts;
    // Requests that have arrived together compete for their account.
    await scheduler.next(account.caller);
    return Buffer.concat(await encodeInSlices(reply, scheduler, account));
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
