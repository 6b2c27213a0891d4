/** The contracts that the packages of dister share, with the errors and the limits. Its declarations need no zod. */

export type { Grants } from "./access/records.ts";
export type { NodeProblem } from "./admin/status.ts";
export type { GivenEntry } from "./arguments/given-entries.ts";
export type { Optional } from "./arguments/shapes.ts";
export {
  DisterError,
  ERRORS,
  type ErrorCode,
  type ErrorDetails,
  type ErrorEffect,
  type ErrorKind,
  isDisterError,
} from "./base/errors.ts";
export { type ClusterId, type LeaseId, type LogId, logIdIndex, logIdOf, type NodeId } from "./base/ids.ts";
export { LIMITS } from "./base/limits.ts";
export {
  ENTRY_KIND,
  type EntryKind,
  entryLogId,
  type HardState,
  type LogEntry,
  type LogPosition,
} from "./cluster/log-entry.ts";
export type { Member, Membership, PeerAddress } from "./cluster/membership.ts";
export type { Msg } from "./cluster/msg.ts";
export {
  type NodeInfo,
  type ObservedAddress,
  type Ports,
  RAFT_ROLE,
  type RaftRole,
  ROLE,
  type Role,
  STATUS,
  type Status,
} from "./cluster/node-info.ts";
export type { RaftMessage, SnapshotContent, SnapshotOffer, SnapshotReply } from "./cluster/raft-message.ts";
export type { Config, ConfigInput } from "./config/config.ts";
export type { Clock, Timer } from "./contracts/clock.ts";
export type { BackgroundFiles, DurableWriter, FileHandle, FilePart, FileSystem } from "./contracts/file-system.ts";
export type { LogCheck, LogRecovery, LogStore, LogWrite } from "./contracts/log-store.ts";
export { type LogFields, type Logger, NO_LOGGER } from "./contracts/logger.ts";
export type { PeerRpc, RpcHandler } from "./contracts/peer-rpc.ts";
export type { LogPlace, ReplicaEndpoint, ReplicaNetwork, ReplicaStorage } from "./contracts/replica.ts";
export type { Rng } from "./contracts/rng.ts";
export type { Scheduler } from "./contracts/scheduler.ts";
export type { OutgoingSnapshot, SnapshotSink, SnapshotSource, StateMachine } from "./contracts/state-machine.ts";
export type { ChunksFrom, Transport, TransportReceiver } from "./contracts/transport.ts";
export type { KeyVersion, KvRecord } from "./keys/records.ts";
export type { Lease, Lock } from "./leases/records.ts";
export { BALANCE_POLICIES, type BalancePolicy, type ZoneReport } from "./services/balance.ts";
export type { ServiceConfig } from "./services/original.ts";
export type { Service, ServiceInstance } from "./services/records.ts";
export type { ServiceSpec } from "./services/service-schema.ts";
export type { Command, CommandOutcome, StampedCommand } from "./state/command.ts";
export type { ChangeEvent, Changes, StateReader } from "./state/state-reader.ts";
