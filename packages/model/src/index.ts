export { isExpired, rulesOf, storedRequestId } from "./access.ts";
export { fromBase64, toBase64 } from "./base64.ts";
export {
  CATALOG_META,
  type CatalogNode,
  CatalogNodes,
  escapedId,
  isCopy,
  NODES_SERVICE,
  nodeInstanceId,
  nodeNameOf,
  publicMeta,
  SERVERS_SERVICE,
  weightsOf,
} from "./catalog.ts";
export { changesAfter, contentChars, type QueueRoom, queueRoom, valueBytes } from "./change-queue.ts";
export {
  isRedacted,
  redactField,
  redactNode,
  SECRET_NODE_FIELDS,
  secretAudience,
  splitSecret,
} from "./check-secrets.ts";
export { compareText } from "./compare-text.ts";
export { parseDuration, UNITS_MS } from "./duration.ts";
export { afterFolder, folderOf, type KvPage, type KvPageQuery, readPage } from "./folder-page.ts";
export { exportLine, isExported } from "./key-export.ts";
export { isLoopback } from "./loopback.ts";
export { mapLazily } from "./map-lazily.ts";
export { type OpenRequest, parseRequestId, type RequestIdParts, RequestNumbers } from "./request-id.ts";
export {
  assertReportable,
  type ConfigReport,
  configReports,
  currentStage,
  isReportMeta,
  isRolloutKey,
  parseRollout,
  parseTrial,
  type Refusal,
  type Rollout,
  type RolloutFailure,
  type RolloutStage,
  type RolloutStatus,
  reportsMeta,
  restartKey,
  rolloutKey,
  type Trial,
  trialKey,
  trialStage,
} from "./rollout.ts";
export {
  definitionOf,
  forgets,
  instanceKey,
  isAgentDown,
  isAvailable,
  isDependencyMet,
  isForgotten,
  isHealthy,
  isProtectionOver,
  nodeIdentity,
  PROTECTED_INSTANCES_MIN,
  type Protection,
  protectionOf,
  stateOf,
  viewInstance,
  viewService,
  worstStatus,
} from "./service.ts";
export { ServiceCache } from "./service-cache.ts";
export { ServiceIndex } from "./service-index.ts";
export { ServiceState } from "./service-state.ts";
export { fullestOwners, sharesByOwner } from "./shares.ts";
export { sleep } from "./sleep.ts";
export { SortedList } from "./sorted-list.ts";
export { staleBackupText } from "./stale-backup.ts";
export { TurnScheduler } from "./turn-scheduler.ts";
export { WaitingWatches, type WaitTarget } from "./waiting-watches.ts";
export { follow, PROGRESS_MS, type Watches } from "./watches.ts";
