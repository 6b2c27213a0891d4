import { RequestNumbers } from "@dister/model";
import { type Clock, DisterError, type ErrorCode, isDisterError, type LogId, type NodeId } from "@dister/types";
import type { ApiReply } from "@dister/types/schemas";
import { classifyError, retryUntilKnown } from "../gateway/retry.ts";
import { CLIENT_ATTEMPT_MS } from "../peers/client-messages.ts";
import { decodeForwarded, encodeForwarded, type ForwardedReply, type ForwardedRequest } from "./forwarded.ts";
import type { Servers } from "./servers.ts";

/**
 * Time limit for requests that must not be repeated, in milliseconds: a membership change takes two log writes and a
 * hop to the leader.
 */
const SINGLE_ATTEMPT_MS = 6_000;

const READS = new Set(["GET", "HEAD"]);
/** Writes with a request id, which the state machine applies only once however often they are sent. */
const REPEATABLE = /^\/(?:kv|service|txn|lease|lock|role)(?:[/?]|$)/;

type Request = Omit<ForwardedRequest, "minLogId"> & { readonly waitMs?: number; readonly holdMs?: number };

/**
 * Forwards HTTP requests of a client node to a server, and to another one if that fails. Repeatable requests are
 * retried until their outcome is known or the time limit is reached; others only if they were certainly not executed.
 */
export class Forwarder {
  readonly #servers: Pick<Servers, "ranked" | "recordFailure" | "unavailable" | "call" | "holdMs">;
  readonly #leader: () => NodeId | null;
  readonly #minLogId: () => LogId;
  readonly #clock: Clock;
  readonly #requests: RequestNumbers;

  /**
   * @param parts.leader - preferred server for writes.
   * @param parts.minLogId - log id that a server must have applied before it answers a read.
   * @param parts.session - unique for each start of any node.
   */
  constructor(parts: {
    servers: Pick<Servers, "ranked" | "recordFailure" | "unavailable" | "call" | "holdMs">;
    leader: () => NodeId | null;
    minLogId: () => LogId;
    clock: Clock;
    session: string;
  }) {
    this.#servers = parts.servers;
    this.#leader = parts.leader;
    this.#minLogId = parts.minLogId;
    this.#clock = parts.clock;
    this.#requests = new RequestNumbers(parts.session);
  }

  /**
   * @param request.waitMs - additional time for which the server may hold the request.
   * @param request.holdMs - time limit for all attempts; default: as configured.
   * @throws DisterError if certainly not executed: `DISTER_ERR_NO_SERVER`, `DISTER_ERR_NO_LEADER`; if the outcome is
   *   unknown: `DISTER_ERR_UNKNOWN_OUTCOME`, with the request id for a retry.
   */
  send(request: Request): Promise<ForwardedReply> {
    const id = request.headers["x-request-id"];
    if (id !== undefined || READS.has(request.method)) return this.#send(request, id ?? "of a read");
    return this.#requests.run((requestId) => this.#send(request, requestId));
  }

  async #send(request: Request, requestId: string): Promise<ForwardedReply> {
    const { waitMs = 0, holdMs = this.#servers.holdMs, ...rest } = request;
    const isRead = READS.has(request.method);
    const isRepeatable = isRead || REPEATABLE.test(request.url);
    const headers = isRead ? request.headers : { ...request.headers, "x-request-id": requestId };
    const bytes = encodeForwarded({ ...rest, headers, minLogId: isRead ? this.#minLogId() : 0 });
    const attemptMs = waitMs + (isRepeatable ? CLIENT_ATTEMPT_MS : SINGLE_ATTEMPT_MS);
    return retryUntilKnown({
      clock: this.#clock,
      holdMs: holdMs + waitMs,
      requestId,
      isRead,
      isRepeatable,
      attempt: (deadlineMs) => {
        const [server] = this.#servers.ranked(isRead ? request.url : requestId, isRead ? null : this.#leader());
        const leftMs = isRepeatable ? deadlineMs - this.#clock.nowMs() : attemptMs;
        return this.#attempt(server, bytes, Math.max(1, Math.min(attemptMs, leftMs)));
      },
    });
  }

  async #attempt(server: NodeId | undefined, bytes: Uint8Array, timeoutMs: number): Promise<ForwardedReply> {
    if (server === undefined) throw this.#servers.unavailable();
    try {
      const reply = decodeForwarded<ForwardedReply>(
        await this.#servers.call(server, "client.request", bytes, timeoutMs),
      );
      const error = reply.status < 500 ? undefined : errorOf(reply);
      if (error === undefined || !this.#servers.recordFailure(server, error) || classifyError(error) === "final")
        return reply;
      throw error;
    } catch (error) {
      this.#servers.recordFailure(server, error);
      const isUnsent = isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE") && error.effect === "none";
      throw isUnsent ? this.#servers.unavailable(error) : error;
    }
  }
}

/** Error in a reply of the API, undefined for none. */
export function errorOf({ status, body }: ForwardedReply): DisterError | undefined {
  if (status < 400) return undefined;
  // The reply to HEAD has no body.
  const { code, message } = JSON.parse(Buffer.from(body).toString("utf8") || "{}") as ApiReply;
  // A stopping server has certainly not executed the request, so another one can.
  const known = code === "DISTER_ERR_STOPPED" ? "DISTER_ERR_NO_SERVER" : ((code ?? "DISTER_ERR_INTERNAL") as ErrorCode);
  return new DisterError(known, {}, { message });
}

/** Data in a reply of the API. */
export function dataOf({ body }: ForwardedReply): unknown {
  return (JSON.parse(Buffer.from(body).toString("utf8")) as ApiReply).data;
}
