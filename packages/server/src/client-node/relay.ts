import { sleep } from "@dister/model";
import {
  type AdapterReply,
  type Clock,
  DisterError,
  isDisterError,
  type NodeId,
  type RelayedRequest,
} from "@dister/types";
import type { AgentLink } from "../features/agents/agent.ts";
import { classifyError, RETRY_MS, unknownOutcome } from "../gateway/retry.ts";
import type { AgentJoin } from "../peers/agent-messages.ts";
import { type AgentCall, PEER_CALLS, type PeerReply, type PeerRequest } from "../peers/peer-calls.ts";
import { decodeRelayedReply, encodeForwarded } from "../transport/forwarded.ts";
import type { ClientReads } from "./client-reads.ts";
import type { Servers } from "./servers.ts";

interface RelayParts {
  readonly self: NodeId;
  readonly servers: Pick<Servers, "ranked" | "call" | "recordFailure" | "unavailable" | "holdMs">;
  readonly reads: Pick<ClientReads, "answered">;
  readonly credentials: () => Promise<AgentJoin>;
  /** True if a token could be read on the way to a server. */
  readonly isUnencrypted: boolean;
  readonly clock: Clock;
}

/**
 * Sends the calls of the agent of a client node, and the requests of its Consul API. All go to the same server until that fails,
 * because a server orders the changes of a node only among those that it receives.
 */
export class Relay implements AgentLink {
  readonly #parts: RelayParts;
  #server: NodeId | null = null;
  /** Negative, so that they differ from the ids of forwarded requests. */
  #lastId = 0;

  constructor(parts: RelayParts) {
    this.#parts = parts;
  }

  async call<N extends AgentCall>(name: N, request: PeerRequest<N>, timeoutMs?: number): Promise<PeerReply<N>> {
    const { servers } = this.#parts;
    const [server] = this.#ranked();
    if (server === undefined) throw servers.unavailable();
    return servers.call(server, name, this.#sendable(request), timeoutMs).catch((error: unknown) => {
      servers.recordFailure(server, error);
      throw error;
    });
  }

  /** See `AdapterRelay.send`. Tries each server that has a leader, and then lets one wait for a leader. */
  async send(request: RelayedRequest): Promise<AdapterReply> {
    const { servers, clock } = this.#parts;
    const startMs = clock.nowMs();
    let endMs = startMs + servers.holdMs;
    let tried = new Set<NodeId>();
    let { url } = request;
    for (;;) {
      if (request.signal.aborted) throw new DisterError("DISTER_ERR_CANCELED");
      const ranked = this.#ranked();
      const server = ranked.find((id) => !tried.has(id)) ?? ranked[0];
      const needsLeader = server !== undefined && !tried.has(server);
      const sentMs = clock.nowMs();
      try {
        if (server === undefined) throw servers.unavailable();
        tried.add(server);
        const reply = await this.#attempt(server, { ...request, url }, needsLeader).finally(() => {
          // A blocking query that a server has held starts again, because it can outlast several failures.
          if (request.waitMs === 0 || clock.nowMs() - sentMs < servers.holdMs) return;
          tried = new Set([server]);
          endMs = clock.nowMs() + servers.holdMs;
        });
        if (reply.status < 500 || request.repeatUrl === undefined || !needsLeader) return reply;
      } catch (error) {
        if (server !== undefined && !servers.recordFailure(server, error)) throw error;
        if (classifyError(error) === "unknown" && request.repeatUrl === undefined) throw unknownOutcome("", error);
        if (!needsLeader && clock.nowMs() >= endMs) throw error;
        if (!needsLeader) await sleep(clock, RETRY_MS);
      }
      if (server !== undefined) url = request.repeatUrl?.(clock.nowMs() - startMs) ?? url;
    }
  }

  async #attempt(server: NodeId, request: RelayedRequest, needsLeader: boolean): Promise<AdapterReply> {
    const { servers, reads, credentials } = this.#parts;
    const { method, url, secret, body, waitMs, signal } = request;
    const id = --this.#lastId;
    const agent = this.#sendable(await credentials());
    const bytes = encodeForwarded({ id, method, url, secret, agent, needsLeader }, body);
    const cancel = (): void => void servers.call(server, "client.cancel", { id }).catch(() => undefined);
    signal.addEventListener("abort", cancel);
    try {
      const timeoutMs = waitMs + PEER_CALLS["client.relay"].timeoutMs;
      const { logId, ...reply } = decodeRelayedReply(await servers.call(server, "client.relay", bytes, timeoutMs));
      reads.answered(logId, request.changes);
      return reply;
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_TIMEOUT")) cancel();
      throw error;
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  }

  #ranked(): NodeId[] {
    const ranked = this.#parts.servers.ranked(this.#parts.self, this.#server);
    this.#server = ranked[0] ?? null;
    return ranked;
  }

  /** Without TLS, an agent keeps its token, and is refused in a cluster that needs one. */
  #sendable<T>(credentials: T): T {
    return this.#parts.isUnencrypted ? { ...credentials, secret: undefined } : credentials;
  }
}
