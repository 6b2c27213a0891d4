/** Schemas for validation and documentation. Loads zod. */

export { BackupHeadSchema } from "../cluster/backup-schema.ts";
export { NamesSchema, NodeInfoSchema } from "../cluster/schemas.ts";
export { CONFIG_DEFAULTS, ConfigSchema } from "../config/config.ts";
export { Base64ValueSchema, isBase64Value, KeySchema, ValueSchema } from "../keys/schemas.ts";
export { FlagsSchema, type KvConditions, type KvWriteQuery, TxnSchema } from "../keys/txn-schema.ts";
export type { LockRequest } from "../leases/schemas.ts";
export { MachineMetaSchema } from "../machines/meta-schema.ts";
export { assertJsonShape, jsonShapeOf } from "../schema/json-shape.ts";
export { firstProblem, parseOrThrow } from "../schema/problem.ts";
export { CHECK_FIELDS } from "../services/check-schema.ts";
export { ConsulNodeSchema } from "../services/consul-schema.ts";
export { InstanceSpecSchema } from "../services/instance-schema.ts";
export { BalanceQuerySchema, InstancesSchema, ServiceReportsSchema, ServicesSchema } from "../services/schemas.ts";
export { parseServices } from "../services/service-problem.ts";
export { ServiceSpecSchema } from "../services/service-schema.ts";
