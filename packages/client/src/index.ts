/**
 * The library for applications, in Node.js and browsers. docs/guides/applications.md introduces it, and packages/client/README.md
 * has its guarantees. Names that start with `LIMITS` are in docs/reference/limits.md.
 *
 * | for | see |
 * | --- | --- |
 * | connecting | {@link connect}, {@link ClientOptions}, {@link Client} |
 * | configuration | {@link Namespace.config}, {@link Config} |
 * | being a service | {@link Client.register}, {@link RegisterOptions}, {@link Registration} |
 * | calling a service | {@link Client.createFetch}, {@link Client.balancer}, {@link Client.balance} |
 * | locks, elections, and jobs | {@link Namespace.withLock}, {@link Namespace.campaign}, {@link Namespace.once} |
 * | keys | {@link KvClient}, {@link Namespace.txn}, {@link Client.watch}, {@link Client.lease} |
 * | operating | {@link ServicesClient}, {@link RolloutsClient}, {@link NodesClient}, {@link TokensClient} |
 * | errors | {@link DisterError}, {@link isDisterError} |
 * @module
 */

export type { ConfigReport, Rollout, RolloutFailure, RolloutStage, RolloutStatus } from "@dister/model";
export type {
  AccessRole,
  Amounts,
  AuditView,
  CheckStatus,
  Comparison,
  ErrorCode,
  ErrorDetails,
  ErrorEffect,
  FollowerList,
  FollowerView,
  InstanceMode,
  InstanceState,
  LeaseId,
  LockView,
  LogId,
  NodeView,
  OwnerUsage,
  Propagation,
  ReplyMetadata,
  Right,
  Rule,
  TokenView,
} from "@dister/types";
export { DisterError, ERRORS, isDisterError } from "@dister/types";
export type { NewToken, OwnerHoldings, OwnersClient, RolesClient, TokenRequest, TokensClient } from "./access.ts";
export type { Balancer, BalancerOptions, ChoiceOptions, InstanceFilters } from "./balancer.ts";
export type { CallOptions, ConnectionState, MetadataOptions, WriteOptions } from "./caller.ts";
export {
  type BalanceOptions,
  type Client,
  connect,
  type HealthReport,
  type NodeStatus,
} from "./client.ts";
export type { Config, ConfigOptions } from "./config.ts";
export type { StandardSchema } from "./config-schema.ts";
export type { Campaign, CampaignOptions, LockedWork, OnceOptions, OnceResult } from "./coordination.ts";
export type { ChosenInstance } from "./followed-instance.ts";
export type { Followed } from "./followers.ts";
export {
  type BalanceExplanation,
  type BalancePolicy,
  type CheckDefinition,
  type Instance,
  type InstanceChecks,
  type InstanceDefinition,
  type Service,
  type ServiceChecks,
  type ServiceDefinition,
  toApi,
} from "./instances.ts";
export type {
  Conditions,
  KeyHistory,
  KvClient,
  Page,
  PageOptions,
  Pairs,
  ReadOptions,
  SetOptions,
  WriteResult,
} from "./kv.ts";
export type { Lease, LeaseOptions, LeaseView } from "./lease.ts";
export type { Lock, LockHolding, LockOptions, ReleaseLockOptions } from "./lock.ts";
export type { Namespace } from "./namespace.ts";
export type { Invitation, InviteOptions, NodesClient } from "./nodes.ts";
export type { BoundAddress, ListeningServer } from "./own-address.ts";
export type { Platform, Socket, SocketListener } from "./platform.ts";
export type { DrainLimits, OwnInstance, RegisterOptions, Registration } from "./registration.ts";
export type { RolloutOptions, RolloutProgress, VerifiedStage } from "./rollout-run.ts";
export type { RolloutInstance, RolloutPlan } from "./rollout-stages.ts";
export type { RolloutChange, RolloutsClient } from "./rollouts.ts";
export type { FetchOptions } from "./service-fetch.ts";
export type {
  InstanceModeChange,
  InstanceName,
  ModeOptions,
  ModeResult,
  ServiceReport,
  ServicesClient,
} from "./services.ts";
export type { ClientOptions } from "./settings.ts";
export type { SnapshotDownload, SnapshotOptions } from "./snapshot.ts";
export type { TokenSource } from "./token-source.ts";
export { ReplyError } from "./transport.ts";
export type { Condition, Operation, Transaction, TransactionResult } from "./txn.ts";
export type { KvRecord, Value } from "./values.ts";
export type { WatchOptions } from "./watch.ts";
export type { WatchEvent, Watched } from "./watch-events.ts";
