/** The rules of services, instances, and machines, and the structures that keep copies of them. */

export { redactField, redactInstance, SECRET_CHECK_FIELDS, splitSecret } from "./check-secrets.ts";
export {
  aliasKey,
  hasOwnDrain,
  isAway,
  isMachineForgotten,
  isOfAgent,
  joinConflict,
  machineChecksResult,
  machineDeadlineOf,
  machineKeyOf,
  machineKeys,
  memberMachine,
  previousAddress,
} from "./machine.ts";
export { lastInstancesWarning, machineServices } from "./machine-texts.ts";
export { isStartOutput, reportedNote, reportedOutput, START_NOTES } from "./reported-output.ts";
export {
  addressKey,
  checkKey,
  deadlineOf,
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
  isListed,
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
} from "./service.ts";
export { ServiceCache } from "./service-cache.ts";
export { ServiceIndex } from "./service-index.ts";
export { hasFailed, type InstanceHealth, serviceProblems } from "./service-problems.ts";
export { ServiceState } from "./service-state.ts";
export { hasConsulWeight, inConsulUnit, type Weighted, weightOf, weightText } from "./weights.ts";
export { countByZone, hasZones, NO_ZONE, zoneCountsOf } from "./zone-counts.ts";
export { staysInZone, type ZoneShare, ZoneWeights } from "./zone-weights.ts";
export { ownZoneOf, zoneOf, zoneOfMachine } from "./zones.ts";
