import { RequestNumbers } from "@dister/model/access";
import { type Clock, DisterError, isDisterError, type LogId, type NodeId } from "@dister/types";
import {
  type ApiError,
  type OperationName,
  type OperationQuery,
  type OperationReply,
  onlyReads,
  ROUTES,
  type TxnCommand,
} from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { decodeBody } from "../dispatch/input.ts";
import type { ApiRequest, Reply } from "../dispatch/request.ts";
import { callersIdOf } from "../dispatch/request-id.ts";
import { classifyError, retryUntilKnown } from "../gateway/retry.ts";
import { CLIENT_ATTEMPT_MS } from "../peers/client-messages.ts";
import { encodeForwarded, type Forwarded, type Relayed } from "../transport/forwarded.ts";
import type { CallOptions, Servers } from "./servers.ts";

/**
 * Time limit for requests that must not be repeated, in milliseconds: a membership change takes two log writes and a
 * hop to the leader.
 */
const SINGLE_ATTEMPT_MS = 6_000;
/**
 * A request leaves a silent server at most this often. Its later attempts wait, because a large request on a slow network makes every
 * server seem silent.
 */
export const MOVES_MAX = 2;
const NO_BODY = new Uint8Array(0);

/** A request for a server. */
interface Outgoing extends Pick<ApiRequest, "operation" | "query" | "numberedId" | "fingerprint"> {
  readonly secret: string | undefined;
  readonly body?: Uint8Array;
  readonly requestId?: unknown;
  /** The zone to prefer in balancing. */
  readonly zone?: string | undefined;
  /** Set for a long poll: how long the server may hold the request, and the signal that cancels the wait. */
  readonly wait?: { readonly ms: number; readonly signal: AbortSignal } | undefined;
  /** Time limit for all attempts together, in milliseconds. Default: the configured limit. */
  readonly holdMs?: number;
}

interface ForwarderParts {
  readonly servers: Pick<Servers, "ranked" | "recordFailure" | "unavailable" | "call" | "holdMs">;
  /** Preferred server for writes. */
  readonly leader: () => NodeId | null;
  /**
   * Returns the log id that a server must have applied before it answers a forwarded request. Writes do not need this minimum,
   * because the log already orders them after all earlier writes.
   */
  readonly minLogId: () => LogId;
  readonly clock: Clock;
  /**
   * The common part of all request ids that this node generates for forwarded writes. It must differ between nodes, and between
   * restarts of one node.
   */
  readonly session: string;
}

/**
 * Carries the requests of a client node to servers. {@link send} forwards an operation of the API, and tries another server if
 * the first fails and the operation is safe to repeat. The class `Relay` chooses servers itself, and uses only {@link exchange}.
 */
export class Forwarder {
  readonly #parts: ForwarderParts;
  readonly #requests: RequestNumbers;
  #lastId = 0;

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
    this.#requests = new RequestNumbers(parts.session);
  }

  /**
   * Forwards a request and returns the server's reply. An error that every server would return is returned as a reply, too.
   * @throws DisterError `DISTER_ERR_NO_SERVER` or `DISTER_ERR_NO_LEADER` if the request was certainly not executed;
   * `DISTER_ERR_UNKNOWN_OUTCOME`, with the request id for a retry, if it may have been executed.
   */
  send(request: Outgoing): Promise<Reply> {
    if (ROUTES[request.operation].effect !== "command" || callersIdOf(request) !== undefined)
      return this.#send(request);
    return this.#requests.run((attemptId) => this.#send(request, attemptId));
  }

  /** As {@link send}, for a read that this node needs itself. */
  read<Name extends OperationName>(
    operation: Name,
    query: { readonly [Field in keyof OperationQuery<Name>]: string },
    more: Pick<Outgoing, "secret" | "wait" | "holdMs">,
  ): Promise<Reply<OperationReply<Name>>> {
    return this.send({ operation, query, ...more }) as Promise<Reply<OperationReply<Name>>>;
  }

  /**
   * Carries one request to one server, and returns the encoded reply. A server that fails is ranked last for a while.
   * The server is told to cancel the request when the signal aborts, and when this node stops waiting for the reply.
   * @throws DisterError `DISTER_ERR_NO_SERVER` if the request was not sent, else the error of the call.
   */
  async exchange(
    server: NodeId,
    head: Omit<Forwarded, "id"> | Omit<Relayed, "id">,
    { body, signal, ...options }: CallOptions & { body: Uint8Array; signal: AbortSignal | undefined },
  ): Promise<Uint8Array> {
    const { servers } = this.#parts;
    const id = ++this.#lastId;
    const cancel = (hasMoved: boolean): void =>
      void servers.call(server, "client.cancel", { id, hasMoved }).catch(() => undefined);
    const leave = (): void => cancel(false);
    signal?.addEventListener("abort", leave);
    try {
      return await servers.call(server, "client.request", encodeForwarded({ ...head, id }, body), options);
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_TIMEOUT")) cancel(true);
      servers.recordFailure(server, error);
      const isUnsent = isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE") && error.effect === "none";
      throw isUnsent ? servers.unavailable(error) : error;
    } finally {
      signal?.removeEventListener("abort", leave);
    }
  }

  #send(request: Outgoing, attemptId?: string): Promise<Reply> {
    const { servers, clock, leader, minLogId } = this.#parts;
    const { body = NO_BODY, wait, holdMs = servers.holdMs, ...head } = request;
    const { effect } = ROUTES[request.operation];
    const isOnce = effect === "once";
    const waitMs = wait?.ms ?? 0;
    const waitEndMs = clock.nowMs() + waitMs;
    const requestId = callersIdOf(request) ?? attemptId ?? String(this.#lastId);
    let attemptCount = 0;
    const attempt = async (deadlineMs: number): Promise<Reply> => {
      if (wait?.signal.aborted) throw new DisterError("DISTER_ERR_CANCELED");
      const [server] = effect === "read" ? servers.ranked(readKey(request)) : servers.ranked(requestId, leader());
      if (server === undefined) throw servers.unavailable();
      // Wait at least 1 ms, so that a retry produces the same command. A lock claim without a wait is a different command.
      const waitMsMax = wait && Math.max(1, Math.ceil(waitEndMs - clock.nowMs()));
      const attemptMs = (waitMsMax ?? 0) + CLIENT_ATTEMPT_MS;
      const timeoutMs = isOnce ? SINGLE_ATTEMPT_MS : Math.max(1, Math.min(attemptMs, deadlineMs - clock.nowMs()));
      // The log id is read for each attempt, because the cluster can be replaced in between.
      const sent = { ...head, attemptId, minLogId: effect === "command" ? 0 : minLogId(), waitMsMax };
      const canMove = !isOnce && attemptCount++ < MOVES_MAX;
      const timing = { timeoutMs, waitMs: waitMsMax, isUrgent: effect === "command", canMove };
      const bytes = await this.exchange(server, sent, { body, signal: wait?.signal, ...timing }).catch((error) => {
        throw isDisterError(error, "DISTER_ERR_ROUTE") ? olderServerError(error, request.operation) : error;
      });
      return this.#unlessServerFailed(server, JSON.parse(Buffer.from(bytes).toString()), isOnce);
    };
    const isRead = effect === "read" || effect === "renewal";
    const reply = retryUntilKnown({
      clock,
      holdMs: holdMs + waitMs,
      requestId,
      isRead,
      isRepeatable: !isOnce,
      attempt,
    });
    if (request.operation !== "txn.run") return reply;
    // An unknown outcome means that a write may have happened, so a transaction that only reads reports a timeout instead. That
    // is decided after the failure, so that a client node does not have to parse every transaction that it forwards.
    return reply.catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME") || !isReadOnlyTxn(body)) throw error;
      throw new DisterError("DISTER_ERR_TIMEOUT", { what: ROUTES[request.operation].route, timeoutMs: holdMs });
    });
  }

  /**
   * Returns the reply of a server. If the reply is an error that a retry at another server could avoid, throws that error
   * instead.
   */
  #unlessServerFailed(server: NodeId, reply: Reply, isOnce: boolean): Reply {
    const error = reply.status < 500 || reply.body.code === undefined ? undefined : replyError(reply.body);
    // For a membership change, "peer unreachable" can refer to the node that the request names. The server itself has not failed.
    if (error === undefined || (isOnce && error.code === "DISTER_ERR_PEER_UNREACHABLE")) return reply;
    if (this.#parts.servers.recordFailure(server, error) && classifyError(error) !== "final") throw error;
    return reply;
  }
}

/**
 * Returns the key by which a server is chosen for a read. Equal reads get the same key, and so do all requests of one subscriber.
 */
function readKey({ query }: Outgoing): string {
  return (query as { subscriber?: string }).subscriber ?? JSON.stringify(query);
}

/**
 * Parses the body of a transaction, and returns true if the transaction only reads keys.
 * @throws DisterError if the body is not a valid transaction. A server would reject it with the same error.
 */
function isReadOnlyTxn(body: Uint8Array): boolean {
  const { limits, parse } = operationNamed("txn.run").body!;
  return onlyReads(parse(decodeBody(body, limits), {}) as TxnCommand);
}

/** Returns the data of a reply, or throws its error. */
export function replyData<T>(reply: Reply<T>): T {
  if (reply.body.code !== undefined) throw replyError(reply.body);
  return reply.body.data;
}

/** This node knows the operation, so a server that does not is older. */
function olderServerError({ code, details }: DisterError, operation: OperationName): DisterError {
  const message = `the server of this client node is too old for ${ROUTES[operation].route}; upgrade all members, then run \`dister upgrade finish\``;
  return new DisterError(code, details, { message });
}

function replyError({ code, detail: message, details }: ApiError): DisterError {
  // Report a stopping server as "no server". It has certainly not executed the request, so another server can.
  return new DisterError(code === "DISTER_ERR_STOPPED" ? "DISTER_ERR_NO_SERVER" : code, details, { message });
}
