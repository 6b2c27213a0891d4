/**
 * Newest version of commands and snapshots that this package supports. Increases with each command, or field of one,
 * that older versions cannot decode. The active version of a cluster is `Membership.stateVersion`.
 * @see docs/formats/membership.md
 */
export const STATE_VERSION = 2;
