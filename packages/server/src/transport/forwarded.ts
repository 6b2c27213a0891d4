import {
  type Clock,
  DisterError,
  isDisterError,
  LIMITS,
  type LogId,
  type NodeInfo,
  type Scheduler,
} from "@dister/types";
import {
  type AdapterReply,
  type AdapterRequest,
  type AgentNode,
  type Caller,
  type HttpAdapter,
  isOperationName,
  ROUTES,
} from "@dister/types/internal";
import { RequestIdSchema } from "@dister/types/internal/api";
import { asBuffer } from "@dister/types/internal/platform";
import { parseOrThrow } from "@dister/types/internal/schemas";
import * as z from "zod";
import type { Accounts } from "../dispatch/accounts.ts";
import { CallAccount, SMALL_REPLY_BYTES } from "../dispatch/call-account.ts";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import { encodeInSlices, isSmall, MESSAGE_BYTES_MAX } from "../dispatch/json-chunks.ts";
import { countValues } from "../dispatch/json-text.ts";
import { CALLER_GONE, CALLER_MOVED, type Reply } from "../dispatch/request.ts";
import type { Metrics } from "../metrics/metrics.ts";
import { consulRoute } from "../metrics/request-times.ts";
import { type AgentCredentials, AgentSchema } from "../peers/agent-messages.ts";
import { NODE_JSON, parseNodeJson } from "../peers/node-json.ts";
import type { PeerRequest } from "../peers/peer-calls.ts";

const ForwardedSchema = z.object({
  /** Identifies this attempt among those of its client node, so that it can be canceled. */
  id: z.int(),
  operation: z.string(),
  query: z.unknown(),
  secret: z.string().optional(),
  requestId: z.unknown().optional(),
  numberedId: z.unknown().optional(),
  fingerprint: z.int().min(0).optional(),
  attemptId: z.string().optional(),
  waitMsMax: z.number().min(0).optional(),
  /** The zone to prefer in balancing. A server of 0.6.0 ignores it here, but would refuse it in the query. */
  zone: z.string().min(1).max(LIMITS.nameCharsMax).optional(),
  /** The server answers after it has applied this log id, so that the readers of a client node never see an older state. */
  minLogId: z.int().min(0),
});
/** A request that a client node forwards to a server, without its body. */
export type Forwarded = z.output<typeof ForwardedSchema>;

/** The most attempts with an unknown outcome that a further attempt of a Consul write can name. */
export const EARLIER_ATTEMPTS_MAX = 8;

/** A request of the Consul API that a client node relays, without its body. */
const RelayedSchema = z.object({
  id: z.int(),
  method: z.string(),
  url: z.string(),
  secret: z.string().optional(),
  agent: AgentSchema,
  /** If true, a server without a leader refuses the request at once, so that the client node can try another server. */
  needsLeader: z.boolean(),
  /** For a write; see `RelayedAttempt`. */
  attempt: z.object({ id: RequestIdSchema, earlier: z.array(RequestIdSchema).max(EARLIER_ATTEMPTS_MAX) }).optional(),
});
export type Relayed = z.output<typeof RelayedSchema>;

const RequestSchema = z.union([ForwardedSchema, RelayedSchema]);

const RelayedReplySchema = z.object({
  status: z.int(),
  headers: z.record(z.string(), z.string()),
  /** The log id that the server had applied after the request. */
  logId: z.int().min(0),
});

const HEAD_LENGTH_BYTES = 4;

/**
 * Encodes a forwarded request: the length of the head (4 bytes), the head as JSON, and the body. The reply to an API request is a
 * {@link Reply} as JSON. The reply to a relayed Consul request uses this same format.
 */
export function encodeForwarded(
  head: Forwarded | Relayed | z.output<typeof RelayedReplySchema>,
  body: Uint8Array,
): Uint8Array {
  const json = Buffer.from(JSON.stringify(head));
  const length = Buffer.allocUnsafe(HEAD_LENGTH_BYTES);
  length.writeUInt32BE(json.length);
  return Buffer.concat([length, json, body]);
}

interface ForwardedRequestsParts {
  readonly dispatcher: Dispatcher;
  readonly scheduler: Scheduler;
  readonly accounts: Accounts;
  readonly metrics: Pick<Metrics, "request">;
  readonly clock: Pick<Clock, "nowMs">;
  /** Resolves when the state of this node includes a log id. */
  readonly applied: (logId: LogId) => Promise<void>;
  readonly state: { appliedLogId(): LogId };
  /**
   * Returns the adapter for a relayed Consul request.
   * @throws DisterError while this node has no adapter, or no leader although one is needed.
   */
  readonly adapter: (needsLeader: boolean) => Promise<HttpAdapter>;
  readonly agents: {
    identify(agent: AgentCredentials, from: NodeInfo): AgentNode;
    join(agent: AgentCredentials, from: NodeInfo): Promise<string>;
  };
}

interface Client {
  /** The name of the client node's account in a cluster without tokens. */
  readonly name: string;
  /** Unanswered requests by id. */
  readonly open: Map<number, AbortController>;
}

/** What a server knows about a forwarded or relayed request, apart from its head. */
interface Received {
  readonly body: Uint8Array;
  readonly from: NodeInfo;
  readonly caller: Caller;
  readonly account: CallAccount;
  /**
   * Aborts when the client node cancels the request or disconnects. This is the controller, so that its signal is created only if
   * it is used.
   */
  readonly gone: AbortController;
}

/** The transport through which a member receives the requests that client nodes forward. */
export class ForwardedRequests {
  readonly #parts: ForwardedRequestsParts;
  /** The client nodes by their connection. The id is no safe key, because a client node can claim the id of another one. */
  readonly #clients = new WeakMap<AbortSignal, Client>();

  constructor(parts: ForwardedRequestsParts) {
    this.#parts = parts;
  }

  /**
   * Answers a request, which its client node can cancel in the meantime.
   * @throws DisterError if it was not executed: `DISTER_ERR_MESSAGE`, `DISTER_ERR_INVALID`, `DISTER_ERR_ROUTE`, and as `applied` and `adapter`.
   */
  async answer(bytes: Uint8Array, from: NodeInfo, closed: AbortSignal): Promise<Uint8Array> {
    const { scheduler } = this.#parts;
    const { head, body } = decodeForwarded(bytes);
    const client = this.#clients.get(closed) ?? { name: `client node at ${from.ip}`, open: new Map() };
    const gone = new AbortController();
    const abort = (): void => gone.abort(CALLER_GONE);
    const close = (): void =>
      gone.abort(new DisterError("DISTER_ERR_BUSY", { what: "the server", limit: "its accounts" }));
    const account = new CallAccount(this.#parts.accounts, { key: client, close }, bytes.length - body.length);
    const zone = "operation" in head ? head.zone : undefined;
    const caller: Caller = { secret: head.secret, address: from.ip, channel: "peer", zone };
    const received = { body, from, caller, account, gone };
    this.#clients.set(closed, client);
    client.open.set(head.id, gone);
    closed.addEventListener("abort", abort);
    try {
      // After the loss of a server, its client nodes repeat all their waiting requests here. Raft and the heartbeats must not wait for those.
      if (scheduler.isBusy) await scheduler.next(client);
      return await ("operation" in head ? this.#dispatch(head, received) : this.#passToAdapter(head, received));
    } finally {
      closed.removeEventListener("abort", abort);
      if (client.open.get(head.id) === gone) client.open.delete(head.id);
    }
  }

  async #dispatch(head: Forwarded, { body, caller, account, gone }: Received): Promise<Uint8Array> {
    const { operation, query, requestId, numberedId, attemptId, waitMsMax } = head;
    if (!isOperationName(operation))
      throw new DisterError("DISTER_ERR_ROUTE", { method: "operation", path: operation.slice(0, 200) });
    const { dispatcher, applied } = this.#parts;
    let encoded!: Uint8Array;
    await applied(head.minLogId);
    await dispatcher.dispatch({
      operation,
      route: ROUTES[operation].route,
      query,
      requestId,
      numberedId,
      attemptId,
      fingerprint: head.fingerprint,
      waitMsMax,
      caller,
      account,
      withoutStreams: {
        events: "client nodes do not stream events; use long polling, or connect to a server",
        bytes: "a client node cannot create a backup; send the request to a server",
      },
      get signal() {
        return gone.signal;
      },
      body: (limits) => {
        acceptBody(body, { bytesMax: limits.bytesMax, valuesMax: () => countValues(body, limits) }, account);
        return body.length === 0 ? undefined : body;
      },
      send: async (reply) => {
        encoded = await this.#encode(reply, account);
      },
    });
    return encoded;
  }

  /** Answers a request of the Consul API for the node that has relayed it. */
  async #passToAdapter(head: Relayed, { body, from, caller, account, gone }: Received): Promise<Uint8Array> {
    const { method, url, agent } = head;
    const { scheduler, agents, metrics, clock } = this.#parts;
    const startMs = clock.nowMs();
    const answered = { via: "client_node" as const, route: consulRoute(method, url), status: 500, isBlocking: false };
    const request: AdapterRequest = {
      method,
      url,
      headers: {},
      caller: { ...caller, attempt: { ids: head.attempt, hasMoved: () => gone.signal.reason === CALLER_MOVED } },
      signal: gone.signal,
      node: agents.identify(agent, from),
      joinAgent: () => agents.join(agent, from),
      admit: (name, effect) => account.open(name, effect),
      hold: () => {
        answered.isBlocking = true;
        account.wait();
      },
      body: async (bytesMax) => acceptBody(body, { bytesMax, valuesMax: () => body.length }, account),
      turn: async () => scheduler.next(account.caller),
    };
    try {
      const adapter = await this.#parts.adapter(head.needsLeader);
      const reply = await adapter.handle(request);
      answered.status = reply.status;
      return await this.#encodeRelayed(reply, account).catch((error: unknown) => {
        const failure = adapter.errorReply(error);
        answered.status = failure.status;
        account.sent();
        return this.#encodeRelayed(failure, account);
      });
    } catch (error) {
      if (isDisterError(error)) answered.status = error.httpStatus;
      throw error;
    } finally {
      if (gone.signal.aborted) answered.status = CALLER_GONE.httpStatus;
      metrics.request(answered, (clock.nowMs() - startMs) / 1_000);
      account.end();
    }
  }

  async #encodeRelayed({ status, headers, body }: AdapterReply, account: CallAccount): Promise<Uint8Array> {
    const { scheduler, state } = this.#parts;
    const head = { status, headers, logId: state.appliedLogId() };
    if (body instanceof Uint8Array) return encodeForwarded(head, body);
    const parts: string[] = [];
    let bytes = 0;
    for (const part of body) {
      const added = Buffer.byteLength(part);
      parts.push(part);
      bytes += added;
      if (bytes > MESSAGE_BYTES_MAX) {
        const field = "reply through a client node (ask for less, or a server)";
        throw new DisterError("DISTER_ERR_TOO_LARGE", { field, bytes, allowed: MESSAGE_BYTES_MAX });
      }
      if (bytes > SMALL_REPLY_BYTES) account.sending(added);
      if (scheduler.isBusy) await scheduler.next(account.caller);
    }
    return encodeForwarded(head, Buffer.from(parts.join("")));
  }

  /** Handles `client.cancel`. */
  cancel({ id, hasMoved }: PeerRequest<"client.cancel">, closed: AbortSignal): void {
    const gone = this.#clients.get(closed)?.open.get(id);
    gone?.abort(hasMoved ? CALLER_MOVED : CALLER_GONE);
  }

  async #encode(reply: Reply, account: CallAccount): Promise<Uint8Array> {
    if (isSmall(reply)) return Buffer.from(JSON.stringify(reply));
    const { scheduler } = this.#parts;
    // Yield first, so that requests that arrived together take turns within their account.
    await scheduler.next(account.caller);
    return Buffer.concat(await encodeInSlices(reply, scheduler, account));
  }
}

function acceptBody(
  body: Uint8Array,
  limits: { bytesMax: number; valuesMax: () => number },
  account: CallAccount,
): Uint8Array {
  const { bytesMax: allowed } = limits;
  if (body.length > allowed)
    throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "body", bytes: body.length, allowed });
  account.setBody(body.length, { valuesMax: limits.valuesMax() });
  return body;
}

export function decodeForwarded(bytes: Uint8Array): { head: Forwarded | Relayed; body: Uint8Array } {
  return decodeHead(bytes, RequestSchema);
}

export function decodeRelayedReply(bytes: Uint8Array): AdapterReply & { readonly logId: LogId } {
  const { head, body } = decodeHead(bytes, RelayedReplySchema);
  return { ...head, body };
}

function decodeHead<Head>(bytes: Uint8Array, schema: z.ZodType<Head>): { head: Head; body: Uint8Array } {
  const buffer = asBuffer(bytes);
  let json: unknown;
  let end: number;
  try {
    end = HEAD_LENGTH_BYTES + buffer.readUInt32BE();
    json = parseNodeJson(buffer.subarray(HEAD_LENGTH_BYTES, end), NODE_JSON);
  } catch (cause) {
    throw new DisterError("DISTER_ERR_MESSAGE", { reason: "not a forwarded request" }, { cause });
  }
  return { head: parseOrThrow(schema, json, "request"), body: buffer.subarray(end) };
}
