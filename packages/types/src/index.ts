export {
  type Access,
  type AccessRole,
  ANONYMOUS,
  type AuditView,
  type Authorization,
  isExpired,
  type Need,
  NO_ACCESS_CONTROL,
  PREFIX_RIGHTS,
  RIGHTS,
  type Right,
  type Rule,
  rulesOf,
  storedRequestId,
  type Token,
  type TokenView,
} from "./access.ts";
export { BACKUP } from "./backup.ts";
export type { BalanceCandidate, BalanceExplanation, BalancePolicy } from "./balance.ts";
export {
  CATALOG_META,
  type CatalogNode,
  CatalogNodes,
  NODES_SERVICE,
  nodeNameOf,
  publicMeta,
  weightsOf,
} from "./catalog.ts";
export type { CheckResults, InstanceChecks, ObserverChecks, ServiceChecks } from "./checks.ts";
export {
  type AccessCommand,
  type Command,
  type CommandOutcome,
  type Comparison,
  type InstanceDeleteCommand,
  type InstanceModeCommand,
  type InstanceName,
  type InstanceSetCommand,
  type KvDeleteCommand,
  type KvSetCommand,
  type LeaseAddCommand,
  type LeaseEndCommand,
  type LeaseId,
  type LockOperation,
  type ModeChange,
  NEW_LEASE,
  type PutOperation,
  type ServiceCommand,
  type ServiceDeleteCommand,
  type ServiceSetCommand,
  type ServiceStatusCommand,
  type StampedCommand,
  type StatusChange,
  type TxnCommand,
  type TxnOperation,
} from "./command.ts";
export { compareText } from "./compare-text.ts";
export type { Backend, BackendCall, BackendState, Caller } from "./contracts/backend.ts";
export type { Clock, Timer } from "./contracts/clock.ts";
export type { FileHandle, FileSystem } from "./contracts/file-system.ts";
export type { AdapterReply, AdapterRequest, HttpAdapter } from "./contracts/http-adapter.ts";
export type { LogCheck, LogRecovery, LogStore, LogWrite } from "./contracts/log-store.ts";
export { type LogFields, type Logger, NO_LOGGER } from "./contracts/logger.ts";
export type { PeerRpc, RpcHandler } from "./contracts/peer-rpc.ts";
export type { Rng } from "./contracts/rng.ts";
export type {
  OutgoingSnapshot,
  SnapshotContent,
  SnapshotSink,
  SnapshotSource,
  StateMachine,
} from "./contracts/state-machine.ts";
export type {
  ChangeEvent,
  Changes,
  KeyVersion,
  KvRecord,
  Lease,
  LeaseOptions,
  Lock,
  LockClaim,
  StateDigest,
  StateReader,
} from "./contracts/state-reader.ts";
export type { PiecesFrom, Transport, TransportReceiver } from "./contracts/transport.ts";
export {
  DisterError,
  ERRORS,
  type ErrorCode,
  type ErrorDetails,
  type ErrorKind,
  invariant,
  isDisterError,
} from "./errors.ts";
export { afterFolder, folderOf, folderPage, type KvPage, type KvPageQuery } from "./folder-page.ts";
export { groupUri } from "./group-uri.ts";
export {
  type ClusterId,
  hexIdOf,
  isHexId,
  LOG_ID_RANDOM_SIZE,
  type LogId,
  logIdIndex,
  logIdOf,
  type NodeId,
} from "./ids.ts";
export { type Check, checksOf, INSTANCE_STATE_FIELDS, nodeIdentity } from "./instance-checks.ts";
export { instanceAddress, instanceIds, writtenAddress } from "./instance-id.ts";
export { LIMITS } from "./limits.ts";
export {
  ENTRY_KIND,
  type EntryKind,
  entryLogId,
  HARD_STATE_START,
  type HardState,
  LOG_START,
  type LogEntry,
  type LogPosition,
  readEntry,
} from "./log-entry.ts";
export { isLoopback } from "./loopback.ts";
export {
  decodeMembership,
  encodeMembership,
  type Member,
  type Membership,
  membershipOf,
  NO_MEMBERSHIP,
  type PeerAddress,
  parseMembership,
  stateVersionOf,
  voterIds,
  withMembers,
} from "./membership.ts";
export { MSG_HEAD, type Msg } from "./msg.ts";
export { leaseNeeds, registrationNeeds } from "./needs.ts";
export {
  DEFAULT_PORTS,
  type NodeInfo,
  type ObservedAddress,
  type Ports,
  RAFT_ROLE,
  type RaftRole,
  ROLE,
  type Role,
  raftRoleName,
  roleName,
  STATUS,
  type Status,
} from "./node-info.ts";
export type {
  AppendReply,
  AppendRequest,
  CampaignRequest,
  CompareReply,
  CompareRequest,
  DamagedReply,
  Envelope,
  Heartbeat,
  HeartbeatReply,
  RaftMessage,
  RaftMessageType,
  ReadIndexReply,
  ReadIndexRequest,
  SnapshotHeader,
  SnapshotOffer,
  SnapshotReply,
  TimeoutNow,
  VoteReply,
  VoteRequest,
} from "./raft-message.ts";
export { REDACTED } from "./redacted.ts";
export type { Propagation, ReplyMetadata } from "./reply.ts";
export { type OpenRequest, parseRequestId, type RequestIdParts, RequestNumbers } from "./request-id.ts";
export {
  forgets,
  INSTANCE_MODES,
  type InstanceConfig,
  type InstanceMode,
  type InstanceState,
  type InstanceView,
  instancesNotIn,
  isAvailable,
  isForgotten,
  isProtectionOver,
  PROTECTED_INSTANCES_MIN,
  type Protection,
  protectionOf,
  redactNode,
  SECRET_NODE_FIELDS,
  type Service,
  type ServiceConfig,
  type ServiceInstance,
  type ServiceNode,
  type ServiceType,
  type ServiceView,
  secretAudience,
  stateOf,
  viewInstance,
  viewService,
} from "./service.ts";
export { ServiceIndex } from "./service-index.ts";
export { hasSettings } from "./service-settings.ts";
export { sleep } from "./sleep.ts";
export { joinTags, splitTags } from "./tags.ts";
export { untilTick } from "./until-tick.ts";
export { WaitingWatches, type WaitTarget } from "./waiting-watches.ts";
export { type LockView, type WatchEvent, type WatchQuery, type WatchTarget, watchParameters } from "./watch.ts";
export {
  follow,
  type WatchBatch,
  type WatchChanges,
  type Watches,
  type WatchState,
} from "./watches.ts";
export { CHECK_HEADERS_MAX, parseCheckHeaders, parseExpectedStatus } from "./web-check.ts";
