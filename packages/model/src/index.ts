export { isLoopback } from "@dister/types/internal";
export { grantsRights, isExpired, nodeOfToken, rulesOf, storedRequestId, tokenOfNode } from "./access/access.ts";
export { localNodeKeyPath } from "./access/local-node-key.ts";
export { fullestOwners, quotaOf } from "./access/quotas.ts";
export {
  type OpenRequest,
  opaqueRequestId,
  parseRequestId,
  type RequestIdParts,
  RequestNumbers,
} from "./access/request-id.ts";
export { prefixesOf } from "./access/rules.ts";
export { compareText } from "./collections/compare-text.ts";
export { groupsOf } from "./collections/groups.ts";
export { mapLazily } from "./collections/map-lazily.ts";
export { SortedList } from "./collections/sorted-list.ts";
export { type RepeatedKey, repeatedKey, repeatedKeyText } from "./json/repeated-key.ts";
export {
  COMMIT_VARIABLE,
  CURRENT_LINK,
  disputedLines,
  type Environment,
  type EnvironmentChanges,
  environmentChanges,
  parseEnvironment,
  RELEASE_VARIABLE,
  releaseDirectoryName,
  releasePart,
  releaseProblem,
  SHARED_DIRECTORY,
  sortedVariables,
  type Variables,
  variableProblem,
} from "./keys/environment.ts";
export { afterFolder, folderOf, type KvPage, type KvPageQuery, readPage } from "./keys/folder-page.ts";
export { changedNameLines, hiddenLines, isEnvironment } from "./keys/hidden-values.ts";
export { exportLine, isExported } from "./keys/key-export.ts";
export { isReservedKey, prefixIncludes, RESERVED_PREFIX, skipsReservedKeys } from "./keys/reserved-prefix.ts";
export {
  isSealed,
  parseSealed,
  publicKeyKey,
  type SealedValue,
  sealedText,
  unsealedNames,
} from "./keys/sealed-value.ts";
export {
  fromOriginal,
  originalInstance,
  originalNode,
  originalService,
} from "./original-names.ts";
export { type Backoff, backoffMs, retry, withJitter } from "./scheduling/retry.ts";
export { TurnScheduler } from "./scheduling/turn-scheduler.ts";
export {
  type CatalogNode,
  CatalogNodes,
  escapedId,
  NODE_CHECKS_SERVICE,
  NODES_SCOPE,
  nodeInstanceId,
  nodeNameOf,
  SERVERS_SERVICE,
  unescapedId,
  weightsOf,
} from "./services/catalog.ts";
export {
  isRedacted,
  redactField,
  redactInstance,
  SECRET_CHECK_FIELDS,
  secretAudience,
  splitSecret,
} from "./services/check-secrets.ts";
export {
  isAway,
  isMachineForgotten,
  isOfAgent,
  joinConflict,
  machineChecksResult,
  machineKeyOf,
  machineKeys,
  memberMachine,
  previousAddress,
} from "./services/machine.ts";
export { lastInstancesWarning, machineServices } from "./services/machine-texts.ts";
export { isStartOutput, reportedNote, reportedOutput, START_NOTES } from "./services/reported-output.ts";
export {
  addressKey,
  checksIdentity,
  definitionOf,
  hasDeadline,
  instanceKey,
  isAbsent,
  isAdvertised,
  isDependencyMet,
  isExpiredForGood,
  isForgotten,
  isHealthy,
  isInDoubt,
  isLastResort,
  isLastResortOver,
  listed,
  MODE_KEPT_MS,
  operatorModeOf,
  ownStatus,
  passesOwnChecks,
  stateOf,
  usability,
  viewInstance,
  viewService,
  viewSettings,
  worstStatus,
} from "./services/service.ts";
export { ServiceCache } from "./services/service-cache.ts";
export { ServiceIndex } from "./services/service-index.ts";
export { hasFailed, instanceHealthOf, serviceProblems } from "./services/service-problems.ts";
export { ServiceState } from "./services/service-state.ts";
export { staleBackupText } from "./stale-backup.ts";
export { fromBase64, toBase64 } from "./text/base64.ts";
export { commandLine, shellQuoted } from "./text/command-line.ts";
export { formatDuration, parseDuration, UNITS_MS } from "./text/duration.ts";
export { MEMBER_EVENT_TEXTS, problemText, quorumText } from "./text/status-texts.ts";
export { bytesText, countText, durationText, numberText } from "./text/units.ts";
export { changesAfter, contentChars, type QueueRoom, queueRoom, valueBytes } from "./watches/change-queue.ts";
export { lowerNameOf, WaitingWatches, type WaitTarget } from "./watches/waiting-watches.ts";
export { follow, PROGRESS_MS, type Watches } from "./watches/watches.ts";
