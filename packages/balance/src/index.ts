/** Load balancing over any list. No I/O; the caller can replace the clock and the random source. */
export { BALANCE_POLICIES, type BalancePolicy, DisterError, isDisterError, type ZoneReport } from "@dister/types";
export {
  type Balancer,
  type BalancerOptions,
  createBalancer,
} from "./balancer.ts";
export { type Candidate, type CandidateId, WEIGHT_MAX } from "./candidate.ts";
export type { CandidateReport, Explanation } from "./explanation.ts";
export type { LoadBound } from "./policies/bounded-hash.ts";
export { rankByKey } from "./rendezvous.ts";
export type { SlowStart } from "./slow-start.ts";
