/** The part of this package that a client node needs. It loads neither Raft nor the store. */

export { IdentityFile } from "@dister/raft/internal/identity";
export { parsePeerAddress } from "./cluster/discovery/peer-address.ts";
export { Self } from "./cluster/identity/self.ts";
export { ClientNode } from "./node/client-node.ts";
export { machineNetwork } from "./node/machine-network.ts";
export { AdapterServer } from "./transport/adapter-server.ts";
