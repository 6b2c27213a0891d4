import type { CoreStatus } from "@dister/raft";
import { type Clock, logIdIndex, type Member, type NodeInfo, RAFT_ROLE, STATUS, stateVersionOf } from "@dister/types";
import type { NodeView } from "../../api/api-node.ts";
import type { PeerDirectory } from "../../cluster/discovery/peer-directory.ts";
import type { MemberState } from "../../node/member-state.ts";
import type { NodeComponents } from "../../node/node-components.ts";
import type { JsonRpc } from "../../peers/json-rpc.ts";
import { LEADER_METHOD, type LeadershipInfo } from "./cluster-event-reporter.ts";

/** A member that does not respond within this time is shown as dead, with its last known data. */
const CALL_MS = 300;

/** Replication progress of the members, as the leader reports it. */
interface LeaderView extends LeadershipInfo, Pick<CoreStatus, "lastIndex" | "progress"> {}

export interface MembersReportParts extends Pick<NodeComponents, "self" | "transport" | "identity" | "clock"> {
  readonly json: JsonRpc;
  readonly directory: PeerDirectory;
  readonly member: MemberState;
}

/** Serves {@link LEADER_METHOD} for other nodes. */
export function serveLeaderView({ json, member, clock }: MembersReportParts): void {
  json.serve<null, LeaderView>(LEADER_METHOD, () => viewOf(member.services.raft.status(), clock));
}

function viewOf(status: CoreStatus, clock: Pick<Clock, "nowMs">): LeaderView {
  const { term, reason, roleSinceMs, lastIndex, progress } = status;
  const ledForMs = status.role === "leader" ? clock.nowMs() - roleSinceMs : 0;
  // Term 0 marks a node that is not the leader.
  return { term: status.role === "leader" ? term : 0, reason, ledForMs, lastIndex, progress };
}

/**
 * Returns the current members with data from each of them and from the leader. A node without a cluster returns itself.
 * @throws DisterError `DISTER_ERR_NOT_FORMED` on a removed node.
 */
export async function membersReport(parts: MembersReportParts): Promise<NodeView[]> {
  const { member: state, self } = parts;
  const status = state.status === null ? null : state.services.raft.status();
  const members = status?.membership.members ?? [];
  if (status === null || members.length === 0) {
    return [{ ...self.info(), voter: false, lag: null, silentMs: null, mark: null }];
  }
  const [infos, view] = await Promise.all([
    Promise.all(members.map((member) => infoOf(member, parts))),
    leaderView(status, parts),
  ]);
  const lastIndex = Math.max(
    view?.lastIndex ?? 0,
    status.lastIndex,
    ...infos.filter(isAlive).map(({ logid }) => logIdIndex(logid)),
  );
  return members.map(({ voter, id }, position) => {
    const info = infos[position]!;
    const known = view?.progress.find((peer) => peer.id === id);
    // Without a leader, only the log id that a live node reports is reliable.
    const stored = known?.match ?? (isAlive(info) ? logIdIndex(info.logid) : null);
    const silentMs = id === status.leader ? status.leaderSilentMs : (known?.silentMs ?? null);
    return {
      ...info,
      voter,
      lag: stored === null ? null : Math.max(0, lastIndex - stored),
      silentMs: silentMs === null ? null : Math.round(silentMs),
      mark: known?.lostData ? "lost data" : known?.damaged ? "damaged" : null,
    };
  });
}

async function leaderView(status: CoreStatus, { json, clock }: MembersReportParts): Promise<LeaderView | null> {
  if (status.role === "leader") return viewOf(status, clock);
  if (status.leader === null) return null;
  const view = await json.call<null, LeaderView>(status.leader, LEADER_METHOD, null, CALL_MS).catch(() => null);
  return view === null || view.term === 0 ? null : view;
}

async function infoOf(member: Member, parts: MembersReportParts): Promise<NodeInfo> {
  const { self, transport, identity, directory, json } = parts;
  const { id, name, role, address } = member;
  // Name and address of the replicated membership identify a member in requests, so they replace those of the node.
  const replicated = { name, ip: address.host, ports: address.ports };
  if (id === self.id) return { ...self.info(), ...replicated };
  try {
    if (!transport.isUp(id)) throw new Error("not connected");
    return { ...(await json.call<null, NodeInfo>(id, "node.info", null, CALL_MS)), ...replicated };
  } catch {
    const lastKnown = directory.get(id)?.info;
    const { group, clusterId } = identity.current;
    const { logid, serviceid, version, boot } = lastKnown ?? { logid: 0, serviceid: 0, version: "", boot: "" };
    const software = { version, stateVersion: stateVersionOf(member), boot };
    const fixed = { ...replicated, group, id, role, cluster: clusterId };
    return { ...fixed, status: STATUS.dead, raft: RAFT_ROLE.follower, logid, serviceid, ...software };
  }
}

function isAlive({ status }: NodeInfo): boolean {
  return status === STATUS.alive;
}
