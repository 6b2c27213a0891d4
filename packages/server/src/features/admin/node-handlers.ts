import { DisterError, type ErrorCode, type NodeId } from "@dister/types";
import type { Self } from "../../cluster/identity/self.ts";
import type { Handlers } from "../../dispatch/call.ts";
import type { CallerZones } from "../../dispatch/caller-zones.ts";
import type { Metrics } from "../../metrics/metrics.ts";
import { openApiDocument } from "./openapi.ts";

/** Whether a node can serve. */
export interface Health {
  readonly leader: NodeId | null;
  /** Why the node is not ready; null if it is. */
  readonly reason: string | null;
  /** The error code with which the readiness endpoint answers while the node is not ready. */
  readonly code: ErrorCode;
}

interface NodeParts {
  readonly health: () => Health;
  readonly metrics: Pick<Metrics, "text">;
  readonly self: Pick<Self, "info">;
  readonly zones: CallerZones;
}

/**
 * Returns the handlers for the operations about a node itself, in any role. The health probes use only local memory, so they are
 * always fast.
 */
export function nodeHandlers({ health, metrics, self, zones }: NodeParts): Handlers<"node"> {
  let document: Record<string, unknown> | undefined;
  return {
    "node.live": (_input, call) => {
      const preferredZone = zones.of(call);
      return { live: true, ...(preferredZone !== undefined && { preferredZone }) };
    },
    "node.ready": () => {
      const { leader, reason, code } = health();
      if (reason !== null) throw new DisterError(code, { ready: false, leader }, { message: reason });
      return { live: true, ready: true, leader, reason };
    },
    "node.metrics": () => metrics.text(),
    "node.openapi": () => {
      document ??= openApiDocument(self.info().version);
      return document;
    },
  };
}
