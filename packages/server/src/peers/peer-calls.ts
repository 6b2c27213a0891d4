import {
  type Lease,
  type LeaseId,
  LIMITS,
  type LogId,
  type Membership,
  type NodeId,
  type NodeInfo,
  type NodeProblem,
  type PeerAddress,
} from "@dister/types";
import type { ServiceChecks, StateDigest } from "@dister/types/internal";
import { NamesSchema, NodeInfoSchema, ServiceReportsSchema } from "@dister/types/internal/schemas";
import * as z from "zod";
import {
  type AgentChecks,
  type AgentInstances,
  AgentSchema,
  AgentSyncSchema,
  AgentVotesSchema,
} from "./agent-messages.ts";
import {
  CLIENT_ATTEMPT_MS,
  HEARTBEAT_MS,
  type HeartbeatReply,
  type LastOutage,
  REPORTED_CHARS_MAX,
  REPORTED_PROBLEMS_MAX,
} from "./client-messages.ts";
import {
  type Acknowledgments,
  BootstrapProposalSchema,
  type InitialMemberState,
  type LeaderView,
  type MemberSubscribers,
  type MembersView,
  ObserverReportSchema,
} from "./member-messages.ts";
import { SUBSCRIPTION_REPLY_MS } from "./subscription-messages.ts";

/**
 * Who can make a call. `node`: any node of the group, including client nodes. `server`: servers and monitors, even while they are
 * bootstrapping or joining. `member`: only members of this cluster.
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
  /** If set, the leader first confirms with a majority that it still leads, within the time limit of the call. */
  readonly readBarrier?: true;
  /** A caller usually repeats its last request. The handler then gets the same object again, which is not parsed anew. */
  readonly repeats?: true;
}

/** Carries the type of a reply; there is no value. */
interface Reply<T> {
  readonly type?: T;
}

const reply = <T>(): Reply<T> => ({});

const reportedText = z.string().max(REPORTED_CHARS_MAX);
const ReportedProblemSchema = z.object({ type: reportedText, title: reportedText, advice: reportedText });

/**
 * Declares every remote call between nodes, and who can make it. Raft messages and snapshots are not calls; `MemberCheck` decides
 * who can send those.
 */
export const PEER_CALLS = Object.freeze({
  /** Returns the called node and all nodes that it knows. */
  peers: { from: "node", request: z.null(), reply: reply<readonly NodeInfo[]>(), timeoutMs: 1_000 },
  /** Forwards a request of the API or of the Consul API. It runs with the rights of the token that it contains. */
  "client.request": { from: "node", request: "bytes", reply: reply<Uint8Array>(), timeoutMs: CLIENT_ATTEMPT_MS },
  /** Gives an agent a lease and a node in the catalog, unless it already has them. Replies with the agent's id. */
  "agent.join": { from: "node", request: AgentSchema, reply: reply<string>(), timeoutMs: 3_000 },
  /** Returns the checks that an agent lacks, or the reason why it must join again. */
  "agent.sync": { from: "node", request: AgentSyncSchema, reply: reply<AgentChecks>(), timeoutMs: 2_000 },
  /** Says that an agent stops, so that the leader checks the ports of its instances at once. */
  "agent.stop": { from: "node", request: AgentSchema, reply: reply<void>(), timeoutMs: 1_000 },
  /** Returns what an agent compares with its service files: the checks of its machine, and its instances from files. */
  "agent.instances": { from: "node", request: AgentSchema, reply: reply<AgentInstances>(), timeoutMs: 3_000 },
  /** Sends the check results of an agent to any member, which passes them to the leader in `health.heartbeats`. */
  "agent.votes": { from: "node", request: AgentVotesSchema, reply: reply<void>(), timeoutMs: 2_500 },
  /** Opens, changes, or continues a subscription. Request and reply are the JSON of `subscription-messages.ts`. */
  "client.subscribe": { from: "node", request: "bytes", reply: reply<Uint8Array>(), timeoutMs: SUBSCRIPTION_REPLY_MS },
  "client.unsubscribe": {
    from: "node",
    request: z.object({ id: z.int() }),
    reply: reply<void>(),
    timeoutMs: CLIENT_ATTEMPT_MS,
  },
  /**
   * Cancels a forwarded request, because its caller has left the client node or, with `hasMoved`, because the node no longer waits for
   * this server. No request has the id 0, so a call with that id only shows whether the server answers.
   */
  "client.cancel": {
    from: "node",
    request: z.object({ id: z.int(), hasMoved: z.boolean().optional() }),
    reply: reply<void>(),
    timeoutMs: CLIENT_ATTEMPT_MS,
  },
  /**
   * The heartbeat of a client node. With `waits`, the server holds the call for about `HEARTBEAT_MS`. A call is then always open, so
   * the client node notices a closed connection at once. With `agent`, it renews that agent's lease, and ends early when the
   * agent's checks change.
   */
  "client.heartbeat": {
    from: "node",
    repeats: true,
    request: z.object({
      waits: z.boolean(),
      agent: AgentSchema.optional(),
      problems: z.array(ReportedProblemSchema).max(REPORTED_PROBLEMS_MAX),
    }),
    reply: reply<HeartbeatReply>(),
    timeoutMs: HEARTBEAT_MS + CLIENT_ATTEMPT_MS,
  },

  "node.info": { from: "server", request: z.null(), reply: reply<NodeInfo>(), timeoutMs: 1_000 },
  /** Remote host of the connection to the caller; empty if not connected. */
  "address.seen": { from: "server", request: z.null(), reply: reply<{ readonly host: string }>(), timeoutMs: 3_000 },
  /** Address of another process with the id of the caller; null for none. */
  "identity.duplicate": { from: "server", request: z.null(), reply: reply<PeerAddress | null>(), timeoutMs: 2_000 },
  "bootstrap.state": { from: "server", request: z.null(), reply: reply<InitialMemberState>(), timeoutMs: 1_000 },
  /** Whether the called node would accept a proposal of the node `lowest`. */
  "bootstrap.ready": {
    from: "server",
    request: z.object({ lowest: NodeInfoSchema.shape.id }),
    reply: reply<boolean>(),
    timeoutMs: 1_000,
  },
  "bootstrap.accept": {
    from: "server",
    request: BootstrapProposalSchema,
    reply: reply<InitialMemberState>(),
    timeoutMs: 1_000,
  },
  /** Asks any member to add the calling node to the cluster. Replies with the membership. */
  "cluster.join": { from: "server", request: NodeInfoSchema, reply: reply<Membership>(), timeoutMs: 5_000 },
  /** Returns the membership that the called node knows. Non-members can call this, so that a node can learn that it was removed. */
  "members.view": { from: "server", request: z.null(), reply: reply<MembersView>(), timeoutMs: 1_000 },

  /**
   * Forwards a batch of writes to the leader; on a follower, Raft rejects them. The gateway applies its own, shorter time limit.
   */
  propose: { from: "member", request: "bytes", reply: reply<Uint8Array>(), timeoutMs: 5_000 },
  /** Tells a member about nodes that belong to another cluster of the group. */
  "cluster.others": { from: "member", request: z.array(NodeInfoSchema), reply: reply<void>(), timeoutMs: 1_000 },
  /** Returns the problems of the called member and of its client nodes. */
  "node.problems": { from: "member", request: z.null(), reply: reply<readonly NodeProblem[]>(), timeoutMs: 300 },
  "state.digests": { from: "member", request: z.null(), reply: reply<readonly StateDigest[]>(), timeoutMs: 1_000 },
  /** Returns which subscribers of some services have acknowledged a log id. The member first waits up to `waitMs` to apply it. */
  "subscribers.acknowledged": {
    from: "member",
    request: z.object({
      logId: z.int().min(0),
      services: z.array(z.string()),
      absent: z.array(z.string()),
      waitedMs: z.number().min(0),
      waitMs: z.number().min(0),
    }),
    reply: reply<Acknowledgments>(),
    timeoutMs: LIMITS.propagationWaitMsMax,
  },
  "subscribers.list": {
    from: "member",
    request: z.object({ type: z.enum(["key", "service"]), name: z.string() }),
    reply: reply<MemberSubscribers>(),
    timeoutMs: 1_000,
  },

  "members.add": {
    from: "member",
    at: "leader",
    request: NodeInfoSchema,
    reply: reply<Membership>(),
    timeoutMs: 5_000,
  },
  /** Removes nodes. Replies with the log id of a state that no longer contains them. */
  "members.remove": { from: "member", at: "leader", request: NamesSchema, reply: reply<LogId>(), timeoutMs: 5_000 },
  "cluster.leader": { from: "member", at: "leader", request: z.null(), reply: reply<LeaderView>(), timeoutMs: 1_000 },
  /** Collects the problems of the cluster and of all its nodes. The time limit includes that of `node.problems`. */
  "cluster.problems": {
    from: "member",
    at: "leader",
    request: z.null(),
    reply: reply<readonly NodeProblem[]>(),
    timeoutMs: 500,
  },
  "cluster.transfer": {
    from: "member",
    at: "leader",
    request: z.object({ to: z.string().nullable() }),
    reply: reply<NodeId>(),
    timeoutMs: 2_000,
  },
  /** Raises the state version, and replies with the version that is then active. */
  "cluster.upgrade": { from: "member", at: "leader", request: z.null(), reply: reply<number>(), timeoutMs: 5_000 },
  "lease.renew": {
    from: "member",
    at: "leader",
    // The barrier proves that any later leader starts its lease timers after this call, so no lease expires earlier than its
    // owner expects.
    readBarrier: true,
    request: z.array(z.int().min(0)).max(LIMITS.leasesPerWriteMax),
    reply: reply<readonly Lease[]>(),
    timeoutMs: 1_500,
  },
  /**
   * Returns the milliseconds until each of the named leases expires, or each lease if the request is null. The time is null for a
   * lease without a TTL. An unknown lease is omitted. A leader of 0.6.0 refuses a list.
   */
  "lease.left": {
    from: "member",
    at: "leader",
    readBarrier: true,
    request: z.union([z.int().min(0), z.array(z.int().min(0)).max(LIMITS.pageKeysMax)]).nullable(),
    reply: reply<readonly (readonly [id: LeaseId, leftMs: number | null])[]>(),
    timeoutMs: 3_000,
  },
  /**
   * Sends the check results of the caller. `wantsAll` is true if the leader has no earlier results from this
   * observer, and needs all of them.
   */
  "health.votes": {
    from: "member",
    at: "leader",
    request: z.object({ votes: z.array(ObserverReportSchema) }),
    reply: reply<{ readonly wantsAll: boolean }>(),
    timeoutMs: 1_500,
  },
  /**
   * Names the agents that have sent a heartbeat to the caller since its last call, and carries the check results of agents. The leader
   * renews the leases, and replies with those of the agents from which it has no results. While it waits for machines or
   * programs that may be dead, it also says that. A member of 0.6.0 expects only the list, and does not send `asksForWait`.
   */
  "health.heartbeats": {
    from: "member",
    at: "leader",
    request: z.object({
      agents: z.array(z.string()),
      reports: z.array(z.object({ agent: z.string(), votes: z.array(ObserverReportSchema), isAll: z.boolean() })),
      asksForWait: z.literal(true).optional(),
    }),
    reply: reply<readonly string[] | { readonly wanted: readonly string[]; readonly isWaiting: true }>(),
    timeoutMs: 1_000,
  },
  /** A member asks this once after its start. A leader of 0.6.0 does not know it. */
  "health.outage": {
    from: "member",
    at: "leader",
    request: z.null(),
    reply: reply<LastOutage>(),
    timeoutMs: 1_000,
  },
  /** Sends reports for `ttl` checks. Replies with the log id of a state that includes the reports. */
  "health.report": {
    from: "member",
    at: "leader",
    // The barrier is needed because a deposed leader must not decide, from its old state, that a report changes nothing.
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
/** The calls between nodes that a client node can answer. Only members answer the others. */
export type ClientNodeCall = "peers";

export type PeerRequest<N extends PeerCall> = Calls[N]["request"] extends z.ZodType<infer T> ? Readonly<T> : Uint8Array;
export type PeerReply<N extends PeerCall> = Calls[N]["reply"] extends Reply<infer T> ? T : never;

/**
 * The handler of a call. A handler of a leader call gets only the caller's id and no `closed` signal, because the leader also
 * runs it for itself, without a connection.
 */
export type PeerHandler<N extends PeerCall> = (
  request: PeerRequest<N>,
  from: N extends LeaderCall ? Pick<NodeInfo, "id"> : NodeInfo,
  closed: N extends LeaderCall ? undefined : AbortSignal,
) => PeerReply<N> | Promise<PeerReply<N>>;

export type PeerHandlers<Served extends PeerCall = PeerCall> = { readonly [N in Served]: PeerHandler<N> };
