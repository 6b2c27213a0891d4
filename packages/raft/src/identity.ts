/** The stored identity of a node, for dister's own packages. It does not load Raft, which a client node does not need. */
export { type Commitment, foundersLost, isFounded } from "./identity/founders.ts";
export { type FoundingProposal, type Identity, IdentityFile } from "./identity/identity-file.ts";
