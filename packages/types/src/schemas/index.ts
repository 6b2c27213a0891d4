/** Schemas for validation, types, and documentation. Loads zod; the main entry does not. */

export { NewTokenSchema, RoleNamesSchema, RoleSchema, TokenIdsSchema } from "../access/schemas.ts";
export type { ApiReply } from "../base/reply.ts";
export { type BackupHead, BackupHeadSchema, SnapshotQuerySchema } from "../cluster/backup-schema.ts";
export {
  FoundingProposalSchema,
  NamesSchema,
  NodeInfoSchema,
  NodeInfosSchema,
  TransferSchema,
} from "../cluster/schemas.ts";
export { CONFIG_DEFAULTS, type Config, type ConfigInput, ConfigSchema } from "../config/config.ts";
export {
  Base64ValueSchema,
  isBase64Value,
  isKey,
  isValue,
  KeyQuerySchema,
  KeySchema,
  KvDeleteSchema,
  KvPairsSchema,
  KvQuerySchema,
  ValueSchema,
} from "../keys/schemas.ts";
export {
  FlagsSchema,
  type KvConditions,
  KvConditionsSchema,
  type KvWriteQuery,
  KvWriteQuerySchema,
  TxnSchema,
} from "../keys/txn-schema.ts";
export {
  LeaseIdsSchema,
  LeaseSchema,
  LockQuerySchema,
  type LockRequest,
  LockSchema,
  LockWaitSchema,
  UnlockSchema,
} from "../leases/schemas.ts";
export { type JsonSchema, jsonSchemaOf } from "../schema/json-schema.ts";
export { firstProblem, parseOrThrow } from "../schema/problem.ts";
export { NoQuerySchema } from "../schema/query.ts";
export { ServiceNodeSchema } from "../services/instance-schema.ts";
export {
  type BalancePolicy,
  BalanceQuerySchema,
  ChecksQuerySchema,
  InstanceNamesSchema,
  InstancesSchema,
  ModeChangesSchema,
  ServiceListSchema,
  ServiceNamesSchema,
  ServiceQuerySchema,
  type ServiceReport,
  ServiceReportsSchema,
  ServicesSchema,
  WaitQuerySchema,
} from "../services/schemas.ts";
export { parseServices } from "../services/service-problem.ts";
export { ServiceConfigSchema } from "../services/service-schema.ts";
export { WatchQuerySchema } from "../watches/schemas.ts";
