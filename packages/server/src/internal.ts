/** The parts of a node that the simulator and the daemon use directly. They check no arguments, and can change in any release. */

export { Formation } from "./cluster/bootstrap/formation.ts";
export { Discovery } from "./cluster/discovery/discovery.ts";
export { OtherClusters } from "./cluster/discovery/other-clusters.ts";
export { type KnownPeer, PeerDirectory } from "./cluster/discovery/peer-directory.ts";
export { drawSuccessorId } from "./cluster/identity/lineage.ts";
export { notReadyReason } from "./cluster/member-state.ts";
export { NO_CLEANUP } from "./cluster/membership/membership-update.ts";
export { type Accounts, Holding } from "./dispatch/accounts.ts";
export type { ApplicationRules, ConfinedRights, RuleHolder } from "./dispatch/application-rules.ts";
export { MemberAuthorizer } from "./dispatch/authorizer.ts";
export type { Writes } from "./dispatch/call.ts";
export { CallAccount } from "./dispatch/call-account.ts";
export { jsonChunks } from "./dispatch/json-chunks.ts";
export { newToken, ROOT_TOKEN } from "./dispatch/token-secret.ts";
export type { Health } from "./features/admin/node-handlers.ts";
export type { ServiceFiles } from "./features/agents/service-directory.ts";
export { LeaseKeeper } from "./features/leases/lease-keeper.ts";
export { Gateway } from "./gateway/gateway.ts";
export { type Answer, Reads } from "./gateway/reads.ts";
export type { DiskUsage, HostStats } from "./metrics/host-stats.ts";
export type { ServiceMetric } from "./metrics/service-gauges.ts";
export { Peers } from "./peers/peers.ts";
export { AdapterServer } from "./transport/adapter-server.ts";
export type { HttpApiParts } from "./transport/http-api.ts";
export { Router } from "./transport/router.ts";
export { SocketSession } from "./transport/socket-session.ts";
