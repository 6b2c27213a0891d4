/**
 * The rules for the instances of a dister service, which nodes and `@dister/client` share. Both pass only validated records, so
 * these classes trust their arguments. They may change in any release.
 */

export { BOUND_FACTOR } from "./policies/bounded-hash.ts";
export { followsZones } from "./policies/own-zone-first.ts";
export type { BalancedInstance } from "./services/balanced-instance.ts";
export { RecoveryTimes } from "./services/recovery-times.ts";
export {
  type Choice,
  type Measures,
  type Selection,
  ServiceBalancer,
  selectionKey,
} from "./services/service-balancer.ts";
export { SLOW_START_FLOOR } from "./slow-start.ts";
