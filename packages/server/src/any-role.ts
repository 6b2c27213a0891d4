/** The part of the main entry that a client node needs. It loads neither Raft nor the store. */
export { parsePeerAddress } from "./cluster/discovery/peer-address.ts";
export { IdentityFile } from "./cluster/identity/identity.ts";
export { Self } from "./cluster/identity/self.ts";
export { ClientNode } from "./node/client-node.ts";
export { AdapterServer } from "./transport/adapter-server.ts";
