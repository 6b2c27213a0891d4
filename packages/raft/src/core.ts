/**
 * The pure core, for authors of simulations and of other shells. The core trusts its shell: it does not check the types of its
 * inputs, and a call out of order is a broken invariant. Applications use `RaftNode` of the main entry.
 */
export { type CoreStart, RaftCore } from "./core/core.ts";
export type { LogReader } from "./core/raft-log.ts";
export type { ReadState, Ready, Write } from "./core/ready.ts";
