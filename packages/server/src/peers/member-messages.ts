/** Requests and replies of the calls between servers. Unknown fields of a request are ignored. */

import type { CoreStatus } from "@dister/raft";
import type { FollowerView } from "@dister/types";
import { type ClusterId, type NodeId, STATUS } from "@dister/types";
import * as z from "zod";

/** Reply of a founder to a proposal. */
export interface FounderState {
  readonly clusterId: ClusterId;
  /** Cluster id of the accepted proposal, empty for none. */
  readonly accepted: ClusterId;
}

/** The committed membership as known by a node. */
export interface MembersView {
  readonly ids: readonly NodeId[];
  /** Index of its entry, 0 if none is known to be committed. */
  readonly index: number;
}

/** A leadership and the replication progress of the members, as the leader reports them. */
export interface LeaderView extends Pick<CoreStatus, "term" | "reason" | "lastIndex" | "progress"> {
  readonly ledForMs: number;
}

export const ObserverReportSchema = z.object({
  key: z.string(),
  /** `definedIndex` of the checked instance. */
  definedIndex: z.int().min(0),
  /** Null before the checks have a result. */
  status: z.literal(Object.values(STATUS)).nullable(),
  /** With status 1: its last success had a warning. */
  warning: z.boolean().optional(),
  /** Output of its last check. */
  output: z.string(),
  /** Average latency of its successful checks in milliseconds, smoothed; null before the first. */
  latencyMs: z.number().nullable(),
  /** Number of completed checks. */
  checks: z.int().min(0),
});

/** Result of a check at one observer. */
export type ObserverReport = Readonly<z.output<typeof ObserverReportSchema>>;

/** A follower that a drain may have to wait for. */
export interface PendingFollower {
  readonly name: string;
  /** Present if it has the change, but still has requests to the instances in `busy`. */
  readonly requests?: { readonly service: string; readonly busy: string };
  /** Its key, if it has no waiting call at this member. */
  readonly absent?: string;
}

/** What one member and its followers have acknowledged at the moment. */
export interface Acknowledgments {
  readonly acknowledged: number;
  readonly pending: readonly PendingFollower[];
  /** Number of further pending followers. */
  readonly omitted: number;
  /** The followers that were absent in the last round, and have the change here. */
  readonly moved: readonly string[];
  /** One follower of each token that has held up drains for too long. A drain reports them, but does not wait for them. */
  readonly overdue?: readonly string[];
}

export interface MemberFollowers {
  readonly followers: readonly (readonly [key: string, view: Omit<FollowerView, "node">])[];
  readonly omitted: number;
}
