/** In-memory implementations of the contracts for tests and simulations; they pass the conformance suites. */

export { ManualClock } from "./manual-clock.ts";
export { type FileOperation, type InjectedFault, MemoryFileSystem } from "./memory-file-system.ts";
export { type CrashChoice, type NameChange, SECTOR_BYTES } from "./memory-inode.ts";
export { MemoryLogStore } from "./memory-log-store.ts";
export { type LinkBehavior, MemoryNetwork, type MemoryNetworkOptions } from "./memory-network.ts";
export type { MemoryPeer } from "./memory-peer.ts";
export { SeededRng } from "./seeded-rng.ts";
