import * as z from "zod";
import { OwnerUsageSchema } from "../access/quota-schemas.ts";
import { MemberSchema, NodeInfoSchema } from "../cluster/schemas.ts";
import { count, internal, listOf } from "../schema/reply.ts";
import { SEVERITIES } from "./node-problems.ts";

const id = z.string();
const time = z.string().describe("ISO 8601 in UTC.");
const ms = z.number();

const NodeSummarySchema = NodeInfoSchema.omit({ raft: true, logid: true, serviceid: true })
  .extend({
    status: z.enum(["alive", "dead"]).describe("`dead`: the node does not answer."),
    role: MemberSchema.shape.role,
    raftRole: z.enum(["follower", "candidate", "leader"]),
    logId: count.describe("The last entry of its log."),
    serviceLogId: internal(count, "The last change of a service that it has applied."),
    boot: internal(NodeInfoSchema.shape.boot),
  })
  .meta({ id: "NodeSummary" });
/** What a node says about itself, in replies. */
export type NodeSummary = Readonly<z.output<typeof NodeSummarySchema>>;

/** A cluster member as API replies show it, with the state of its replication. */
export const NodeViewSchema = NodeSummarySchema.extend({
  voter: z.boolean().describe("Whether the member counts toward the majority."),
  lag: count.nullable().describe("Number of log entries that the member has not stored yet; null if unknown."),
  silentMs: ms
    .nullable()
    .describe(
      "Milliseconds since its last reply to a heartbeat, or since the last message of the leader; null without a leader.",
    ),
  mark: z
    .enum(["damaged", "lost data"])
    .nullable()
    .describe(
      "Damage of its log that the leader has detected. `damaged`: it has lost entries, and is being repaired. `lost data`: remove the member, reset it, and let it join again.",
    ),
}).meta({ id: "Node" });
/** A member in replies. */
export type NodeView = Readonly<z.output<typeof NodeViewSchema>>;

/** A client node, as the member that it follows knows it. */
export const ClientNodeViewSchema = z
  .object({
    id,
    name: z.string(),
    ip: z.string(),
    version: z.string(),
    problems: listOf(z.string()).describe("The types of the problems that it has reported about itself."),
  })
  .meta({ id: "ClientNode" });

const LeadershipSchema = z
  .object({
    term: count,
    leader: id,
    name: z.string().nullable(),
    reason: z.string().describe("The reason for its election."),
    since: time,
    ended: z
      .object({ until: time, reason: z.string() })
      .meta({ id: "LeadershipEnd" })
      .nullable()
      .describe("Null for the current leader."),
  })
  .meta({ id: "Leadership" });

const ComparisonSchema = z
  .object({
    round: count,
    decides: z.boolean(),
    endedForMs: ms,
    peers: listOf(
      z.object({
        id,
        responseUs: z.number().nullable(),
        last: z.object({ index: count, term: count }).meta({ id: "LogPosition" }).nullable(),
        scoreCount: count.nullable(),
        score: z.number().nullable(),
      }),
    ),
  })
  .meta({ id: "ElectionComparison" });

/** The status of the Raft module. */
const RaftSchema = internal(
  z.object({
    role: z.string(),
    term: count,
    leader: id.nullable(),
    commitIndex: count,
    appliedIndex: count,
    lastIndex: count,
    stateVersion: count.describe("The active state version."),
    scoreCount: count.describe("Number of peers that answered in the last comparison round."),
    score: z.number().describe("The sum of their response times, in microseconds."),
    roleForMs: ms,
    comparison: ComparisonSchema.nullable().describe("The answer of each peer in that round."),
  }),
).meta({ id: "RaftStatus", additionalProperties: true });

const AccountUseSchema = z
  .object({
    caller: z
      .string()
      .describe(
        "The name of a token, a connection, `(unknown)` for all without a valid token, `(waiting)` for those that a busy node has not identified yet, or `(all)`.",
      ),
    resource: z.enum([
      "connections",
      "lastingConnections",
      "waitBytes",
      "callBytes",
      "renewalBytes",
      "replyBytes",
      "queueBytes",
    ]),
    used: count,
    allowed: count,
  })
  .meta({ id: "AccountUse" });
/** How much of one resource of a node, such as connections, a caller uses and may use. */
export type AccountUse = z.output<typeof AccountUseSchema>;
export type NodeResource = AccountUse["resource"];

const problemType = z.string().describe("The kind of problem, such as `serviceDown`. New versions may add types.");
const severity = z.enum(SEVERITIES).describe("`critical`: callers are harmed now. `warning`: an operator must act.");
const service = z.string().optional().describe("The service that has the problem.");

const NodeProblemSchema = z
  .object({
    type: problemType,
    severity,
    node: z.string().optional().describe("The name of the node or machine that has the problem."),
    address: z.string().optional().describe("The address of that machine."),
    count: count
      .optional()
      .describe("The number of machines or owners that have the problem, if it stands for several."),
    names: listOf(z.string()).optional().describe("With `count`: the first five of their names."),
    service,
    effects: listOf(z.object({ type: problemType, severity, service }).meta({ id: "ProblemEffect" }))
      .optional()
      .describe("The problems that this one has caused. They are not listed again, and can raise its severity."),
    impact: z.string().optional().describe("The effects, in whole sentences."),
    title: z.string().describe("What is wrong, without a final period."),
    advice: z.string().describe("What the operator should do, in whole sentences."),
  })
  .meta({ id: "NodeProblem" });
/** Something that is wrong with a node or its cluster, although the node may be ready. */
export type NodeProblem = Readonly<z.output<typeof NodeProblemSchema>>;

const VoterCountsSchema = z
  .object({
    voters: count,
    working: count.describe("The voters that answer, and whose logs are intact."),
    needed: count.describe("The majority of the voters."),
    failureTolerance: z.int().describe("How many more voters can fail; negative if the majority is lost."),
  })
  .meta({ id: "VoterCounts" });
/** The voters of a cluster, and the failures that the cluster can still survive. */
export type VoterCounts = Readonly<z.output<typeof VoterCountsSchema>>;

const MemberEventSchema = z
  .object({
    time,
    id,
    name: z.string(),
    type: z.enum(["down", "up"]).describe("`down`: the connection to the member was lost. `up`: it has returned."),
  })
  .meta({ id: "MemberEvent" });
/** A member went down or returned, as another member saw it. */
export type MemberEvent = Readonly<z.output<typeof MemberEventSchema>>;

const CorrectionsSchema = z
  .object({
    count: count.describe("The number of instances that the node answers with otherwise than the cluster has stored."),
    instances: listOf(
      z.object({
        service: z.string(),
        id,
        reason: z
          .enum(["checkPasses", "checkFails", "portClosed"])
          .describe("The result of the node's own check, or a port that has refused a connection or has not answered."),
      }),
    ).describe("The first 20 of them."),
    isUpToDate: z
      .literal(true)
      .optional()
      .describe("Present if the state is no longer stale, but a new leader may not have found the dead instances yet."),
  })
  .meta({ id: "Corrections" });
/** What a node has corrected in its answers in an outage. */
export type CorrectionsReport = Readonly<z.output<typeof CorrectionsSchema>>;

const ofEveryNode = {
  node: NodeSummarySchema,
  cluster: id.nullable().describe("Id of the cluster; null without one."),
  waitingFor: z.string().nullable().describe("Why the node is not ready; null if it is."),
  nodeProblems: listOf(NodeProblemSchema).describe(
    "What is wrong with the cluster, its nodes, and its services, most urgent first.",
  ),
  members: listOf(NodeViewSchema).describe("Empty without a cluster. A client node has them from a server."),
  quorum: VoterCountsSchema.nullable().describe("Null without `members`."),
  memberEvents: listOf(MemberEventSchema).describe(
    "The last 20 times that a member went down or returned, newest first. A client node has them from a server.",
  ),
  up: listOf(id).describe("Connected members."),
  appliedLogId: count.describe("What is applied; for a client node, at its server."),
  services: count.describe("Number of services; for a client node, in its cache."),
  certificateExpires: time
    .nullable()
    .describe("When the first certificate in the chain of this node expires, ISO 8601 in UTC."),
  callers: listOf(AccountUseSchema).describe("For each resource of this node, its total and the ten largest callers."),
  corrections: CorrectionsSchema.optional().describe(
    "Present while the node corrects its answers by what it can see itself: while its state is stale, and for a short time after.",
  ),
};

const MemberStatusSchema = z.object({
  ...ofEveryNode,
  raft: internal(
    RaftSchema.nullable(),
    "Null without a cluster. Further fields include `reason`, `membership`, `leaderSilentMs`, and at the leader the `progress` of its peers.",
  ),
  leadership: LeadershipSchema.extend({ forMs: ms })
    .meta({ id: "CurrentLeadership" })
    .nullable()
    .describe("Null without a leader."),
  leaderless: z
    .object({ since: time, forMs: ms, reason: z.string() })
    .meta({ id: "Leaderless" })
    .nullable()
    .describe("Without a leader: since when, and why the last leader stepped down or failed."),
  leaders: listOf(LeadershipSchema).describe(
    "The last ten leaders since the start of this node, newest first; can include the current leader.",
  ),
  otherClusters: listOf(
    z.object({ cluster: id, nodes: listOf(z.object({ id, name: z.string(), host: z.string(), raftPort: count })) }),
  ).describe("Other clusters of the same group that were seen in the last 30 seconds."),
  ageMs: ms.nullable().describe("Maximum age of the applied state; null until a leader has confirmed it."),
  durableIndex: internal(count, "The last applied entry that is durable in the database."),
  keys: count.describe("Number of keys."),
  owners: listOf(OwnerUsageSchema).describe("The five owners that are closest to their limits."),
  clients: count.describe("Number of client nodes that follow this member."),
  disk: z
    .object({ directory: z.string(), logBytes: count, stateBytes: count, freeBytes: count, totalBytes: count })
    .meta({ id: "DiskUse" })
    .nullable()
    .describe("The size of the data, and the space of its file system; null if unavailable."),
});
/** Status of a server or monitor. */
export type MemberStatus = z.output<typeof MemberStatusSchema>;

const ClientStatusSchema = z.object({
  ...ofEveryNode,
  raft: z.null(),
  client: z.object({
    following: id.nullable().describe("Id of its server."),
    leader: id.nullable(),
    ageMs: ms.nullable(),
    servers: listOf(NodeInfoSchema.pick({ id: true, name: true, ip: true, ports: true })),
    cache: z.object({
      watches: count.describe("The names that the cache follows, counted for each token."),
      keys: count,
      bytes: count,
      bytesMax: count,
    }),
    hasAllNames: z
      .boolean()
      .optional()
      .describe("DNS follows all services and machines, and so answers even a new name during an outage."),
  }),
});
/** Status of a client node. */
export type ClientStatus = z.output<typeof ClientStatusSchema>;

/** One object for both kinds of nodes, because generated clients handle a union badly. */
export const StatusSchema = MemberStatusSchema.partial()
  .extend({ ...ofEveryNode, raft: MemberStatusSchema.shape.raft, client: ClientStatusSchema.shape.client.optional() })
  .meta({
    id: "Status",
    description: "Only a client node has `client`, and only a member has the other optional fields.",
  }) as z.ZodType<MemberStatus | ClientStatus>;
