/** Requests, replies, and time limits of the calls from client nodes to servers. */

import type { LogId, NodeId } from "@dister/types";
import type { AgentAnswer } from "./agent-messages.ts";

/**
 * How long a server may take for a call of a client node, in milliseconds. It is short so that the client node can retry at
 * another server in time.
 */
export const CLIENT_HOLD_MS = 1_200;
/**
 * Time limit of a client node for one attempt, in milliseconds. It exceeds `CLIENT_HOLD_MS`, so that the server's error arrives
 * before the client node gives up.
 */
export const CLIENT_ATTEMPT_MS = 1_500;
/**
 * How long a server waits before it answers a client node's heartbeat, in milliseconds. The client node then sends the next one,
 * so this is also the interval between heartbeats. It is shorter for an agent with a lease of less than four seconds.
 */
export const HEARTBEAT_MS = 1_000;
/**
 * How long a server holds a heartbeat at most, if it has no leader when the answer is due. An election then goes unnoticed by the
 * client nodes, which would otherwise all look for another server. With the heartbeat before, it stays below
 * `HEARTBEAT_SILENT_MS_MAX`.
 */
export const HEARTBEAT_HOLD_MS_MAX = 1_800;
/**
 * After this time without a heartbeat, a server no longer lists a client node, and the node no longer trusts its cache. It is
 * less than `LIMITS.subscriberAbsenceMsMax`, so the node stops trusting its cache before a drain stops waiting for the node.
 */
export const HEARTBEAT_SILENT_MS_MAX = 3 * HEARTBEAT_MS;

/**
 * The longest rest of a client node before its second connection, and before each further one, in milliseconds for each machine of the fleet. The whole
 * fleet thus makes at most 50 handshakes a second for a second way, and fewer beyond that.
 */
export const REST_MS_PER_MACHINE = { second: 20, further: 60 };

/** How many heartbeats an agent sends at least per TTL of its lease. Two in a row can be lost without ending the lease. */
export const HEARTBEATS_PER_LEASE = 4;

/** Returns the interval between the heartbeats of a node, in milliseconds. @param leaseMs - of its agent, if that runs. */
export function heartbeatPeriodMs(leaseMs = Number.POSITIVE_INFINITY): number {
  return Math.min(HEARTBEAT_MS, leaseMs / HEARTBEATS_PER_LEASE);
}

/** The times within a period at which a server answers heartbeats. A call that arrives just before its time waits for the next. */
const HEARTBEAT_SLOTS = 10;
const HEARTBEAT_EARLY_MS = 10;

/**
 * Returns how long a server holds a heartbeat, in milliseconds. Each node has one of ten times within the period. The heartbeats of a
 * fleet thus stay spread out after an outage, and yet come in groups, which cost far less than waking the server for each.
 * @param id - of the node or its agent, in hexadecimal.
 */
export function untilHeartbeat(nowMs: number, id: string, periodMs: number): number {
  const slot = Number.parseInt(id.slice(-4), 16) % HEARTBEAT_SLOTS;
  const sinceSlotMs = (nowMs + HEARTBEAT_EARLY_MS + (slot * periodMs) / HEARTBEAT_SLOTS) % periodMs;
  return periodMs - sinceSlotMs + HEARTBEAT_EARLY_MS;
}

/** The number of problems in a heartbeat, and the length of their texts. Both are small, because a heartbeat needs no token. */
export const REPORTED_PROBLEMS_MAX = 10;
export const REPORTED_CHARS_MAX = 400;

/** Tells a node that has just started whether it has missed an outage. */
export interface LastOutage {
  /** The milliseconds since a leader has returned. Present only while answers are still corrected. */
  readonly sinceOutageMs?: number | undefined;
}

/** What a heartbeat tells a client node. No token is needed to get what it says about the cluster. */
export interface HeartbeatReply extends LastOutage {
  readonly leader: NodeId;
  /** The log id that the server has applied. */
  readonly logId: LogId;
  /** No caller has lost rights since this log id. */
  readonly rulesLogId: LogId;
  readonly hasTokens: boolean;
  /** When the state of the server was last confirmed, in milliseconds after the arrival of the call; can be negative. */
  readonly confirmedMs: number;
  /** The ids of all members. */
  readonly memberIds: readonly NodeId[];
  /** The answer for the node's agent; null if the heartbeat had none. */
  readonly agent: AgentAnswer | null;
  /** The number of machines in the cluster, by which a client node paces its routine calls. */
  readonly machineCount: number;
  /** Present while the leader waits for machines or programs, and has not yet judged them. */
  readonly isLeaderWaiting?: true | undefined;
}
