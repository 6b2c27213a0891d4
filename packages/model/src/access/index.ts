/** What a token grants, and under which id its requests are stored. */

export {
  grantsRights,
  isExpired,
  nodeOfToken,
  plainRulesOf,
  policyRulesOf,
  rulesOf,
  storedRequestId,
} from "./access.ts";
export { heirOf } from "./heirs.ts";
export { localNodeKeyPath } from "./local-node-key.ts";
export {
  coversAll,
  describePolicyRule,
  findLimit,
  findPolicyWithoutSpelling,
  isReservedName,
  POLICIES_VERSION,
  policiesAllow,
  translatedRules,
} from "./policies.ts";
export {
  type OpenRequest,
  opaqueRequestId,
  parseRequestId,
  type RequestIdParts,
  RequestNumbers,
} from "./request-id.ts";
export { asPrefix, isExact, namesOf, prefixesOf, withoutStar } from "./rules.ts";
export { EXACT_NAMES_VERSION, isStoredExact, storedRule, writtenRules } from "./stored-rules.ts";
