import type { NodeId } from "@dister/types";
import { AGENT_SILENT_MS } from "../../peers/agent-messages.ts";

/** Heartbeats are too rare to show a shorter interruption, so they prove nothing about a shorter time than this. */
const PROOF_MS_MIN = 2 * AGENT_SILENT_MS;

/** A lease or a `ttl` report that has run out. */
export interface Expiry {
  readonly atMs: number;
  readonly ttlMs: number;
}

/** Knows since when the leader has heard each agent and each member without interruption. */
export class HeardNodes {
  readonly #spans = new Map<NodeId, { readonly firstMs: number; lastMs: number }>();

  heard(node: NodeId, atMs: number): void {
    const span = this.#spans.get(node);
    if (span !== undefined && atMs - span.lastMs < AGENT_SILENT_MS) span.lastMs = Math.max(span.lastMs, atMs);
    else this.#spans.set(node, { firstMs: atMs, lastMs: atMs });
  }

  /** Call this when a node has stopped, restarted, or left, however short the gap between its heartbeats is. */
  interrupted(node: NodeId): void {
    this.#spans.delete(node);
  }

  /**
   * Whether a node was heard for the whole of a TTL that has run out. That needs a heartbeat after the expiry, because a cut in
   * the last moments of the TTL shows only later.
   */
  wasHeardThroughout(node: NodeId, { atMs, ttlMs }: Expiry): boolean {
    const span = this.#spans.get(node);
    const startMs = atMs - ttlMs;
    return span !== undefined && span.firstMs <= startMs && span.lastMs > startMs + Math.max(ttlMs, PROOF_MS_MIN);
  }
}
