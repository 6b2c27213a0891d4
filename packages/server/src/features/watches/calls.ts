import type { LogId, NodeId, Service } from "@dister/types";
import type { Consistency } from "../../api/api-node.ts";

/** Calls from client nodes to servers: forwarded HTTP requests, and updates for the registry and the cache. */
export const CLIENT_CALL = {
  request: "client.request",
  service: "client.service",
  services: "client.services",
  follow: "client.follow",
} as const;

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

export interface ReadCall {
  readonly consistency: Consistency;
  /**
   * The server answers after it has applied this log id, so that the readers of a client node never see an older state.
   */
  readonly minLogId: LogId;
}

export interface ReadReply {
  readonly logId: LogId;
}

export interface ServiceCall extends ReadCall {
  readonly name: string;
}
export interface ServiceReply extends ReadReply {
  /** Without secrets. */
  readonly service: Service | null;
}

export interface ServicesCall extends ReadCall {
  /** Only services after this name. */
  readonly after: string;
}
export interface ServicesReply extends ReadReply {
  /** Sorted by name, without secrets; a part of the list if it is large. */
  readonly services: readonly Service[];
  readonly more: boolean;
}

/** Waits until all followers have received the changes up to a log id, or for `waitMs`. */
export interface AppliedCall {
  readonly logId: LogId;
  readonly waitMs: number;
}

/** Polls for changes after a log id. The server answers at the next change, or when the wait ends. */
export interface FollowCall {
  readonly after: LogId;
}
export type FollowReply =
  | { readonly compacted: true }
  | {
      readonly compacted: false;
      /** Changed names, each once, with the log id of the last change in this reply. */
      readonly keys: readonly (readonly [key: string, logId: LogId])[];
      readonly services: readonly (readonly [name: string, logId: LogId])[];
      /** The reply is complete up to this log id. */
      readonly throughLogId: LogId;
      readonly leader: NodeId;
      /** Present if the cluster has tokens: the reply then has no names. */
      readonly hasTokens?: true;
    };
