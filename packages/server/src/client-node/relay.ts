import { type OpenRequest, RequestNumbers } from "@dister/model/access";
import { type Clock, DisterError, type NodeId } from "@dister/types";
import type { AdapterReply, RelayedRequest } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { AgentLink } from "../features/agents/agent.ts";
import { classifyError, retryPauseMs, unknownOutcome } from "../gateway/retry.ts";
import type { AgentCredentials } from "../peers/agent-messages.ts";
import type { AgentCall, PeerReply, PeerRequest } from "../peers/peer-calls.ts";
import { decodeRelayedReply, EARLIER_ATTEMPTS_MAX } from "../transport/forwarded.ts";
import type { ClientReads } from "./client-reads.ts";
import { type Forwarder, MOVES_MAX } from "./forwarder.ts";
import type { Servers } from "./servers.ts";

/** Time limit for one request of the Consul API at one server, in addition to its wait, in milliseconds. */
const ATTEMPT_MS = 8_000;

interface RelayParts {
  readonly self: NodeId;
  readonly servers: Pick<Servers, "ranked" | "call" | "recordFailure" | "unavailable" | "holdMs" | "isOfThisRelease">;
  readonly forwarder: Pick<Forwarder, "exchange">;
  readonly reads: Pick<ClientReads, "answered">;
  /** The server that gets the heartbeats of this node. */
  readonly followed: () => NodeId | null;
  readonly credentials: () => Promise<AgentCredentials>;
  readonly clock: Clock;
  /** The common part of the request ids of Consul's writes. It must differ between nodes, and between restarts of one node. */
  readonly session: string;
}

/** The attempts of one request so far. */
interface Attempts {
  count: number;
  /** The ids of the attempts that may still write. The next attempt makes its server end them first. */
  unknown: OpenRequest[];
}

/**
 * Chooses the server for the calls of a client node's agent, and for the requests of its Consul API. The calls go where the
 * heartbeats go, because two servers can see a machine at different addresses. The requests all go to the same server until it
 * fails, because a server can keep a node's changes in order only if it receives all of them.
 *
 * Each attempt of a write has a request id. A later attempt names the earlier ones, so that a server which was only paused cannot
 * apply its copy afterward (`dispatch/relayed-writes.ts`).
 */
export class Relay implements AgentLink {
  readonly #parts: RelayParts;
  readonly #requests: RequestNumbers;
  #server: NodeId | null = null;

  constructor(parts: RelayParts) {
    this.#parts = parts;
    this.#requests = new RequestNumbers(parts.session);
  }

  async call<N extends AgentCall>(name: N, request: PeerRequest<N>): Promise<PeerReply<N>> {
    const { self, servers, followed } = this.#parts;
    const [server] = servers.ranked(self, followed());
    if (server === undefined) throw servers.unavailable();
    return servers.call(server, name, request, { canMove: true }).catch((error: unknown) => {
      servers.recordFailure(server, error);
      throw error;
    });
  }

  /**
   * Sends a Consul request; see `AdapterRelay.send`. It first asks each server to answer only if it knows a leader. If none does,
   * it lets one server wait for a leader.
   */
  async send(request: RelayedRequest): Promise<AdapterReply> {
    const attempts: Attempts = { count: 0, unknown: [] };
    let isKnown = false;
    try {
      const reply = await this.#send(request, attempts);
      // A server refuses a request at a limit before it learns what the earlier attempts have done.
      if (reply.status === 429 && attempts.unknown.length > 1 && request.repeatUrl === undefined)
        throw unknownOutcome("");
      isKnown = reply.status < 500;
      return reply;
    } finally {
      for (const id of attempts.unknown) this.#requests.settle(id, isKnown);
    }
  }

  async #send(request: RelayedRequest, attempts: Attempts): Promise<AdapterReply> {
    const { servers, clock } = this.#parts;
    const startMs = clock.nowMs();
    let endMs = startMs + servers.holdMs;
    let tried = new Set<NodeId>();
    let { url } = request;
    for (;;) {
      if (request.signal.aborted) throw new DisterError("DISTER_ERR_CANCELED");
      const ranked = this.#ranked().filter((id) => attempts.unknown.length === 0 || this.#canRepeat(request, id));
      const server = ranked.find((id) => !tried.has(id)) ?? ranked[0];
      const needsLeader = server !== undefined && !tried.has(server);
      const sentMs = clock.nowMs();
      try {
        if (server === undefined) throw servers.unavailable();
        tried.add(server);
        const reply = await this.#attempt(server, { ...request, url }, { needsLeader, attempts }).finally(() => {
          // If a server held a blocking query for a long time, reset the attempts and the deadline. Such a query can outlast
          // several failures.
          if (request.waitMs === 0 || clock.nowMs() - sentMs < servers.holdMs) return;
          tried = new Set([server]);
          endMs = clock.nowMs() + servers.holdMs;
        });
        if (reply.status < 500 || request.repeatUrl === undefined || !needsLeader) return reply;
      } catch (error) {
        const isInDoubt = attempts.unknown.length > 0 && request.repeatUrl === undefined;
        const failure = isInDoubt ? unknownOutcome("", error) : error;
        if (server !== undefined && !servers.recordFailure(server, error)) throw failure;
        if (classifyError(error) === "unknown" && !this.#canRepeat(request, server!)) throw unknownOutcome("", error);
        const isOver = (!needsLeader && clock.nowMs() >= endMs) || attempts.unknown.length > EARLIER_ATTEMPTS_MAX;
        if (isOver) throw failure;
        const leftMs = endMs - clock.nowMs();
        if (!needsLeader) await sleep(clock, retryPauseMs(servers.holdMs - leftMs, leftMs));
      }
      if (server !== undefined) url = request.repeatUrl?.(clock.nowMs() - startMs) ?? url;
    }
  }

  async #attempt(
    server: NodeId,
    request: RelayedRequest,
    { needsLeader, attempts }: { needsLeader: boolean; attempts: Attempts },
  ): Promise<AdapterReply> {
    const { servers, forwarder, reads, credentials } = this.#parts;
    const { method, url, secret, body, waitMs, signal } = request;
    const head = { method, url, secret, agent: await credentials(), needsLeader };
    const id = request.isCommand ? this.#requests.open() : undefined;
    const attempt = id && { id: id.id, earlier: attempts.unknown.map((one) => one.id).slice(-EARLIER_ATTEMPTS_MAX) };
    // A server of 0.6.0 knows no request ids, so it could apply its copy of a write late.
    const canMove =
      (id === undefined ? request.repeatUrl !== undefined : servers.isOfThisRelease(server)) &&
      attempts.count++ < MOVES_MAX;
    if (id !== undefined) attempts.unknown.push(id);
    const timing = { waitMs, timeoutMs: waitMs + ATTEMPT_MS, canMove };
    const bytes = await forwarder.exchange(server, { ...head, attempt }, { body, signal, ...timing }).catch((error) => {
      if (id !== undefined && classifyError(error) !== "unknown") this.#requests.settle(attempts.unknown.pop()!, true);
      throw error;
    });
    const reply = decodeRelayedReply(bytes);
    reads.answered(reply.logId, request.changes);
    return reply;
  }

  /** True if an attempt at this server can be followed by another one, or can follow one. */
  #canRepeat({ repeatUrl, isCommand }: RelayedRequest, server: NodeId): boolean {
    return repeatUrl !== undefined || (isCommand === true && this.#parts.servers.isOfThisRelease(server));
  }

  #ranked(): NodeId[] {
    const ranked = this.#parts.servers.ranked(this.#parts.self, this.#server);
    this.#server = ranked[0] ?? null;
    return ranked;
  }
}
