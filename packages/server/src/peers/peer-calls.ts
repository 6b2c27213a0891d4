import {
  type Lease,
  type LeaseId,
  LIMITS,
  type LogId,
  type Membership,
  type NodeId,
  type NodeInfo,
  type PeerAddress,
  type ServiceChecks,
  type StateDigest,
} from "@dister/types";
import { FoundingProposalSchema, NamesSchema, NodeInfoSchema, ServiceReportsSchema } from "@dister/types/schemas";
import * as z from "zod";
import {
  type AgentChecks,
  type AgentInstances,
  AgentSchema,
  AgentSyncSchema,
  AgentVotesSchema,
} from "./agent-messages.ts";
import { CLIENT_ATTEMPT_MS, HEARTBEAT_MS, type HeartbeatReply } from "./client-messages.ts";
import {
  type Acknowledgments,
  type FounderState,
  type LeaderView,
  type MemberFollowers,
  type MembersView,
  ObserverReportSchema,
} from "./member-messages.ts";

/**
 * Allowed callers: any node of the group, including client nodes; servers and monitors, which can be founding or
 * joining; or only members of this cluster.
 */
export type PeerCaller = "node" | "server" | "member";

/** The declaration of a call between nodes. */
export interface PeerCallKind {
  readonly from: PeerCaller;
  /** Schema of a JSON request. With `bytes`, request and reply are binary, and the handler validates the request. */
  readonly request: z.ZodType | "bytes";
  readonly reply: Reply<unknown>;
  /** Default time limit of the caller. */
  readonly timeoutMs: number;
  /** Only the leader runs the handler, after it has applied every acknowledged write; other nodes reject the call. */
  readonly at?: "leader";
  /** The leader first confirms with a majority that it still leads, within the time limit. */
  readonly readBarrier?: true;
}

/** Carries the type of a reply; there is no value. */
interface Reply<T> {
  readonly type?: T;
}

const reply = <T>(): Reply<T> => ({});

/** Every call between nodes. For Raft messages and snapshots, see `MemberCheck`. */
export const PEER_CALLS = Object.freeze({
  /** The called node and all nodes known to it. */
  peers: { from: "node", request: z.null(), reply: reply<readonly NodeInfo[]>(), timeoutMs: 1_000 },
  /** A request of the API or of the Consul API, with the rights of the token in it. */
  "client.request": { from: "node", request: "bytes", reply: reply<Uint8Array>(), timeoutMs: CLIENT_ATTEMPT_MS },
  /** Gives an agent a lease and a node in the catalog, unless it has them. Replies with its id. */
  "agent.join": { from: "node", request: AgentSchema, reply: reply<string>(), timeoutMs: 3_000 },
  /** Renews the lease of an agent, and replies when its checks have another version or the wait is over. */
  "agent.sync": { from: "node", request: AgentSyncSchema, reply: reply<AgentChecks>(), timeoutMs: 2_000 },
  /** The node of an agent, and its instances from service files. */
  "agent.instances": { from: "node", request: AgentSchema, reply: reply<AgentInstances>(), timeoutMs: 3_000 },
  /** As `health.votes`, at any member. */
  "agent.votes": {
    from: "node",
    request: AgentVotesSchema,
    reply: reply<{ readonly wantsAll: boolean }>(),
    timeoutMs: 2_000,
  },
  /** The caller of a forwarded request is gone. */
  "client.cancel": {
    from: "node",
    request: z.object({ id: z.int() }),
    reply: reply<void>(),
    timeoutMs: CLIENT_ATTEMPT_MS,
  },
  /** With `waits`, the server replies after `HEARTBEAT_MS`, so that the client node detects a closed connection at once. */
  "client.heartbeat": {
    from: "node",
    request: z.object({ waits: z.boolean() }),
    reply: reply<HeartbeatReply>(),
    timeoutMs: HEARTBEAT_MS + CLIENT_ATTEMPT_MS,
  },

  "node.info": { from: "server", request: z.null(), reply: reply<NodeInfo>(), timeoutMs: 1_000 },
  /** Remote host of the connection to the caller; empty if not connected. */
  "address.seen": { from: "server", request: z.null(), reply: reply<{ readonly host: string }>(), timeoutMs: 3_000 },
  /** Address of another process with the id of the caller; null for none. */
  "identity.duplicate": { from: "server", request: z.null(), reply: reply<PeerAddress | null>(), timeoutMs: 2_000 },
  "founding.state": { from: "server", request: z.null(), reply: reply<FounderState>(), timeoutMs: 1_000 },
  /** Whether the called node would accept a proposal of the node `lowest`. */
  "founding.ready": {
    from: "server",
    request: z.object({ lowest: NodeInfoSchema.shape.id }),
    reply: reply<boolean>(),
    timeoutMs: 1_000,
  },
  "founding.accept": {
    from: "server",
    request: FoundingProposalSchema,
    reply: reply<FounderState>(),
    timeoutMs: 1_000,
  },
  /** A node requests its membership from any member. */
  "cluster.join": { from: "server", request: NodeInfoSchema, reply: reply<Membership>(), timeoutMs: 5_000 },
  /** Also for a node that was removed while it was down. */
  "members.view": { from: "server", request: z.null(), reply: reply<MembersView>(), timeoutMs: 1_000 },

  /** A batch of forwarded writes; Raft rejects them on a follower. The gateway has the shorter time limit. */
  propose: { from: "member", request: "bytes", reply: reply<Uint8Array>(), timeoutMs: 5_000 },
  "state.digests": { from: "member", request: z.null(), reply: reply<readonly StateDigest[]>(), timeoutMs: 1_000 },
  /** Which followers have the changes of some services up to a log id, after the member has applied it within `waitMs`. */
  "followers.acknowledged": {
    from: "member",
    request: z.object({
      logId: z.int().min(0),
      services: z.array(z.string()),
      absent: z.array(z.string()),
      waitedMs: z.number().min(0).optional(),
      waitMs: z.number().min(0),
    }),
    reply: reply<Acknowledgments>(),
    timeoutMs: LIMITS.propagationWaitMsMax,
  },
  "followers.list": {
    from: "member",
    request: z.object({ type: z.enum(["key", "service"]), name: z.string() }),
    reply: reply<MemberFollowers>(),
    timeoutMs: 1_000,
  },

  "members.add": {
    from: "member",
    at: "leader",
    request: NodeInfoSchema,
    reply: reply<Membership>(),
    timeoutMs: 5_000,
  },
  /** Replies with the log id of a state without these members. */
  "members.remove": { from: "member", at: "leader", request: NamesSchema, reply: reply<LogId>(), timeoutMs: 5_000 },
  "cluster.leader": { from: "member", at: "leader", request: z.null(), reply: reply<LeaderView>(), timeoutMs: 1_000 },
  "cluster.transfer": {
    from: "member",
    at: "leader",
    request: z.object({ to: z.string().nullable() }),
    reply: reply<NodeId>(),
    timeoutMs: 2_000,
  },
  /** Replies with the active state version. */
  "cluster.upgrade": { from: "member", at: "leader", request: z.null(), reply: reply<number>(), timeoutMs: 5_000 },
  "lease.renew": {
    from: "member",
    at: "leader",
    // A later leader starts the time of each lease after the barrier, so that none expires earlier than its owner expects.
    readBarrier: true,
    request: z.array(z.int().min(0)).max(LIMITS.leasesPerWriteMax),
    reply: reply<readonly Lease[]>(),
    timeoutMs: 1_500,
  },
  /** Milliseconds until one lease expires, or each; null without a TTL. A missing lease is omitted. */
  "lease.left": {
    from: "member",
    at: "leader",
    readBarrier: true,
    request: z.int().min(0).nullable(),
    reply: reply<readonly (readonly [id: LeaseId, leftMs: number | null])[]>(),
    timeoutMs: 3_000,
  },
  /** The check results of the caller, or of an agent. `wantsAll`: the leader has none of this observer and requests all. */
  "health.votes": {
    from: "member",
    at: "leader",
    request: z.object({ votes: z.array(ObserverReportSchema), agent: z.string().optional() }),
    reply: reply<{ readonly wantsAll: boolean }>(),
    timeoutMs: 1_500,
  },
  /** Replies with the log id of a state that has the reports. */
  "health.report": {
    from: "member",
    at: "leader",
    // A deposed leader cannot decide that a report changes nothing.
    readBarrier: true,
    request: ServiceReportsSchema,
    reply: reply<LogId>(),
    timeoutMs: 3_000,
  },
  "health.checks": {
    from: "member",
    at: "leader",
    request: z.object({ name: z.string() }),
    reply: reply<ServiceChecks>(),
    timeoutMs: 2_000,
  },
} as const satisfies Record<string, PeerCallKind>);

type Calls = typeof PEER_CALLS;

export type PeerCall = keyof Calls;
/** The calls that only the leader handles. */
export type LeaderCall = { [N in PeerCall]: Calls[N] extends { at: "leader" } ? N : never }[PeerCall];
/** The calls of an agent. */
export type AgentCall = Extract<PeerCall, `agent.${string}`>;
/** The calls that a client node handles. */
export type ClientNodeCall = "peers";

export type PeerRequest<N extends PeerCall> = Calls[N]["request"] extends z.ZodType<infer T> ? Readonly<T> : Uint8Array;
export type PeerReply<N extends PeerCall> = Calls[N]["reply"] extends Reply<infer T> ? T : never;

/** The leader also runs its handlers for itself, without a connection, so they get only the id of the caller, and no signal for the end of its connection. */
export type PeerHandler<N extends PeerCall> = (
  request: PeerRequest<N>,
  from: N extends LeaderCall ? Pick<NodeInfo, "id"> : NodeInfo,
  closed: N extends LeaderCall ? undefined : AbortSignal,
) => PeerReply<N> | Promise<PeerReply<N>>;

export type PeerHandlers<Served extends PeerCall = PeerCall> = { readonly [N in Served]: PeerHandler<N> };
