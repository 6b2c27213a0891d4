export { isExpired, rulesOf, storedRequestId } from "./access.ts";
export {
  CATALOG_META,
  type CatalogNode,
  CatalogNodes,
  NODES_SERVICE,
  nodeNameOf,
  publicMeta,
  weightsOf,
} from "./catalog.ts";
export { compareText } from "./compare-text.ts";
export { afterFolder, folderOf, type KvPage, type KvPageQuery, readPage } from "./folder-page.ts";
export { isLoopback } from "./loopback.ts";
export { type OpenRequest, parseRequestId, type RequestIdParts, RequestNumbers } from "./request-id.ts";
export {
  forgets,
  isAvailable,
  isDependencyMet,
  isForgotten,
  isHealthy,
  isProtectionOver,
  nodeIdentity,
  PROTECTED_INSTANCES_MIN,
  type Protection,
  protectionOf,
  redactNode,
  SECRET_NODE_FIELDS,
  secretAudience,
  stateOf,
  viewInstance,
  viewService,
  worstStatus,
} from "./service.ts";
export { ServiceIndex } from "./service-index.ts";
export { sleep } from "./sleep.ts";
export { staleBackupText } from "./stale-backup.ts";
export { TurnScheduler } from "./turn-scheduler.ts";
export { WaitingWatches, type WaitTarget } from "./waiting-watches.ts";
export { follow, type Watches } from "./watches.ts";
