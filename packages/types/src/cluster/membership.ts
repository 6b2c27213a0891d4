import { assertNotNewer, DisterError, isDisterError } from "../base/errors.ts";
import { isHexId, type NodeId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { type Ports, ROLE, type Role } from "./node-info.ts";

/** Length of the longest DNS name, which is longer than any IP address. */
export const HOST_CHARS_MAX = 255;

/** Address and ports of a peer. */
export interface PeerAddress {
  /** Host name or address; IPv6 without brackets. */
  readonly host: string;
  readonly ports: Ports;
}

/** A member of a cluster, as stored in the log. */
export interface Member {
  readonly id: NodeId;
  readonly name: string;
  readonly role: Role;
  /** True for members that count towards the majority; false for learners and monitors. */
  readonly voter: boolean;
  readonly address: PeerAddress;
}

/**
 * The complete membership of a cluster. A membership entry takes effect when it is appended (Raft dissertation §4.1)
 * and differs from the previous one by at most one voter, so that their majorities always overlap.
 */
export interface Membership {
  /** Sorted by id, with distinct ids, at most `LIMITS.membersMax`. */
  readonly members: readonly Member[];
  /**
   * The active state version, from 1; absent: 1. It decides which commands are proposed and how they are applied. Only an
   * operator raises it, and it never decreases, so older software can then neither join nor start.
   */
  readonly stateVersion?: number;
}

/** A membership without members, for a node that waits for its cluster. */
export const NO_MEMBERSHIP: Membership = Object.freeze({ members: [] });

/** Ids of the voters, sorted. */
export function voterIds(membership: Membership): NodeId[] {
  return membership.members.filter((member) => member.voter).map((member) => member.id);
}

/** Creates a membership from members in any order. */
export function membershipOf(members: readonly Member[], stateVersion = 1): Membership {
  const sorted = [...members].sort((a, b) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0));
  return { members: sorted, ...(stateVersion === 1 ? {} : { stateVersion }) };
}

/** Replaces the members and keeps the state version. */
export function withMembers(membership: Membership, members: readonly Member[]): Membership {
  return membershipOf(members, stateVersionOf(membership));
}

/** The active state version. */
export function stateVersionOf(membership: Membership | undefined): number {
  return membership?.stateVersion ?? 1;
}

/** Encodes the payload of a membership entry: JSON in UTF-8, readable with any tool. */
export function encodeMembership(membership: Membership): Uint8Array {
  return new TextEncoder().encode(
    JSON.stringify({ v: 1, members: membership.members, stateVersion: membership.stateVersion }),
  );
}

/**
 * Decodes the payload of a membership entry.
 * @throws DisterError `DISTER_ERR_COMMAND` for an invalid payload, `DISTER_ERR_NEWER`.
 */
export function decodeMembership(payload: Uint8Array): Membership {
  try {
    const read = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(payload)) as { v: number };
    assertNotNewer("the format of a membership", { got: read.v, supported: 1 });
    if (read.v !== 1) throw new Error("not version 1");
    return parseMembership(read);
  } catch (cause) {
    if (isDisterError(cause)) throw cause;
    throw new DisterError("DISTER_ERR_COMMAND", { reason: `membership: ${(cause as Error).message}` }, { cause });
  }
}

/** Validates a membership from another node. @throws Error if it is invalid. */
export function parseMembership(value: unknown): Membership {
  const read = value as Membership;
  if (!Array.isArray(read.members)) throw new Error("members are not a list");
  if (read.members.length > LIMITS.membersMax) throw new Error(`${read.members.length} members`);
  const ids = new Set<NodeId>();
  for (const member of read.members) {
    if (!isMember(member)) throw new Error("invalid member");
    if (ids.has(member.id)) throw new Error(`duplicate member ${member.id}`);
    ids.add(member.id);
  }
  const stateVersion = stateVersionOf(read);
  if (!isStateVersion(stateVersion)) throw new Error(`invalid state version ${stateVersion}`);
  return membershipOf(read.members, stateVersion);
}

/** Validates every field of a member. An invalid membership would harm all members, so no source is trusted. */
function isMember({ id, name, role, voter, address }: Member): boolean {
  const ports = [address.ports.raft, address.ports.repl, address.ports.api];
  return (
    typeof id === "string" &&
    isHexId(id) &&
    typeof voter === "boolean" &&
    isText(name, LIMITS.nameCharsMax) &&
    isText(address.host, HOST_CHARS_MAX) &&
    (role === ROLE.server || role === ROLE.monitor) &&
    ports.every((port) => Number.isInteger(port) && port >= 0 && port <= 65_535)
  );
}

function isText(value: unknown, charsMax: number): boolean {
  return typeof value === "string" && value.length <= charsMax;
}

function isStateVersion(value: number): boolean {
  return Number.isInteger(value) && value >= 1 && value <= 255;
}

/** The `reason` in the health report of a member that knows that it was removed. */
export const REMOVED_REASON = "removed from the cluster";
