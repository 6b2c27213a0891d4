export type { AuditRecord } from "./access/permit.ts";
export { newToken } from "./access/token-secret.ts";
export { AdapterServer } from "./api/adapter-server.ts";
export type { ApiOptions } from "./api/api.ts";
export type {
  Answer,
  ApiNode,
  Consistency,
  Health,
  Members,
  NodeView,
  Operations,
  Reads,
  Writes,
} from "./api/api-node.ts";
export { type ClientComponents, ClientNode, type ClientNodeOptions } from "./client-node/client-node.ts";
export { Discovery } from "./cluster/discovery.ts";
export { Formation } from "./cluster/formation.ts";
export type { HostNetwork, InterfaceAddress } from "./cluster/host-network.ts";
export { type FoundingProposal, type Identity, IdentityFile } from "./cluster/identity.ts";
export { type CleanupPolicy, NO_CLEANUP } from "./cluster/membership-update.ts";
export { OtherClusters } from "./cluster/other-clusters.ts";
export { type HelloAddress, parsePeerAddress } from "./cluster/peer-address.ts";
export { type KnownPeer, PeerDirectory } from "./cluster/peer-directory.ts";
export { Self } from "./cluster/self.ts";
export { ClusterNode } from "./cluster-node.ts";
export { Gateway, type GatewayOptions } from "./gateway/gateway.ts";
export type { NodeComponents } from "./node-components.ts";
export type { NodeOptions } from "./node-options.ts";
export type { DiskUsage, HostStats } from "./observe/host-stats.ts";
