/** The contracts that are not public: records, commands, messages, and routes, with the functions that build and read them. */

export type { AccessCommand, OwnerRemoveCommand } from "./access/commands.ts";
export {
  type Amounts,
  byResource,
  defaultQuota,
  fullness,
  OWNER_STATE_PART_MAX,
  type OwnerUsage,
  RESOURCE_NAMES,
  RESOURCES,
  type Resource,
  type StateSizes,
} from "./access/quotas.ts";
export {
  type Access,
  type AccessRole,
  ANONYMOUS,
  type AuditView,
  type Authority,
  type Authorization,
  type CertifiedNode,
  type ConsulPolicy,
  type ConsulToken,
  FIRST_TOKEN_FILE,
  NO_ACCESS_CONTROL,
  NODE_NAME,
  NODE_ROLE,
  nodeTokenName,
  type PolicyRule,
  type Rule,
  type StoredRole,
  type StoredRule,
  type Token,
  type Tokens,
  type TokenView,
} from "./access/records.ts";
export { newTokenSecret, tokenIdOf } from "./access/token-secret.ts";
export {
  type Finding,
  NODE_PROBLEMS,
  type ProblemType,
  QUOTA_WARNING_PART,
  SEVERITIES,
} from "./admin/node-problems.ts";
export type {
  AccountUse,
  ClientStatus,
  CorrectionsReport,
  MemberEvent,
  MemberStatus,
  NodeResource,
  NodeSummary,
  NodeView,
  VoterCounts,
} from "./admin/status.ts";
export type { OperationBody, OperationInput, OperationQuery, OperationReply } from "./api/operations.ts";
export {
  assertFormat,
  assertNotNewer,
  CONFLICT_CONDITIONS,
  type ConflictCondition,
  conflict,
  invariant,
} from "./base/errors.ts";
export { drawHexId, hexIdOf, isHexId, LOG_ID_RANDOM_SIZE, NEW_LEASE, NO_REVISION } from "./base/ids.ts";
export {
  APPLICATION_RIGHTS,
  type ApplicationRight,
  leaseNeeds,
  machineNeeds,
  type Permission,
  POLICY_RESOURCES,
  type PolicyNeed,
  type PolicyResource,
  PREFIX_RIGHTS,
  RIGHTS,
  type Right,
  type RulePermission,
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
export { BACKUP } from "./cluster/backup.ts";
export type { BackupHead } from "./cluster/backup-schema.ts";
export type { Freshness } from "./cluster/freshness.ts";
export { groupUri, memberProblem } from "./cluster/group-uri.ts";
export { HARD_STATE_START, LOG_START, readEntry } from "./cluster/log-entry.ts";
export {
  decodeMembership,
  encodeMembership,
  HOST_CHARS_MAX,
  membershipOf,
  NO_MEMBERSHIP,
  parseMembership,
  REMOVED_REASON,
  stateVersionOf,
  voterIds,
  withMembers,
} from "./cluster/membership.ts";
export { DEFAULT_PORTS, type RoleName } from "./cluster/node-info.ts";
export {
  type AppendReply,
  type AppendRequest,
  type CampaignRequest,
  type CompareReply,
  type CompareRequest,
  type DamagedReply,
  type Envelope,
  type Heartbeat,
  type HeartbeatReply,
  messagePort,
  type RaftMessageType,
  type ReadIndexReply,
  type ReadIndexRequest,
  type SnapshotHeader,
  type TimeoutNow,
  type VoteReply,
  type VoteRequest,
} from "./cluster/raft-message.ts";
export {
  type Comparison,
  type KeyCommand,
  type KvAddCommand,
  type KvDeleteCommand,
  type KvPurgeCommand,
  type KvSetCommand,
  type LockOperation,
  onlyReads,
  type PutOperation,
  type TxnCommand,
  type TxnOperation,
} from "./keys/commands.ts";
export { operationName } from "./keys/needs.ts";
export type {
  LeaseAddCommand,
  LeaseCommand,
  LeaseEndCommand,
  LeaseRenewCommand,
  TimersStartCommand,
} from "./leases/commands.ts";
export type { LeaseDependency, LeaseOptions, LockClaim, LockView } from "./leases/records.ts";
export type {
  AgentClaim,
  MachineCommand,
  MachineDeleteCommand,
  MachineJoinCommand,
  MachineMetaCommand,
  MachineModeCommand,
  MachineRenameCommand,
  MachineSetCommand,
  MachineStopCommand,
  ZoneModeCommand,
} from "./machines/commands.ts";
export type { ZoneDrain } from "./machines/records.ts";
export {
  type AgentPlace,
  MACHINE_MODES,
  type Machine,
  type MachineMode,
  type PublicMachine,
} from "./machines/records.ts";
export { isZoneName, ZONE_NAME_RULE } from "./machines/zone-name.ts";
export type { Consistency, PageQuery } from "./schema/query.ts";
export { ANY_ZONE, type BalanceCandidate, type BalanceExplanation } from "./services/balance.ts";
export type { CheckConfig } from "./services/check-schema.ts";
export { CHECK_TYPE_NAMES, CHECK_TYPES, type CheckType } from "./services/check-types.ts";
export type { CheckResults, InstanceChecks, ObserverChecks, ServiceChecks } from "./services/checks.ts";
export type {
  InstanceDeleteCommand,
  InstanceModeCommand,
  InstanceName,
  InstanceSetCommand,
  LastResortEnd,
  LastResortEndCommand,
  LastResortStart,
  LastResortStartCommand,
  ModeChange,
  PortChange,
  PortStatusCommand,
  ServiceCommand,
  ServiceDeleteCommand,
  ServiceSetCommand,
  ServiceStatusCommand,
  StatusChange,
} from "./services/commands.ts";
export type { ConsulFields, DefinedCheck, FixedCheck } from "./services/consul-schema.ts";
export {
  CHECK_HEADERS_MAX,
  CHECK_MARK_HEADER,
  isSafeMethod,
  parseCheckHeaders,
  parseExpectedStatus,
  withLoginAsHeader,
} from "./services/http-check.ts";
export { CHECK_TIMING, type Check, checksOf, INSTANCE_STATE_FIELDS } from "./services/instance-checks.ts";
export { instanceIds, SERVICE_NAME } from "./services/instance-id.ts";
export type { FileSource, InstanceSpec } from "./services/instance-schema.ts";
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
  type ServiceRecord,
  type ServiceSettings,
  type ServiceView,
  type Writers,
} from "./services/records.ts";
export { registrationNeeds, withoutLoopback } from "./services/registration-needs.ts";
export type { ServiceReport } from "./services/schemas.ts";
export type { DirectoryContent, DirectoryMeta, FileInstance } from "./services/service-directory.ts";
export type { InstanceConfig } from "./services/service-schema.ts";
export { hasSettings } from "./services/service-settings.ts";
export { joinMeta, joinTags, splitMeta, splitTags } from "./services/tags.ts";
export type {
  AccountName,
  Backend,
  BackendCall,
  BackendState,
  Caller,
  ConsulTokenSettings,
  RelayedAttempt,
} from "./state/backend.ts";
export type {
  AdapterRelay,
  AdapterReply,
  AdapterRequest,
  AgentNode,
  BodyKey,
  HttpAdapter,
  RelayedRequest,
} from "./state/http-adapter.ts";
export type { ChangeGap, MachineChange, ServiceChange, StateDigest } from "./state/state-reader.ts";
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
