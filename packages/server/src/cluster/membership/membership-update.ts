import { commandLine } from "@dister/model/text";
import { type CoreStatus, learnersCaughtUp, quorumOf, withMember } from "@dister/raft/internal";
import {
  type Command,
  DisterError,
  type Member,
  type Membership,
  type NodeId,
  type NodeInfo,
  type PeerAddress,
  ROLE,
} from "@dister/types";
import { membershipOf, stateVersionOf, voterIds, withMembers } from "@dister/types/internal";
import { type NameRecords, renameObstacle } from "./renaming.ts";
import { decideAdmission, demotableVoters, isNamesake, type Liveness } from "./replacement.ts";
import { roleChanges } from "./role-change.ts";

/** When the leader removes dead members automatically. Off by default. */
export interface CleanupPolicy {
  /** Time without messages after which a member counts as dead, in milliseconds; 0: never. */
  readonly deadAfterMs: number;
  /** Minimum number of voters that remain after a removal, and after a voter that is gone has become a learner. */
  readonly minVoters: number;
}

export const NO_CLEANUP: CleanupPolicy = Object.freeze({ deadAfterMs: 0, minVoters: 1 });

/** The leader's information about the members, apart from Raft's state. */
export interface MembershipFacts {
  readonly self: NodeInfo;
  /** Information about a connected peer, undefined if not connected. */
  readonly connectedPeer: (id: NodeId) => { readonly info: NodeInfo } | undefined;
  /** True for members that the leader can count on for its next commit, including itself. */
  readonly answers: (id: NodeId) => boolean;
  /** Returns the address that should replace the member's address in the log, or null if that address is right. */
  readonly corrected: (member: Member) => PeerAddress | null;
  readonly records: NameRecords;
  readonly liveness: Liveness;
  readonly cleanup: CleanupPolicy;
}

type RaftView = Pick<CoreStatus, "membership" | "progress" | "commitIndex">;

/** A membership change that the leader starts itself. */
export interface MembershipUpdate {
  /** The message that is logged for the change. */
  readonly message: string;
  readonly fields: Readonly<Record<string, string | number>>;
  readonly to: Membership;
  /** A command that must be written before the change. */
  readonly before?: Command;
  /** The second half of a replacement. Raft changes only one vote at a time. */
  readonly next?: MembershipUpdate;
}

/** Returns the most urgent membership change that the leader should make by itself, or null if none is needed. */
export function nextMembershipUpdate(status: RaftView, facts: MembershipFacts): MembershipUpdate | null {
  return (
    otherRole(status, facts) ??
    admitted(status, facts) ??
    moved(status, facts) ??
    cleanedUp(status, facts) ??
    withoutGoneVoter(status, facts) ??
    renamed(status, facts)
  );
}

/** Lets a newcomer that has caught up replace a member, or gives it a vote of its own (Raft dissertation §4.2.1). */
function admitted(status: RaftView, facts: MembershipFacts): MembershipUpdate | null {
  const { membership } = status;
  for (const newcomer of learnersCaughtUp(status)) {
    const admission = decideAdmission(newcomer, membership, facts.liveness);
    if (admission.do === "add" && newcomer.role === ROLE.server) return promoted(membership, newcomer);
    if (admission.do !== "replace") continue;
    const update = superseded(membership, { member: admission.member, newcomer });
    if (quorumOf(voterIds(update.to), facts.answers).isMajority) return update;
  }
  return null;
}

/**
 * Moves the vote of a member to a newcomer. The member loses its vote first, so a newcomer that votes has replaced it. A namesake
 * is removed. Any other member stays a learner, and gets a vote again if it returns.
 */
function superseded(
  membership: Membership,
  { member, newcomer }: { member: Member; newcomer: Member },
): MembershipUpdate {
  const fields = { node: member.id, name: member.name, successor: newcomer.id };
  const others = membership.members.filter(({ id }) => id !== member.id);
  const update = isNamesake(member, newcomer)
    ? { message: "removing a member that came back without its data", fields, to: withMembers(membership, others) }
    : { ...demoted(membership, member), fields };
  return member.voter ? { ...update, next: promoted(update.to, newcomer) } : update;
}

/** Makes a learner of a voter that is gone, so that servers which stop one after the other do not add up to a lost majority. */
function withoutGoneVoter(
  { membership }: RaftView,
  { liveness, cleanup, answers }: MembershipFacts,
): MembershipUpdate | null {
  const silent = demotableVoters(membership, cleanup.minVoters, liveness.silentMs);
  const gone = silent.find(({ id }) => !liveness.isLive(id) && !liveness.isConnectedToOthers(id));
  if (gone === undefined) return null;
  const update = demoted(membership, gone);
  return quorumOf(voterIds(update.to), answers).isMajority ? update : null;
}

function demoted(membership: Membership, voter: Member): MembershipUpdate {
  return replaced(membership, { ...voter, voter: false }, "taking the vote of a server that is gone");
}

function promoted(membership: Membership, learner: Member): MembershipUpdate {
  return replaced(membership, { ...learner, voter: true }, "promoting a learner to voter");
}

/** Updates the role of a member that was restarted with another role. This runs first, so that a new monitor is not promoted. */
function otherRole({ membership }: RaftView, facts: MembershipFacts): MembershipUpdate | null {
  const { next } = roleChanges(membership, facts);
  if (next === null) return null;
  return replaced(
    membership,
    next,
    next.role === ROLE.monitor ? "server restarted as a monitor" : "monitor restarted as a server",
  );
}

/** Updates the address in the log, by which nodes that start later find the member. */
function moved({ membership }: RaftView, { corrected }: MembershipFacts): MembershipUpdate | null {
  for (const member of membership.members) {
    const address = corrected(member);
    if (address === null) continue;
    return replaced(membership, { ...member, address }, "a member's address changed");
  }
  return null;
}

/** Updates a member's name in the log to its configured name. Commands show and accept the name in the log. */
function renamed({ membership }: RaftView, { self, connectedPeer, records }: MembershipFacts): MembershipUpdate | null {
  for (const member of membership.members) {
    const name = (member.id === self.id ? self : connectedPeer(member.id)?.info)?.name;
    if (name === undefined || name === member.name) continue;
    if (renameObstacle({ id: member.id, from: member.name, to: name }, membership, records) !== undefined) continue;
    const update = replaced(membership, { ...member, name }, "a member's name changed");
    // An agent renames its record itself, because only it can derive its new id. A member without an agent may still be drained.
    const record = records.machine(member.name);
    const hasDrain = record?.agent === undefined && record?.aliases.includes(member.id) && !records.machine(name);
    return hasDrain ? { ...update, before: { type: "machineRename", from: member.name, name } } : update;
  }
  return null;
}

/**
 * Returns the membership with its state version (the version of the replicated commands and data) raised to the newest one that
 * the members support. Returns the same object if that version is already active.
 * @param infoOf - returns what a member reports about itself. It must return undefined for a member that is not connected,
 * because that member's software may have been replaced since.
 * @throws DisterError `DISTER_ERR_STATE_VERSION` with the members that are not connected or do not support the version.
 */
export function withNewestVersion(membership: Membership, infoOf: (id: NodeId) => NodeInfo | undefined): Membership {
  const required = stateVersionOf(membership);
  const newest = Math.max(required, ...membership.members.map(({ id }) => infoOf(id)?.stateVersion ?? 0));
  const obstacles = membership.members.flatMap(({ id, name }) => {
    const info = infoOf(id);
    if (info === undefined)
      return [`${name} is not connected (start it, or run \`${commandLine("node rm", id)}\` if it is gone for good)`];
    return info.stateVersion < newest ? [`${name} supports only ${info.stateVersion}`] : [];
  });
  if (obstacles.length === 0) return newest === required ? membership : membershipOf(membership.members, newest);
  const reason = `it cannot be raised while ${obstacles.join(" and ")}`;
  throw new DisterError("DISTER_ERR_STATE_VERSION", { required, reason });
}

/**
 * Removes one member that has been silent for too long. The leader measures this since its election. The remaining
 * voters must be enough, and a majority of them must be active: if many members go silent at once, assume a network
 * partition.
 */
function cleanedUp(
  { membership, progress }: RaftView,
  { connectedPeer, answers, cleanup }: MembershipFacts,
): MembershipUpdate | null {
  if (cleanup.deadAfterMs === 0) return null;
  for (const { id, silentMs } of progress) {
    const member = membership.members.find((one) => one.id === id);
    if (member === undefined || silentMs < cleanup.deadAfterMs || connectedPeer(id) !== undefined) continue;
    const left = membership.members.filter((one) => one.id !== id);
    const voters = left.filter(({ voter }) => voter).map((one) => one.id);
    const { isMajority } = quorumOf(voters, answers);
    if (member.voter && (voters.length < cleanup.minVoters || !isMajority)) continue;
    const fields = { node: id, name: member.name, silentMs: Math.round(silentMs) };
    return { message: "removing a dead member", fields, to: withMembers(membership, left) };
  }
  return null;
}

function replaced(membership: Membership, member: Member, message: string): MembershipUpdate {
  return { message, fields: { node: member.id, name: member.name }, to: withMember(membership, member) };
}
