/** All that dister's own packages share. Only the part that `index.ts` exports again is promised to users. */
export type { AccessCommand, OwnerRemoveCommand } from "./access/commands.ts";
export {
  type Amounts,
  byResource,
  fullness,
  type OwnerUsage,
  RESOURCE_NAMES,
  RESOURCES,
  type Resource,
} from "./access/quotas.ts";
export {
  type Access,
  type AccessRole,
  ANONYMOUS,
  type AuditView,
  type Authority,
  type Authorization,
  FIRST_TOKEN_FILE,
  type Grants,
  NO_ACCESS_CONTROL,
  NODE_NAME,
  NODE_ROLE,
  nodeTokenName,
  type Rule,
  type Token,
  type Tokens,
  type TokenView,
} from "./access/records.ts";
export { newTokenSecret, tokenIdOf } from "./access/token-secret.ts";
export type { Finding, ProblemType } from "./admin/node-problems.ts";
export { NODE_PROBLEMS, QUOTA_WARNING_PART, SEVERITIES } from "./admin/node-problems.ts";
export type {
  AccountUse,
  ClientStatus,
  MemberEvent,
  MemberStatus,
  NodeProblem,
  NodeResource,
  NodeSummary,
  NodeView,
  VoterCounts,
} from "./admin/status.ts";
export type { OperationBody, OperationInput, OperationQuery, OperationReply } from "./api/operations.ts";
export {
  checkArray,
  checkBoolean,
  checkBytes,
  checkFields,
  checkFunction,
  checkInteger,
  checkMethods,
  checkNumber,
  checkObject,
  checkOneOf,
  checkString,
  describeValue,
  invalidArgument,
} from "./base/arguments.ts";
export { diskError } from "./base/disk-error.ts";
export {
  assertFormat,
  assertNotNewer,
  CONFLICT_CONDITIONS,
  type ConflictCondition,
  conflict,
  DisterError,
  ERRORS,
  type ErrorCode,
  type ErrorDetails,
  type ErrorEffect,
  type ErrorKind,
  invariant,
  isDisterError,
} from "./base/errors.ts";
export {
  type ClusterId,
  drawHexId,
  hexIdOf,
  isHexId,
  type LeaseId,
  LOG_ID_RANDOM_SIZE,
  type LogId,
  logIdIndex,
  logIdOf,
  NEW_LEASE,
  type NodeId,
} from "./base/ids.ts";
export { LIMITS } from "./base/limits.ts";
export { nearest } from "./base/nearest.ts";
export {
  APPLICATION_RIGHTS,
  type ApplicationRight,
  leaseNeeds,
  machineNeeds,
  type Permission,
  PREFIX_RIGHTS,
  RIGHTS,
  type Right,
} from "./base/permission.ts";
export { REDACTED } from "./base/redacted.ts";
export type { ApiError, ApiReply, ApiSuccess, Propagation, ReplyMetadata } from "./base/reply.ts";
export {
  type CallParameters,
  type Effect,
  isOperationName,
  NAME_IN_QUERY,
  NUMBERED_ID_HEADER,
  type OperationName,
  ROUTES,
  type Route,
  requestTarget,
  SOCKET_PATH,
  SOCKET_PROTOCOL,
} from "./base/routes.ts";
export { type ArgumentCheck, accepts, type Optional, TIMER_MS_MAX, withDefaults } from "./base/shapes.ts";
export {
  CONTRACT_CHECKS,
  checkHexId,
  checkMembership,
  checkNodeInfo,
  checkPort,
  checkPorts,
} from "./cluster/argument-checks.ts";
export { BACKUP } from "./cluster/backup.ts";
export type { BackupHead } from "./cluster/backup-schema.ts";
export type { Freshness } from "./cluster/freshness.ts";
export { completeEntries, type GivenEntry } from "./cluster/given-entries.ts";
export { groupUri, memberProblem } from "./cluster/group-uri.ts";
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
} from "./cluster/log-entry.ts";
export { isLoopback } from "./cluster/loopback.ts";
export {
  decodeMembership,
  encodeMembership,
  type Member,
  type Membership,
  membershipOf,
  NO_MEMBERSHIP,
  type PeerAddress,
  parseMembership,
  REMOVED_REASON,
  stateVersionOf,
  voterIds,
  withMembers,
} from "./cluster/membership.ts";
export { MSG_HEAD, type Msg } from "./cluster/msg.ts";
export {
  DEFAULT_PORTS,
  type NodeInfo,
  type ObservedAddress,
  type Ports,
  RAFT_ROLE,
  type RaftRole,
  ROLE,
  type Role,
  type RoleName,
  raftRoleName,
  roleName,
  STATUS,
  type Status,
} from "./cluster/node-info.ts";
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
  SnapshotContent,
  SnapshotHeader,
  SnapshotOffer,
  SnapshotReply,
  TimeoutNow,
  VoteReply,
  VoteRequest,
} from "./cluster/raft-message.ts";
export { messagePort } from "./cluster/raft-message.ts";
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
export type {
  Comparison,
  KeyCommand,
  KvAddCommand,
  KvDeleteCommand,
  KvPurgeCommand,
  KvSetCommand,
  LockOperation,
  PutOperation,
  TxnCommand,
  TxnOperation,
} from "./keys/commands.ts";
export { onlyReads } from "./keys/commands.ts";
export { operationName } from "./keys/needs.ts";
export type { KeyVersion, KvRecord } from "./keys/records.ts";
export type {
  LeaseAddCommand,
  LeaseCommand,
  LeaseEndCommand,
  LeaseRenewCommand,
  TimersStartCommand,
} from "./leases/commands.ts";
export type { Lease, LeaseDependency, LeaseOptions, Lock, LockClaim, LockView } from "./leases/records.ts";
export type {
  AgentClaim,
  MachineCommand,
  MachineDeleteCommand,
  MachineJoinCommand,
  MachineModeCommand,
  MachineRenameCommand,
  MachineSetCommand,
  MachineStopCommand,
} from "./machines/commands.ts";
export type { AgentPlace, Machine, MachineMode, PublicMachine } from "./machines/records.ts";
export { MACHINE_MODES } from "./machines/records.ts";
export type { Consistency, PageQuery } from "./schema/query.ts";
export {
  BALANCE_POLICIES,
  type BalanceCandidate,
  type BalanceExplanation,
  type BalancePolicy,
} from "./services/balance.ts";
export type { CheckConfig } from "./services/check-schema.ts";
export { CHECK_TYPE_NAMES, CHECK_TYPES, type CheckType } from "./services/check-types.ts";
export type { CheckResults, InstanceChecks, ObserverChecks, ServiceChecks } from "./services/checks.ts";
export type {
  InstanceDeleteCommand,
  InstanceModeCommand,
  InstanceName,
  InstanceSetCommand,
  ModeChange,
  PortChange,
  PortStatusCommand,
  ServiceCommand,
  ServiceDeleteCommand,
  ServiceSetCommand,
  ServiceStatusCommand,
  StatusChange,
} from "./services/commands.ts";
export type { ConsulFields, FixedCheck } from "./services/consul-schema.ts";
export { CHECK_HEADERS_MAX, isSafeMethod, parseCheckHeaders, parseExpectedStatus } from "./services/http-check.ts";
export { CHECK_TIMING, type Check, checksOf, INSTANCE_STATE_FIELDS } from "./services/instance-checks.ts";
export { HOST_NAME, instanceIds, SERVICE_NAME, urlAddress, writtenAddress } from "./services/instance-id.ts";
export type { FileSource, InstanceSpec } from "./services/instance-schema.ts";
export type { ServiceConfig } from "./services/original.ts";
export { isOwnMachine } from "./services/own-machine.ts";
export {
  type BalancingState,
  CHECK_STATUSES,
  type CheckState,
  type CheckStatus,
  HEALTH_STATES,
  type Health,
  INSTANCE_MODES,
  type InstanceChange,
  type InstanceMode,
  type InstanceState,
  type InstanceView,
  MACHINE_CHECK_RESULTS,
  PORT_FAILURES,
  type PortFailure,
  type Service,
  type ServiceInstance,
  type ServiceRecord,
  type ServiceSettings,
  type ServiceView,
  type Writers,
} from "./services/records.ts";
export { registrationNeeds, withoutLoopback } from "./services/registration-needs.ts";
export type { ServiceReport } from "./services/schemas.ts";
export type { DirectoryContent, FileInstance } from "./services/service-directory.ts";
export type { InstanceConfig, ServiceSpec } from "./services/service-schema.ts";
export { hasSettings } from "./services/service-settings.ts";
export { joinMeta, joinTags, splitMeta, splitTags } from "./services/tags.ts";
export type { AccountName, Backend, BackendCall, BackendState, Caller } from "./state/backend.ts";
export type { Command, CommandOutcome, StampedCommand } from "./state/command.ts";
export type {
  AdapterRelay,
  AdapterReply,
  AdapterRequest,
  AgentNode,
  BodyKey,
  HttpAdapter,
  RelayedRequest,
} from "./state/http-adapter.ts";
export type {
  ChangeEvent,
  ChangeGap,
  Changes,
  MachineChange,
  ServiceChange,
  StateDigest,
  StateReader,
} from "./state/state-reader.ts";
export { sleep } from "./system/sleep.ts";
export { untilTick } from "./system/until-tick.ts";
export {
  type MemberView,
  type RecordEvent,
  SUBSCRIBER_NAME,
  type SubscriberList,
  type SubscriberView,
  serviceTarget,
  type WatchBatch,
  type WatchChanges,
  type WatchEvent,
  type WatchQuery,
  type WatchState,
  type WatchTarget,
  watchParameters,
} from "./watches/events.ts";
