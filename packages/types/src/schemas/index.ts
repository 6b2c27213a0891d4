/** Schemas for validation, types, and documentation. Loads zod; the main entry does not. */
export { NewTokenSchema, RoleNamesSchema, RoleSchema, TokenIdsSchema } from "./access.ts";
export {
  AnyQuerySchema,
  type ApiReply,
  type BalancePolicy,
  BalanceQuerySchema,
  ChecksQuerySchema,
  InstanceNamesSchema,
  InstancesSchema,
  isKey,
  isValue,
  KeyQuerySchema,
  KeySchema,
  KvDeleteSchema,
  KvPairsSchema,
  KvQuerySchema,
  ModeChangesSchema,
  NamesSchema,
  NodeQuerySchema,
  NoQuerySchema,
  RequestIdSchema,
  ServiceListSchema,
  ServiceNamesSchema,
  ServiceQuerySchema,
  type ServiceReport,
  ServiceReportsSchema,
  ServicesSchema,
  TransferSchema,
  ValueSchema,
  WaitQuerySchema,
} from "./api.ts";
export { type BackupHead, BackupHeadSchema, SnapshotQuerySchema } from "./backup.ts";
export { CONFIG_DEFAULTS, type Config, ConfigSchema } from "./config.ts";
export { type JsonSchema, jsonSchemaOf } from "./json-schema.ts";
export {
  LeaseIdsSchema,
  LeaseQuerySchema,
  LeaseSchema,
  LockQuerySchema,
  type LockRequest,
  LockSchema,
  LockWaitSchema,
  UnlockSchema,
} from "./lease.ts";
export { ForwardedRequestSchema, FoundingProposalSchema, NodeInfoSchema, NodeInfosSchema } from "./peer.ts";
export { firstProblem, parseOrThrow, parseServices } from "./problem.ts";
export { ErrorReplySchema, REPLIES } from "./replies.ts";
export { ServiceConfigSchema } from "./service.ts";
export { type SocketCall, SocketCallSchema } from "./socket.ts";
export {
  FlagsSchema,
  isBase64,
  type KvConditions,
  KvConditionsSchema,
  type KvWriteQuery,
  KvWriteQuerySchema,
  TxnSchema,
} from "./txn.ts";
export { WatchQuerySchema } from "./watch.ts";
