import { assertNotNewer, type Membership, stateVersionOf } from "@dister/types";

/**
 * Newest state version that this release supports. It increases with the first change after a release of a command, a table,
 * or a rule of `apply`. The active version of a cluster is `Membership.stateVersion`.
 * @see docs/formats/versions.md
 */
export const STATE_VERSION = 2;

/**
 * Refuses data with the membership of a newer state version, before any of its commands or rows is read.
 * @throws DisterError `DISTER_ERR_NEWER`.
 */
export function assertStateVersion(what: string, membership: Membership | undefined): void {
  assertNotNewer(`the state in ${what}`, { got: stateVersionOf(membership), supported: STATE_VERSION });
}
