/** The types of problems that a node reports although it may be ready. docs/reference/http-api.md explains them. */
export const NODE_PROBLEMS = Object.freeze([
  "otherCluster",
  "stateFull",
  "sameName",
  "alone",
  "role",
  "backup",
  "agent",
  "serviceFile",
] as const);
