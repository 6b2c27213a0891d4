import { encodeMembership, type Membership } from "@dister/types";

/** Encodes a membership for the database and for snapshots: the payload of its log entry, as text. */
export function membershipJson(membership: Membership): string {
  return Buffer.from(encodeMembership(membership)).toString();
}
