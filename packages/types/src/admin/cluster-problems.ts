/** The types of problems that concern a whole cluster: a second cluster of its group, and a state that has reached its limit. */
export const CLUSTER_PROBLEMS = Object.freeze(["otherCluster", "stateFull"] as const);
