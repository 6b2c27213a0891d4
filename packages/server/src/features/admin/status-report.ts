import type { CoreStatus } from "@dister/raft/internal";
import type { Clock, NodeProblem, StateMachine, StateReader } from "@dister/types";
import { type MemberEvent, type MemberStatus, stateVersionOf, voterIds } from "@dister/types/internal";
import type { OtherClusters } from "../../cluster/discovery/other-clusters.ts";
import { NO_LEADER_REASON } from "../../cluster/member-state.ts";
import type { Accounts } from "../../dispatch/accounts.ts";
import type { Paced } from "../../dispatch/paced.ts";
import { knownAge } from "../../gateway/reads.ts";
import { certificateExpires, type HostStats } from "../../metrics/host-stats.ts";
import type { ClientNodes } from "../client-nodes/client-nodes.ts";
import type { Corrections } from "../corrections/corrections.ts";
import { fullestOwners } from "../owners/fullest-owners.ts";
import { countVoters } from "../problems/quorum.ts";
import type { LeaderHistory, Leadership, Timestamp } from "./leader-history.ts";
import { leaderlessReason, type MembersViews, newestMembership } from "./leaderless.ts";
import { type MembersReportParts, membersReport, membersViews } from "./members-report.ts";
import { viewNode } from "./node-view.ts";

const OWNERS_MAX = 5;

export interface StatusReportParts extends MembersReportParts {
  readonly state: StateReader & Pick<StateMachine, "durable">;
  readonly host?: HostStats | undefined;
  readonly clock: Clock;
  readonly otherClusters: OtherClusters;
  readonly problems: { list(): Promise<readonly NodeProblem[]> };
  readonly history: LeaderHistory;
  readonly memberEvents: () => readonly MemberEvent[];
  readonly clients: Pick<ClientNodes, "connected" | "problems">;
  readonly corrections: Pick<Corrections, "report">;
  readonly accounts: Pick<Accounts, "report">;
}

type FleetReport = Pick<MemberStatus, "owners" | "clients">;

/** Returns the part of the status whose cost grows with the number of machines. */
export function fleetReport({ state, clients }: StatusReportParts): FleetReport {
  return { owners: fullestOwners(state, OWNERS_MAX), clients: clients.connected.length };
}

/** Returns the content of `GET /api/v1/cluster/status`. */
export async function statusReport(parts: StatusReportParts, fleet: Paced<FleetReport>): Promise<MemberStatus> {
  const { self, state, identity, transport, clock, host, member } = parts;
  const { status } = member;
  const isUp = (id: string): boolean => id === self.id || transport.isUp(id);
  const ids = (status?.membership.members ?? []).map(({ id }) => id);
  const { notReady } = member;
  const [listed, views, disk, nodeProblems, { owners, clients }] = await Promise.all([
    status === null || member.isRemoved ? [] : membersReport(parts),
    status !== null && notReady === NO_LEADER_REASON ? membersViews(status, parts) : undefined,
    host?.disk().catch(() => null) ?? null,
    parts.problems.list(),
    fleet.next(),
  ]);
  const members = status && views ? withNewestVotes(listed, status, views) : listed;
  return {
    node: viewNode(self.info()),
    cluster: identity.current.clusterId || null,
    waitingFor: status && views ? leaderlessReason(status, views) : (notReady ?? null),
    nodeProblems,
    otherClusters: parts.otherClusters.all,
    raft: status === null ? null : raftReport(status, clock.nowMs()),
    ...leaderReport(parts),
    members,
    quorum: shownQuorum(members),
    memberEvents: parts.memberEvents(),
    up: ids.filter(isUp),
    appliedLogId: state.appliedLogId(),
    ageMs: knownAge(member.freshness).ageMs ?? null,
    durableIndex: state.durable().index,
    keys: state.kvCount(),
    services: state.services().length,
    owners,
    clients,
    certificateExpires: certificateExpires(host),
    callers: parts.accounts.report(),
    corrections: parts.corrections.report(),
    disk,
  };
}

/** Counts the voters as the list of members shows them. */
function shownQuorum(members: MemberStatus["members"]): MemberStatus["quorum"] {
  const voters = members.filter(({ voter }) => voter).map(({ id }) => id);
  const working = members.filter(({ status, mark }) => status === "alive" && mark === null).map(({ id }) => id);
  return voters.length === 0 ? null : countVoters(voters, (id) => working.includes(id));
}

/** Corrects the votes on a node without a leader, whose own membership may be old. */
function withNewestVotes(
  members: MemberStatus["members"],
  status: CoreStatus,
  views: MembersViews,
): MemberStatus["members"] {
  const voters = voterIds(newestMembership(status, views));
  return members.map((member) => ({ ...member, voter: voters.includes(member.id) }));
}

/** Raft status. Monotonic times are converted to durations, because they are local to the process. */
function raftReport(status: CoreStatus, nowMs: number): MemberStatus["raft"] {
  const { comparison, ...rest } = status;
  return {
    ...rest,
    stateVersion: stateVersionOf(status.membership),
    roleForMs: nowMs - status.roleSinceMs,
    comparison:
      comparison === null
        ? null
        : {
            round: comparison.round,
            decides: comparison.decides,
            peers: comparison.peers,
            endedForMs: Math.round(nowMs - comparison.endedMs),
          },
  };
}

/** Current leadership or leaderless period, and previous leaders. */
function leaderReport({ history, clock, member }: StatusReportParts) {
  const now = { nowMs: clock.nowMs(), wallMs: clock.wallMs() };
  const { status } = member;
  const { current, leaderless } = history;
  const nameOf = (id: string): string | null => status?.membership.members.find((one) => one.id === id)?.name ?? null;
  return {
    leadership:
      current === null
        ? null
        : { ...leadershipReport(current), name: nameOf(current.leader), forMs: forMs(current.since, now) },
    leaderless:
      leaderless === null || status === null
        ? null
        : { since: iso(leaderless.at), forMs: forMs(leaderless.at, now), reason: leaderless.reason },
    leaders: history.all.map((one) => ({ ...leadershipReport(one), name: nameOf(one.leader) })),
  };
}

function leadershipReport({ term, leader, reason, since, ended }: Leadership) {
  const until = ended === null ? null : { until: iso(ended.at), reason: ended.reason };
  return { term, leader, reason, since: iso(since), ended: until };
}

function forMs(since: Timestamp, now: Timestamp): number {
  return Math.round(now.nowMs - since.nowMs);
}

function iso({ wallMs }: Timestamp): string {
  return new Date(wallMs).toISOString();
}
