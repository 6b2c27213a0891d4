// The rules for when a voter loses its vote, and when a newcomer gets one (docs/guides/members.md). A node is known by its id, so a
// machine that has lost its data returns as a newcomer. Its former id would count toward the majority forever if it kept its vote.
import { type Member, type Membership, type NodeId, type PeerAddress, ROLE } from "@dister/types";
import { voterIds } from "@dister/types/internal";

/** How long a member must be silent before it counts as gone, in milliseconds. */
export const SILENT_MS = 60_000;
/** Two voters tolerate no failure, so nothing is gained if one of three loses its vote. */
const VOTERS_MIN = 3;

/** What the leader knows about the members. */
export interface Liveness {
  /** True for the leader itself, and for each member that has just answered its call. */
  readonly isLive: (id: NodeId) => boolean;
  /** The host at which the leader is connected to a member; empty if it is not connected. */
  readonly connectedHost: (id: NodeId) => string;
  /** Milliseconds since a member last answered the leader. */
  readonly silentMs: (id: NodeId) => number;
  readonly isConnectedToOthers: (id: NodeId) => boolean;
}

/** Returns the voters, or none if the cluster cannot spare a vote. */
export function spareVoters({ members }: Membership, minVoters: number): Member[] {
  const voters = members.filter(({ voter }) => voter);
  return voters.length > Math.max(VOTERS_MIN, minVoters) ? voters : [];
}

/** Returns the voters that have not answered the leader for a minute, or none if the cluster cannot spare a vote. */
export function demotableVoters(membership: Membership, minVoters: number, silentMs: Liveness["silentMs"]): Member[] {
  return spareVoters(membership, minVoters).filter(({ id }) => silentMs(id) >= SILENT_MS);
}

/** What the leader does for a newcomer: a member without a vote that has caught up. */
export type Admission =
  { readonly do: "wait" } | { readonly do: "add" } | { readonly do: "replace"; readonly member: Member };

/**
 * Returns the members that a newcomer can replace. For a server, those are its namesakes and the voters. A monitor never stops
 * being a newcomer, so it can replace only the namesake whose address it has.
 */
export function replaceableMembers(newcomer: Member, { members }: Membership): Member[] {
  if (newcomer.role === ROLE.server) return members.filter((member) => member.voter || isNamesake(member, newcomer));
  return members.filter((member) => isNamesake(member, newcomer) && isSameAddress(member.address, newcomer.address));
}

/**
 * Returns the unreachable members whose fate a newcomer waits for. A server waits for a voter only if its own vote would leave an
 * even number of voters, which raises the quorum and tolerates no further failure. A newcomer always waits for a namesake, because
 * only a newcomer removes the former id of its machine.
 */
export function awaitedMembers(newcomer: Member, membership: Membership, isLive: Liveness["isLive"]): Member[] {
  const isAnotherWaiting = membership.members.some(
    ({ id, role, voter }) => id !== newcomer.id && role === ROLE.server && !voter && isLive(id),
  );
  const waitsForVoters = voterIds(membership).length % 2 === 1 && !isAnotherWaiting;
  return replaceableMembers(newcomer, membership).filter(
    (member) => member.id !== newcomer.id && !isLive(member.id) && (waitsForVoters || isNamesake(member, newcomer)),
  );
}

/**
 * A newcomer replaces a member that is gone: the newcomer answers at its address, or no member has heard from it for a minute. An
 * address that the newcomer only claims proves nothing. The newcomer waits for its {@link awaitedMembers} for at most
 * that minute. A member that is still connected to others then is alive, and keeps its vote.
 */
export function decideAdmission(newcomer: Member, membership: Membership, liveness: Liveness): Admission {
  const { isLive, connectedHost, silentMs, isConnectedToOthers } = liveness;
  const answersAt = { ...newcomer.address, host: connectedHost(newcomer.id) };
  const hadItsAddress = ({ address }: Member): boolean => isSameAddress(address, answersAt);
  const isDecided = (member: Member): boolean => hadItsAddress(member) || silentMs(member.id) >= SILENT_MS;
  if (!isLive(newcomer.id) || !awaitedMembers(newcomer, membership, isLive).every(isDecided)) return { do: "wait" };
  const unreachable = replaceableMembers(newcomer, membership).filter(({ id }) => !isLive(id));
  const gone = unreachable.filter(
    (member) => hadItsAddress(member) || (isDecided(member) && !isConnectedToOthers(member.id)),
  );
  const [member] = gone.sort(
    (a, b) =>
      Number(isNamesake(b, newcomer)) - Number(isNamesake(a, newcomer)) ||
      Number(hadItsAddress(b)) - Number(hadItsAddress(a)) ||
      silentMs(b.id) - silentMs(a.id),
  );
  return member === undefined ? { do: "add" } : { do: "replace", member };
}

/**
 * True for two members with the same name and the same role. Nodes at different ports of one machine are no namesakes, because
 * each has the name of that machine by default.
 */
export function isNamesake(a: Member, b: Member): boolean {
  const areSideBySide = a.address.host === b.address.host && !isSameAddress(a.address, b.address);
  return a.id !== b.id && a.name === b.name && a.role === b.role && !areSideBySide;
}

export function isSameAddress(a: PeerAddress, b: PeerAddress): boolean {
  return a.host === b.host && a.ports.raft === b.ports.raft;
}
