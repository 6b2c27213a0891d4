/** Requests, replies, and time limits of the calls from client nodes to servers. */

import type { InstanceChange, LogId, NodeId, ReplyMetadata, Service, ServiceChange } from "@dister/types";
import * as z from "zod";

/**
 * Time limit of a server for a client's call, in milliseconds, so that the client can retry at another server in time.
 */
export const CLIENT_HOLD_MS = 1_200;
/**
 * Time limit of a client for one attempt, in milliseconds: longer than the server's, so that the client receives the
 * reason.
 */
export const CLIENT_ATTEMPT_MS = 1_500;
/** Maximum time for which a server holds a poll for changes, in milliseconds. */
export const FOLLOW_WAIT_MS = 1_000;

/** A client that has not polled for this long no longer counts as a follower, in milliseconds. */
export const FOLLOW_SILENT_MS_MAX = 3 * FOLLOW_WAIT_MS;
/**
 * Time after a poll for which a client's state counts as current, in milliseconds. It is shorter than the above: a
 * client that was paused and dropped as a follower must detect by itself that it may have missed changes.
 */
export const FOLLOW_FRESH_MS = FOLLOW_SILENT_MS_MAX - 100;

export const ReadCallSchema = z.object({
  consistency: z.enum(["linearizable", "local"]),
  /** The server replies after it has applied this log id, so that the readers of a client node never see an older state. */
  minLogId: z.int().min(0),
});
export type ReadCall = z.output<typeof ReadCallSchema>;

export interface ReadReply {
  readonly logId: LogId;
  /** Present if the state of the server is stale. */
  readonly metadata?: ReplyMetadata | undefined;
}

export interface ServiceReply extends ReadReply {
  /** Without secrets. */
  readonly service: Service | null;
}

export interface ServicesReply extends ReadReply {
  /** Sorted by name, without secrets; a part of the list if it is large. */
  readonly services: readonly Service[];
  readonly more: boolean;
}

export interface Confirmed {
  /** When the state of the server was last confirmed, in milliseconds after the arrival of the call; can be negative. */
  readonly confirmedMs: number;
}

/** A change of a service without secrets, and without the previous state, which the client node has. */
export interface ServiceUpdate extends Pick<ServiceChange, "logId" | "name" | "service"> {
  readonly instances: readonly Omit<InstanceChange, "previous">[];
}

export type FollowReply =
  | { readonly compacted: true }
  | {
      readonly compacted: false;
      /** Changed keys, each once, with the log id of the last change in this reply. */
      readonly keys: readonly (readonly [key: string, logId: LogId])[];
      /** In log order. */
      readonly services: readonly ServiceUpdate[];
      /** The reply is complete up to this log id. */
      readonly throughLogId: LogId;
      readonly leader: NodeId;
      /** Present if the cluster has tokens: the reply then has no names. */
      readonly hasTokens?: true;
    };
