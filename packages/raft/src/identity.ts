/** The stored identity of a node, for dister's own packages. It does not load Raft, which a client node does not need. */

export { type BootstrapProposal, type Identity, IdentityFile } from "./identity/identity-file.ts";
export { type Commitment, initialMembersLost, isBootstrapped } from "./identity/initial-members.ts";
