/** Requests and replies of the calls between servers. Unknown fields of a request are ignored. */

import type { CoreStatus } from "@dister/raft/internal";
import type { Commitment } from "@dister/raft/internal/identity";
import { type Membership, type NodeId, STATUS } from "@dister/types";
import { parseMembership, type SubscriberView } from "@dister/types/internal";
import { NodeInfoSchema } from "@dister/types/internal/schemas";
import * as z from "zod";

/** Reply of an initial member to a proposal. */
export interface InitialMemberState extends Commitment {
  /** Why the node has no cluster yet, as text for operators. */
  readonly waitingFor: string;
  /** The `MinNode` that the operator has set on the node. */
  readonly minNode?: number | undefined;
}

/** The committed membership as known by a node. */
export interface MembersView {
  readonly ids: readonly NodeId[];
  /** The log index of the membership; 0 if it is not known to be committed. */
  readonly index: number;
  /** The members to which the node is connected. */
  readonly connected: readonly NodeId[];
  /** What the node would hold an election with. Its membership need not be committed. Absent in the reply of 0.6.0. */
  readonly election?: Pick<CoreStatus, "membership" | "membershipIndex" | "damaged">;
}

/** What the leader reports about its own term, and about how far each member has replicated the log. */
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
  /** With the status 0: whether the instance answered, gave no answer, or the check could not run. */
  cause: z.enum(["answered", "noAnswer", "notRun"]).optional(),
  /** The smoothed latency of the successful runs, in milliseconds; null before the first. */
  latencyMs: z.number().nullable(),
  /** Number of completed checks. */
  checks: z.int().min(0),
});

/** Result of a check at one observer. */
export type ObserverReport = Readonly<z.output<typeof ObserverReportSchema>>;

/** A subscriber that a drain may have to wait for. */
export interface PendingSubscriber {
  readonly name: string;
  /** Present if the subscriber has acknowledged the drain, but still has open requests to the instances listed in `busy`. */
  readonly requests?: { readonly service: string; readonly busy: string };
  /**
   * Set to the subscriber's identifying key if it has no acknowledgment request open at this member, and so may have moved to
   * another member.
   */
  readonly absent?: string;
}

/**
 * One member's report of who has acknowledged a change, such as a drain, and who has not. It covers the member itself and the
 * subscribers connected to it.
 */
export interface Acknowledgments {
  readonly acknowledged: number;
  readonly pending: readonly PendingSubscriber[];
  /** The number of pending subscribers that were left out of `pending`. */
  readonly omitted: number;
  /**
   * The identifying keys of subscribers that have moved to this member: some member reported them as disconnected in the previous
   * poll, and they have now acknowledged the change here.
   */
  readonly moved: readonly string[];
  /**
   * The names of subscribers for which the drain of an instance no longer waits, because their token has already delayed drains
   * for too long. Only one subscriber is named per token.
   */
  readonly overdue: readonly string[];
}

export interface MemberSubscribers {
  readonly subscribers: readonly (readonly [key: string, view: Omit<SubscriberView, "node">])[];
  readonly omitted: number;
}

/** All nodes known to a peer, including itself. */
export const NodeInfosSchema = z.array(NodeInfoSchema).max(10_000);

/** A membership, validated like one from the log. */
const MembershipSchema = z.unknown().transform((value, context): Membership => {
  try {
    return parseMembership(value);
  } catch (error) {
    context.addIssue({ code: "custom", message: (error as Error).message });
    return z.NEVER;
  }
});

/** A proposal to bootstrap a cluster. */
export const BootstrapProposalSchema = z.object({ clusterId: NodeInfoSchema.shape.id, membership: MembershipSchema });
