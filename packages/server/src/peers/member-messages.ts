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
  /** The log index of the membership; 0 if it is not known to be committed. */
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
  /** 1 for alive, 0 for dead, and null until the check has a result. */
  status: z.literal(Object.values(STATUS)).nullable(),
  /** True if the status is 1, but the last successful run had a warning. */
  warning: z.boolean().optional(),
  /** The output of the last run of the check. */
  output: z.string(),
  /** The smoothed latency of the successful runs, in milliseconds; null before the first. */
  latencyMs: z.number().nullable(),
  /** Number of completed checks. */
  checks: z.int().min(0),
});

/** Result of a check at one observer. */
export type ObserverReport = Readonly<z.output<typeof ObserverReportSchema>>;

/** A subscriber that a drain may have to wait for. */
export interface PendingFollower {
  readonly name: string;
  /** Present if the subscriber has acknowledged the drain, but still has open requests to the instances listed in `busy`. */
  readonly requests?: { readonly service: string; readonly busy: string };
  /**
   * Set to the subscriber's identifying key if it has no acknowledgment request open at this member, and so may have moved to
   * another member.
   */
  readonly absent?: string;
}

/** The current state of the acknowledgments of one member and its subscribers. */
export interface Acknowledgments {
  readonly acknowledged: number;
  readonly pending: readonly PendingFollower[];
  /** The number of pending subscribers that were left out of `pending`. */
  readonly omitted: number;
  /**
   * The identifying keys of subscribers that some member reported as disconnected when the drain last asked, and that have now
   * acknowledged the change at this member.
   */
  readonly moved: readonly string[];
  /** One subscriber of each token that has delayed drains for too long. A drain reports them, but does not wait for them. */
  readonly overdue?: readonly string[];
}

export interface MemberFollowers {
  readonly followers: readonly (readonly [key: string, view: Omit<FollowerView, "node">])[];
  readonly omitted: number;
}
