/** Conformance suites for implementations of the contracts, for any test runner. */

export { type FileSystemSubject, fileSystemConformance } from "./file-system.ts";
export { type LogStoreSuite, logStoreConformance } from "./log-store.ts";
export { type PeerLab, type PeerNode, peerRpcConformance } from "./peer-rpc.ts";
export type { Check, Suite, Trial } from "./suite.ts";
export { type TransportLab, type TransportNode, transportConformance } from "./transport.ts";
