import { type Clock, DisterError, ERRORS, isDisterError } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { type LeaderCall, PEER_CALLS, type PeerReply, type PeerRequest } from "../peers/peer-calls.ts";
import type { Peers } from "../peers/peers.ts";

/** Delay between two attempts. */
export const RETRY_MS = 15;
const RETRY_MS_MAX = 250;

/**
 * Returns the pause before the next attempt of a request that has been failing for some time, in milliseconds. It is a tenth of that
 * time, so a short election costs little more, and the requests that pile up in an outage do not keep their node busy.
 */
export function retryPauseMs(failingMs: number, leftMs: number): number {
  return Math.max(RETRY_MS, Math.ceil(Math.min(failingMs / 10, RETRY_MS_MAX, leftMs)));
}

export interface LeaderCaller {
  readonly peers: Pick<Peers, "atLeader">;
  readonly clock: Clock;
}

/** The retry state of one request. */
export interface Attempts {
  readonly requestId: string;
  readonly deadlineMs: number;
  /** True for requests without effect, which never have an unknown outcome. */
  readonly isRead?: boolean;
  /** False for requests that must not be executed twice; default true. */
  readonly isRepeatable?: boolean;
  /** True if an earlier attempt may have taken effect. */
  maybeDone: boolean;
}

/**
 * Retries a request until its outcome is known or `holdMs` have passed. Retrying a write is safe, because the state machine
 * applies each request id only once.
 * @param parts.attempt - makes one attempt; returns undefined if the request was accepted but its outcome is not known yet.
 * @throws DisterError. Its `effect` tells whether any of the attempts may have changed the state.
 */
export async function retryUntilKnown<T>(
  parts: Pick<Attempts, "requestId" | "isRead" | "isRepeatable"> & {
    clock: Clock;
    holdMs: number;
    attempt: (deadlineMs: number) => Promise<T | undefined>;
  },
): Promise<T> {
  const { clock } = parts;
  const attempts = { ...parts, deadlineMs: clock.nowMs() + parts.holdMs, maybeDone: false };
  let firstFailedMs: number | undefined;
  for (;;) {
    let error: unknown;
    try {
      const outcome = await parts.attempt(attempts.deadlineMs);
      if (outcome !== undefined) return outcome;
    } catch (thrown) {
      error = thrown;
    }
    const nowMs = clock.nowMs();
    assertRetry(attempts, error, nowMs);
    firstFailedMs ??= nowMs;
    await sleep(clock, retryPauseMs(nowMs - firstFailedMs, attempts.deadlineMs - nowMs));
  }
}

/**
 * Runs a repeatable call on the leader, and retries it across changes of leader until the time limit of the call has passed.
 * @throws DisterError of the last attempt.
 */
export function atAnyLeader<N extends LeaderCall>(
  { peers, clock }: LeaderCaller,
  name: N,
  request: PeerRequest<N>,
): Promise<PeerReply<N>> {
  const attempt = (): Promise<PeerReply<N>> => peers.atLeader(name, request);
  return retryUntilKnown({ clock, holdMs: PEER_CALLS[name].timeoutMs, requestId: "", isRead: true, attempt });
}

/**
 * Decides what follows an attempt that has failed or ended without a known result. Returns if the request should be retried, and
 * otherwise throws the error for its caller. Records in `attempts` whether the attempt may have taken effect.
 * @param error - the error of the attempt, or undefined if the request was accepted but its result is unknown.
 */
export function assertRetry(attempts: Attempts, error: unknown, nowMs: number): void {
  const { requestId, isRead = false, isRepeatable = true } = attempts;
  if (error === undefined) attempts.maybeDone = true;
  else {
    const effect = isRead && classifyError(error) === "unknown" ? "notDone" : classifyError(error);
    // An earlier attempt can still take effect, so the error of a later one does not determine the outcome.
    if (effect === "final") throw attempts.maybeDone ? unknownOutcome(requestId, error) : error;
    if (effect === "unknown" && !isRepeatable) throw forCaller(error);
    attempts.maybeDone ||= effect === "unknown";
  }
  if (nowMs >= attempts.deadlineMs) throw attempts.maybeDone ? unknownOutcome(requestId) : forCaller(error);
}

/** Rewords the timeout of an attempt, which names a call between nodes and the time that was left for it. */
function forCaller(error: unknown): unknown {
  if (!isDisterError(error, "DISTER_ERR_TIMEOUT")) return error;
  const message =
    'the cluster did not answer in time. It may have no leader, or be overloaded; "dister status" shows which';
  const details = { ...error.details, what: "the cluster", timeoutMs: Math.round(Number(error.details["timeoutMs"])) };
  return new DisterError(error.code, details, { message, cause: error });
}

/**
 * Classifies a failed attempt: `notDone` (no effect), `unknown` (may have had an effect), or `final` (an immediate retry cannot
 * succeed).
 */
export function classifyError(error: unknown): "notDone" | "unknown" | "final" {
  if (!isDisterError(error) || !ERRORS[error.code].failover) return "final";
  return error.effect === "none" ? "notDone" : "unknown";
}

export function unknownOutcome(requestId: string, cause?: unknown): DisterError {
  return new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId }, { cause });
}
