import type { CoreStatus } from "@dister/raft/internal";
import type { IdentityFile } from "@dister/raft/internal/identity";
import {
  type Clock,
  logIdIndex,
  type Member,
  type NodeInfo,
  RAFT_ROLE,
  ROLE,
  STATUS,
  type Transport,
} from "@dister/types";
import type { NodeView } from "@dister/types/internal";
import type { PeerDirectory } from "../../cluster/discovery/peer-directory.ts";
import type { Self } from "../../cluster/identity/self.ts";
import type { MemberState } from "../../cluster/member-state.ts";
import { isLagKnown } from "../../metrics/peer-lag.ts";
import type { LeaderView } from "../../peers/member-messages.ts";
import type { Peers } from "../../peers/peers.ts";
import type { MembersViews } from "./leaderless.ts";
import { viewNode } from "./node-view.ts";

/** A member that does not respond within this time is shown as dead, with its last known data. */
const CALL_MS = 300;

export interface MembersReportParts {
  readonly self: Self;
  readonly identity: IdentityFile;
  readonly transport: Pick<Transport, "isUp">;
  readonly peers: Peers;
  readonly directory: PeerDirectory;
  readonly member: MemberState;
}

/** Returns the leader's view of its term and of the progress of the members. @param status - the leader's Raft status. */
export function leaderView(status: CoreStatus, clock: Pick<Clock, "nowMs">): LeaderView {
  const { term, reason, roleSinceMs, lastIndex, progress } = status;
  return { term, reason, ledForMs: clock.nowMs() - roleSinceMs, lastIndex, progress };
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
    return [{ ...viewNode(self.info()), voter: false, lag: null, silentMs: null, mark: null }];
  }
  const [infos, view] = await Promise.all([
    Promise.all(members.map((member) => infoOf(member, parts))),
    parts.peers.atLeader("cluster.leader", null, CALL_MS).catch(() => null),
  ]);
  const lastIndex = Math.max(
    view?.lastIndex ?? 0,
    status.lastIndex,
    ...infos.filter(isAlive).map(({ logid }) => logIdIndex(logid)),
  );
  return members.map(({ voter, id, role }, position) => {
    const info = infos[position]!;
    // A new leader knows neither the log nor the last contact of a member that has never answered it.
    const known = view?.progress.find((peer) => peer.id === id && (isLagKnown(peer) || isAlive(info)));
    const reported = isAlive(info) ? logIdIndex(info.logid) : null;
    const stored = known && isLagKnown(known) ? known.match : reported;
    const silentMs = id === status.leader ? status.leaderSilentMs : (known?.silentMs ?? null);
    return {
      ...viewNode(info),
      // A monitor that was restarted as a server is shown as a monitor until the leader has changed its role.
      ...(role === ROLE.monitor && { role: "monitor" as const }),
      voter,
      lag: stored === null ? null : Math.max(0, lastIndex - stored),
      silentMs: silentMs === null ? null : Math.round(silentMs),
      mark: known?.lostData ? "lost data" : known?.damaged ? "damaged" : null,
    };
  });
}

/** Asks each connected member for its membership. */
export async function membersViews(status: CoreStatus, parts: MembersReportParts): Promise<MembersViews> {
  const { transport, peers } = parts;
  const asked = status.membership.members.filter(({ id }) => id !== status.id && transport.isUp(id));
  const replies = await Promise.allSettled(
    asked.map(async ({ id }) => [id, await peers.call(id, "members.view", null, CALL_MS)] as const),
  );
  return new Map(replies.flatMap((reply) => (reply.status === "fulfilled" ? [reply.value] : [])));
}

async function infoOf(member: Member, parts: MembersReportParts): Promise<NodeInfo> {
  const { self, transport, identity, directory, peers } = parts;
  const { id, name, role, address } = member;
  // Show the name and address from the membership, not those that the node reports, because requests identify a member by them.
  const replicated = { name, ip: address.host, ports: address.ports };
  if (id === self.id) return { ...self.info(), ...replicated };
  try {
    if (!transport.isUp(id)) throw new Error("not connected");
    return { ...(await peers.call(id, "node.info", null, CALL_MS)), ...replicated };
  } catch {
    const lastKnown = directory.get(id)?.info;
    const { group, clusterId } = identity.current;
    const { logid, serviceid, version, boot } = lastKnown ?? { logid: 0, serviceid: 0, version: "", boot: "" };
    const software = { version, stateVersion: lastKnown?.stateVersion ?? 1, boot };
    const fixed = { ...replicated, group, id, role, cluster: clusterId };
    return { ...fixed, status: STATUS.dead, raft: RAFT_ROLE.follower, logid, serviceid, ...software };
  }
}

function isAlive({ status }: NodeInfo): boolean {
  return status === STATUS.alive;
}
