import {
  assertNotNewer,
  checkString,
  DisterError,
  invalidArgument,
  type Membership,
  parseMembership,
  stateVersionOf,
} from "@dister/types/internal";

/**
 * The newest state version that this release supports. Increase it once per release in which a command, a table, or a rule of
 * `apply` changes. The version that a cluster currently uses is `Membership.stateVersion`.
 * @see docs/formats/versions.md
 */
export const STATE_VERSION = 3;

/** The oldest state version whose rules this release contains. */
export const STATE_VERSION_MIN = 2;

/**
 * Throws if a membership has a newer state version than this release supports. Call it before reading any commands or rows of the
 * same data.
 * @throws DisterError `DISTER_ERR_NEWER`.
 */
export function assertStateVersion(what: string, membership: Membership | undefined): void {
  assertNotNewer(`the state in ${what}`, { got: stateVersionOf(membership), supported: STATE_VERSION });
}

/**
 * Returns the error for a state that is older than this release supports, or undefined if the state is not too old. A state
 * without a membership has version 1, so do not ask about a state to which no entry has been applied yet.
 */
export function olderStateError(what: string, membership: Membership | undefined): DisterError | undefined {
  checkString("what", what);
  if (membership !== undefined) checkMembership("membership", membership);
  const required = stateVersionOf(membership);
  if (required >= STATE_VERSION_MIN) return undefined;
  const reason =
    `this release needs at least version ${STATE_VERSION_MIN}, so it cannot use ${what}. Run the cluster with an earlier ` +
    "release that supports both versions, and run `dister upgrade finish`. Then save a new backup, and upgrade again";
  return new DisterError("DISTER_ERR_STATE_VERSION", { required, reason });
}

/** @throws DisterError `DISTER_ERR_INVALID` for a membership that could not be decoded again. */
export function checkMembership(field: string, membership: Membership): void {
  try {
    parseMembership(membership);
  } catch {
    throw invalidArgument(field, membership, "a membership with valid members and a valid state version");
  }
}
