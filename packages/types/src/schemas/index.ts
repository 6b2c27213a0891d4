/** Schemas for validation, types, and documentation. Loads zod; the main entry does not. */

export { NewTokenSchema, RoleNamesSchema, RoleSchema, TokenIdsSchema } from "../access/schemas.ts";
export { ForwardedRequestSchema, FoundingProposalSchema, NodeInfoSchema, NodeInfosSchema } from "../cluster/schemas.ts";
export {
  FlagsSchema,
  isBase64,
  type KvConditions,
  KvConditionsSchema,
  type KvWriteQuery,
  KvWriteQuerySchema,
  TxnSchema,
} from "../keys/txn-schema.ts";
export {
  LeaseIdsSchema,
  LeaseQuerySchema,
  LeaseSchema,
  LockQuerySchema,
  type LockRequest,
  LockSchema,
  LockWaitSchema,
  UnlockSchema,
} from "../leases/schemas.ts";
export { type JsonSchema, jsonSchemaOf } from "../schema/json-schema.ts";
export { firstProblem, parseOrThrow, parseServices } from "../schema/problem.ts";
export { ServiceNodeSchema } from "../services/instance-schema.ts";
export { ServiceConfigSchema } from "../services/service-schema.ts";
export { WatchQuerySchema } from "../watches/schemas.ts";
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
export { ErrorReplySchema, REPLIES } from "./replies.ts";
export { type SocketCall, SocketCallSchema } from "./socket.ts";
