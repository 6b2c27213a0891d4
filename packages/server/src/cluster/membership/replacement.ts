// The one rule for when a newcomer replaces a member (docs/guides/members.md). A node is known by its id, so a machine that has
// lost its data returns as a newcomer. Its former id would count toward the majority forever if nothing removed it.
import type { Member, Membership, NodeId, PeerAddress } from "@dister/types/internal";

/** How long a member must be silent before it counts as gone, in milliseconds. */
const SILENT_MS = 60_000;

/** What the leader knows about the members. */
export interface Liveness {
  /** True for the leader itself, and for each member to which it is connected. */
  readonly isLive: (id: NodeId) => boolean;
  /** The host at which the leader is connected to a member; empty if it is not connected. */
  readonly connectedHost: (id: NodeId) => string;
  /** Milliseconds since a member last answered the leader. It is 0 while another member is connected to it. */
  readonly silentMs: (id: NodeId) => number;
}

/** Returns the member that a newcomer may have been before: a member with its name that is not live, preferably at its address. */
export function formerMember(
  newcomer: Member,
  { members }: Membership,
  isLive: Liveness["isLive"],
): Member | undefined {
  const namesakes = members.filter(({ id, name }) => id !== newcomer.id && name === newcomer.name && !isLive(id));
  return namesakes.find(({ address }) => isSameAddress(address, newcomer.address)) ?? namesakes[0];
}

/**
 * Returns the member that a newcomer replaces now. That is its {@link formerMember} once that member is gone: the newcomer
 * answers at its address, or no member has heard from it for a minute. An address that the newcomer only claims proves nothing.
 */
export function replacedMember(newcomer: Member, membership: Membership, liveness: Liveness): Member | undefined {
  const former = formerMember(newcomer, membership, liveness.isLive);
  if (former === undefined) return undefined;
  const answersAt = { ...newcomer.address, host: liveness.connectedHost(newcomer.id) };
  return isSameAddress(answersAt, former.address) || liveness.silentMs(former.id) >= SILENT_MS ? former : undefined;
}

export function isSameAddress(a: PeerAddress, b: PeerAddress): boolean {
  return a.host === b.host && a.ports.raft === b.ports.raft;
}
