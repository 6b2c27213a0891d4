import type { Membership } from "@dister/types";
import { assertNotNewer, parseMembership, stateVersionOf } from "@dister/types/internal";
import { invalidArgument } from "@dister/types/internal/arguments";

/**
 * The newest state version that this release supports. Increase it once per release in which a command, a table, or a rule of
 * `apply` changes. The version that a cluster currently uses is `Membership.stateVersion`.
 * @see packages/store/docs/versions.md
 */
export const STATE_VERSION = 6;

/**
 * Throws if a membership has a newer state version than this release supports. Call it before reading any commands or rows of the
 * same data.
 * @throws DisterError `DISTER_ERR_NEWER`.
 */
export function assertStateVersion(what: string, membership: Membership | undefined): void {
  assertNotNewer(`the state in ${what}`, { got: stateVersionOf(membership), supported: STATE_VERSION });
}

/** @throws DisterError `DISTER_ERR_INVALID` for a membership that could not be decoded again. */
export function checkMembership(field: string, membership: Membership): void {
  try {
    parseMembership(membership);
  } catch {
    throw invalidArgument(field, membership, "a membership with valid members and a valid state version");
  }
}
