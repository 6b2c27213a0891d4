/** Checks of what a user passes to a public function. */

export {
  checkArray,
  checkBoolean,
  checkBytes,
  checkFields,
  checkFunction,
  checkInteger,
  checkMethods,
  checkNoSurplus,
  checkNumber,
  checkObject,
  checkOneOf,
  checkString,
  describeValue,
  invalidArgument,
} from "../base/arguments.ts";
export { nearest } from "../base/nearest.ts";
export { CONTRACT_CHECKS, checkHexId, checkNodeInfo, checkPort, checkPorts } from "./cluster-checks.ts";
export { completeEntries } from "./given-entries.ts";
export { guardedLogger } from "./given-logger.ts";
export { type ArgumentCheck, accepts, TIMER_MS_MAX, withDefaults } from "./shapes.ts";
