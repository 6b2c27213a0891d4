/**
 * The library for applications, in Node.js and browsers. {@link connect} takes {@link ClientOptions}, and returns a {@link Client}.
 * Most methods take an object of options as their last argument, with `signal` and `timeoutMs` among them.
 *
 * docs/guides/applications.md introduces the library, and packages/client/README.md states its guarantees. The codes of errors are in
 * docs/reference/errors.md, and the names that start with `LIMITS` in docs/reference/limits.md.
 * @module
 */

export type { ErrorCode, ErrorDetails, ErrorEffect, LeaseId, LogId } from "@dister/types";
export { DisterError, ERRORS, isDisterError } from "@dister/types";
export type {
  AccessRole,
  Amounts,
  AuditView,
  CheckStatus,
  Comparison,
  InstanceMode,
  InstanceState,
  LockView,
  NodeView,
  OwnerUsage,
  Propagation,
  ReplyMetadata,
  Right,
  Rule,
  SubscriberList,
  SubscriberView,
  TokenView,
} from "@dister/types/internal";
export type { NewToken, OwnerHoldings, OwnersClient, RolesClient, TokenRequest, TokensClient } from "./admin/access.ts";
export type {
  ClientNodePage,
  Invitation,
  InviteOptions,
  MachineFilter,
  MachinePage,
  MachineView,
  NodePageOptions,
  NodesClient,
  ZoneView,
} from "./admin/nodes.ts";
export type { SnapshotDownload, SnapshotOptions } from "./admin/snapshot.ts";
export type { Followed } from "./admin/subscribers.ts";
export {
  type BalanceOptions,
  type Client,
  connect,
  type HealthReport,
  type NodeStatus,
} from "./client.ts";
export type { Config, ConfigOptions } from "./config/config.ts";
export type { StandardSchema } from "./config/config-schema.ts";
export type { CallOptions, ConnectionState, MetadataOptions, WriteOptions } from "./connection/caller.ts";
export type { Lease, LeaseOptions, LeaseView } from "./connection/lease.ts";
export type { Platform, Socket, SocketListener } from "./connection/platform.ts";
export type { ClientOptions } from "./connection/settings.ts";
export type { TokenSource } from "./connection/token-source.ts";
export { ReplyError } from "./connection/transport.ts";
export type { KvRecord, Value } from "./connection/values.ts";
export type { Campaign, CampaignOptions, LockedWork, OnceOptions, OnceResult } from "./coordination/coordination.ts";
export type { Lock, LockHolding, LockOptions, ReleaseLockOptions } from "./coordination/lock.ts";
export type {
  Conditions,
  KeyHistory,
  KvClient,
  Page,
  PageOptions,
  Pairs,
  ReadOptions,
  RevisionsOption,
  SetOptions,
  SetResult,
  WriteResult,
} from "./kv/kv.ts";
export type { Condition, Operation, Transaction, TransactionResult } from "./kv/txn.ts";
export type { Namespace } from "./namespace.ts";
export type { Balancer, BalancerOptions, ChoiceOptions, InstanceFilters } from "./services/balancer.ts";
export {
  BALANCE_POLICIES,
  type BalanceExplanation,
  type BalancePolicy,
  type CheckDefinition,
  type Instance,
  type InstanceChecks,
  type InstanceDefinition,
  type Service,
  type ServiceChecks,
  type ServiceDefinition,
} from "./services/instances.ts";
export type { BoundAddress, ListeningServer } from "./services/own-address.ts";
export type {
  DrainLimits,
  OwnInstance,
  RegisterOptions,
  Registration,
  RegistrationState,
} from "./services/registration.ts";
export type { FetchOptions } from "./services/service-fetch.ts";
export type { RequestOptions } from "./services/service-request.ts";
export type {
  InstanceModeChange,
  InstanceName,
  ModeOptions,
  ModeResult,
  ServiceReport,
  ServicesClient,
} from "./services/services.ts";
export type { WatchOptions } from "./watches/watch.ts";
export type { WatchChange, WatchEvent, Watched } from "./watches/watch-events.ts";
export type { WatchedState } from "./watches/watch-state.ts";
