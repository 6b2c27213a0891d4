/** Client for the API of a cluster. Requires only fetch, not Node.js. */
export type { AuditView, LockView, NodeView, Propagation, ReplyMetadata } from "@dister/types";
export type { NewToken, OwnerHoldings, OwnersClient, RolesClient, TokenRequest, TokensClient } from "./access.ts";
export type { CallOptions, MetadataOptions, WriteOptions } from "./caller.ts";
export {
  type BalanceOptions,
  type Client,
  type ConnectedClient,
  connect,
  createClient,
  type HealthReport,
  type NodeStatus,
} from "./client.ts";
export type { Config, ConfigOptions, StandardSchema } from "./config.ts";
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
  type WatchEvent,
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
export type { Lease, LeaseOptions, LeaseView, Lock, LockOptions } from "./lease.ts";
export type { NodesClient } from "./nodes.ts";
export type { OwnService, Registration } from "./registration.ts";
export type {
  InstanceModeChange,
  InstanceName,
  ModeOptions,
  ModeResult,
  ServiceReport,
  ServicesClient,
} from "./services.ts";
export type { ClientComponents, ClientOptions } from "./settings.ts";
export type { SnapshotDownload, SnapshotOptions } from "./snapshot.ts";
export { type TokenSource, tokenFromEnvironment } from "./token-source.ts";
export { ReplyError } from "./transport.ts";
export type { Condition, Operation, Transaction, TransactionResult } from "./txn.ts";
export type { KvRecord, Value } from "./values.ts";
export type { Watched, WatchOptions } from "./watch.ts";
