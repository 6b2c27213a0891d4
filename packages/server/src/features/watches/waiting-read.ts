import type { Watches } from "@dister/model";
import { DisterError, type LogId, type WatchTarget } from "@dister/types";
import type { FastifyRequest } from "fastify";
import type { Answer } from "../../api/api-node.ts";
import { FORWARDED_HEADER } from "../../client-node/forwarded.ts";

/** Wait of a long poll, and its idle time in addition to that. */
export const WAIT_MS = 60_000;
const HELD_IDLE_MS = 30_000;

/** Parameters of a read that waits for a state. */
export interface WaitingRead {
  readonly index?: LogId | undefined;
  readonly wait?: number | undefined;
  readonly minIndex?: LogId | undefined;
}

export interface WaitingReadNode {
  readonly watches: Watches;
  /** Resolves when the state of this node includes a log id. */
  applied(logId: LogId): Promise<void>;
}

/** Waits until the state is recent enough for a read: a long poll is a read after the next change. */
export async function waitForState(
  node: WaitingReadNode,
  target: WatchTarget,
  request: FastifyRequest & { readonly query: WaitingRead },
): Promise<void> {
  const { index, wait = WAIT_MS, minIndex } = request.query;
  if (minIndex !== undefined) await node.applied(minIndex);
  if (index === undefined) return;
  holdOpen(request, wait);
  await node.watches.changes({ target, previous: false }, index, wait);
}

/** @throws DisterError `DISTER_ERR_STALE` for an answer that is older than `maxStale` milliseconds. */
export function fresh<T extends Pick<Answer<unknown>, "metadata">>(answer: T, maxStale: number | undefined): T {
  const { metadata } = answer;
  if (maxStale === undefined || !(metadata?.stale || metadata?.cached)) return answer;
  const { ageMs = Number.POSITIVE_INFINITY } = metadata;
  if (ageMs > maxStale) throw new DisterError("DISTER_ERR_STALE", { ageMs, allowed: maxStale });
  return answer;
}

/** Extends the idle timeout of the connection for this request. */
export function holdOpen(request: FastifyRequest, waitMs: number): void {
  // A forwarded request has no connection on this node.
  if (request.headers[FORWARDED_HEADER] === undefined) request.raw.setTimeout(waitMs + HELD_IDLE_MS);
}
