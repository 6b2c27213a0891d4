/** The part of this package that a client node needs. It loads neither Raft nor the store. */
export { parsePeerAddress } from "./cluster/discovery/peer-address.ts";
export { IdentityFile } from "./cluster/identity/identity.ts";
export { Self } from "./cluster/identity/self.ts";
export { ClientNode } from "./node/client-node.ts";
export { machineNetwork } from "./node/machine-network.ts";
export { AdapterServer } from "./transport/adapter-server.ts";
