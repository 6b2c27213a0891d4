/** Health checks of services, usable without a cluster. */

export { DisterError, isDisterError } from "@dister/types";
export { type AllowAddress, allowAddress, allowTargets, type NameLookup } from "./probes/address-guard.ts";
export { type CustomChecks, type CustomProbeOptions, customProbe } from "./probes/custom-probe.ts";
export type { DatabaseProbeOptions } from "./probes/database-probe.ts";
export type { HostOptions } from "./probes/driver-socket.ts";
export { type GrpcProbeOptions, grpcProbe } from "./probes/grpc-probe.ts";
export { type HttpProbeOptions, httpProbe } from "./probes/http-probe.ts";
export { mysqlProbe } from "./probes/mysql-probe.ts";
export { pgsqlProbe } from "./probes/pgsql-probe.ts";
export type { ProbeFailure, ProbeOptions, ProbeResult } from "./probes/probe.ts";
export { type RedisProbeOptions, redisProbe } from "./probes/redis-probe.ts";
export { type SharedLookupOptions, sharedLookup } from "./probes/shared-lookup.ts";
export { type TcpProbeOptions, tcpProbe } from "./probes/tcp-probe.ts";
export {
  CheckScheduler,
  type CheckSchedulerOptions,
  type Prober,
} from "./scheduler/check-scheduler.ts";
export type { CheckReport, CheckTarget, LateCheck, StatusDecision } from "./scheduler/check-target.ts";
export { RiseFall, type RiseFallOptions } from "./scheduler/rise-fall.ts";
export type { CheckSchedule } from "./scheduler/scheduler-options.ts";
