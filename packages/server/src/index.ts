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
export { Discovery } from "./cluster/discovery/discovery.ts";
export type { HostNetwork, InterfaceAddress } from "./cluster/discovery/host-network.ts";
export { OtherClusters } from "./cluster/discovery/other-clusters.ts";
export { type HelloAddress, parsePeerAddress } from "./cluster/discovery/peer-address.ts";
export { type KnownPeer, PeerDirectory } from "./cluster/discovery/peer-directory.ts";
export { Formation } from "./cluster/founding/formation.ts";
export { type FoundingProposal, type Identity, IdentityFile } from "./cluster/identity/identity.ts";
export { Self } from "./cluster/identity/self.ts";
export { type CleanupPolicy, NO_CLEANUP } from "./cluster/membership/membership-update.ts";
export type { AuditRecord } from "./dispatch/permit.ts";
export { newToken } from "./dispatch/token-secret.ts";
export { Gateway, type GatewayOptions } from "./gateway/gateway.ts";
export type { DiskUsage, HostStats } from "./metrics/host-stats.ts";
export { type ClientComponents, ClientNode, type ClientNodeOptions } from "./node/client-node.ts";
export { ClusterNode } from "./node/member-node.ts";
export type { NodeComponents } from "./node/node-components.ts";
export type { NodeOptions } from "./node/node-options.ts";
export { Peers } from "./peers/peers.ts";
export { AdapterServer } from "./transport/adapter-server.ts";
export type { ApiOptions } from "./transport/api.ts";
