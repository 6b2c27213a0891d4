/** Replicates the state of an application over several processes, with the Raft consensus algorithm. */
export { DisterError, isDisterError } from "@dister/types";
export type { CompactionOptions } from "./compactor.ts";
export type { CommandResult } from "./replica/commands.ts";
export type { Replica, ReplicaEvents, ReplicaMember, ReplicaStatus } from "./replica/replica.ts";
export type { ReplicaOptions } from "./replica/replica-options.ts";
export type { WaitOptions } from "./replica/requests.ts";
export { startReplica } from "./replica/start-replica.ts";
export type { StateFunctions } from "./simple-state-machine.ts";
