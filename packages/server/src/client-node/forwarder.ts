import { RequestNumbers } from "@dister/model";
import {
  type Clock,
  DisterError,
  isDisterError,
  type LogId,
  type NodeId,
  type OperationName,
  type OperationQuery,
  type OperationReply,
  ROUTES,
} from "@dister/types";
import type { ApiRequest, Reply } from "../dispatch/request.ts";
import { classifyError, retryUntilKnown } from "../gateway/retry.ts";
import { CLIENT_ATTEMPT_MS } from "../peers/client-messages.ts";
import { encodeForwarded } from "../transport/forwarded.ts";
import type { Servers } from "./servers.ts";

/**
 * Time limit for requests that must not be repeated, in milliseconds: a membership change takes two log writes and a
 * hop to the leader.
 */
const SINGLE_ATTEMPT_MS = 6_000;
const NO_BODY = new Uint8Array(0);

/** A request for a server. */
interface Outgoing extends Pick<ApiRequest, "operation" | "route" | "query"> {
  readonly secret: string | undefined;
  readonly body?: Uint8Array;
  readonly requestId?: string | undefined;
  /** For a request that the server can hold: for how long, and the signal that ends the wait. */
  readonly wait?: { readonly ms: number; readonly signal: AbortSignal } | undefined;
  /** Time limit for all attempts; default: as configured. */
  readonly holdMs?: number;
  /** Makes one attempt, at this server, with all of the time. */
  readonly server?: NodeId;
}

interface ForwarderParts {
  readonly servers: Pick<Servers, "ranked" | "recordFailure" | "unavailable" | "call" | "holdMs">;
  /** Preferred server for writes. */
  readonly leader: () => NodeId | null;
  /** Log id that a server must have applied before it answers. A command follows the earlier ones in the log anyway. */
  readonly minLogId: () => LogId;
  readonly clock: Clock;
  /** Unique for each start of any node. */
  readonly session: string;
}

/** Forwards requests of a client node to a server, and to another one if that fails and their effect allows it. */
export class Forwarder {
  readonly #parts: ForwarderParts;
  readonly #requests: RequestNumbers;
  #lastId = 0;

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
    this.#requests = new RequestNumbers(parts.session);
  }

  /**
   * Returns the reply of a server, also one with an error that every server would return.
   * @throws DisterError if certainly not executed: `DISTER_ERR_NO_SERVER`, `DISTER_ERR_NO_LEADER`; if the outcome is
   *   unknown: `DISTER_ERR_UNKNOWN_OUTCOME`, with the request id for a retry.
   */
  send(request: Outgoing): Promise<Reply> {
    if (ROUTES[request.operation].effect !== "command" || request.requestId !== undefined) return this.#send(request);
    return this.#requests.run((attemptId) => this.#send(request, attemptId));
  }

  /** As {@link send}, for a read that this node needs itself. */
  read<Name extends OperationName>(
    operation: Name,
    query: { readonly [Field in keyof OperationQuery<Name>]: string },
    more: Pick<Outgoing, "secret" | "wait" | "holdMs" | "server">,
  ): Promise<Reply<OperationReply<Name>>> {
    return this.send({ operation, route: ROUTES[operation].routes[0], query, ...more }) as Promise<
      Reply<OperationReply<Name>>
    >;
  }

  #send(request: Outgoing, attemptId?: string): Promise<Reply> {
    const { servers, clock, leader, minLogId } = this.#parts;
    const { body = NO_BODY, wait, holdMs = servers.holdMs, server: only, ...head } = request;
    const { effect } = ROUTES[request.operation];
    const isOnce = effect === "once";
    const waitMs = wait?.ms ?? 0;
    const waitEndMs = clock.nowMs() + waitMs;
    const requestId = request.requestId ?? attemptId ?? String(this.#lastId);
    const attempt = (deadlineMs: number): Promise<Reply> => {
      const id = ++this.#lastId;
      // At least 1, so that a repeated command is the same one: a claim that does not wait is another.
      const waitMsMax = wait && Math.max(1, Math.ceil(waitEndMs - clock.nowMs()));
      // For each attempt, because the cluster can be replaced in between.
      const bytes = encodeForwarded(
        { ...head, attemptId, minLogId: effect === "command" ? 0 : minLogId(), id, waitMsMax },
        body,
      );
      const [server] = effect === "read" ? servers.ranked(readKey(request)) : servers.ranked(requestId, leader());
      const attemptMs = (waitMsMax ?? 0) + (only === undefined ? CLIENT_ATTEMPT_MS : holdMs);
      const timeoutMs = isOnce ? SINGLE_ATTEMPT_MS : Math.min(attemptMs, deadlineMs - clock.nowMs());
      return this.#attempt(only ?? server, { id, bytes, timeoutMs: Math.max(1, timeoutMs), isOnce }, wait?.signal);
    };
    if (only !== undefined) return attempt(Number.POSITIVE_INFINITY);
    const isRead = effect === "read" || effect === "renewal";
    return retryUntilKnown({
      clock,
      holdMs: holdMs + waitMs,
      requestId,
      isRead,
      isRepeatable: !isOnce,
      attempt,
    });
  }

  async #attempt(
    server: NodeId | undefined,
    { id, bytes, timeoutMs, isOnce }: { id: number; bytes: Uint8Array; timeoutMs: number; isOnce: boolean },
    signal: AbortSignal | undefined,
  ): Promise<Reply> {
    const { servers } = this.#parts;
    if (signal?.aborted) throw new DisterError("DISTER_ERR_CANCELED");
    if (server === undefined) throw servers.unavailable();
    const cancel = (): void => void servers.call(server, "client.cancel", { id }).catch(() => undefined);
    signal?.addEventListener("abort", cancel);
    let reply: Reply;
    try {
      reply = JSON.parse(Buffer.from(await servers.call(server, "client.request", bytes, timeoutMs)).toString());
    } catch (error) {
      if (signal !== undefined && isDisterError(error, "DISTER_ERR_TIMEOUT")) cancel();
      servers.recordFailure(server, error);
      const isUnsent = isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE") && error.effect === "none";
      throw isUnsent ? servers.unavailable(error) : error;
    } finally {
      signal?.removeEventListener("abort", cancel);
    }
    const error = reply.status < 500 ? undefined : replyError(reply);
    // The unreachable peer can be the one that the request names, as for a new member.
    if (error === undefined || (isOnce && error.code === "DISTER_ERR_PEER_UNREACHABLE")) return reply;
    if (servers.recordFailure(server, error) && classifyError(error) !== "final") throw error;
    return reply;
  }
}

/** Equal reads go to the same server, and so do the acknowledgments of one follower. */
function readKey({ query }: Outgoing): string {
  return (query as { follower?: string }).follower ?? JSON.stringify(query);
}

/** Returns the data of a reply, or throws its error. */
export function replyData<T>(reply: Reply<T>): T {
  if (reply.body.result === 0) throw replyError(reply);
  return reply.body.data;
}

function replyError({ body: { code = "DISTER_ERR_INTERNAL", message, details } }: Reply): DisterError {
  // A stopping server has certainly not executed the request, so another one can.
  return new DisterError(code === "DISTER_ERR_STOPPED" ? "DISTER_ERR_NO_SERVER" : code, details, { message });
}
