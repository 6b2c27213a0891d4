import type { Mutation } from "./mutation.ts";

const CORE = "packages/raft/src/core";

/** Bugs in the handling of damaged logs. */
export const DAMAGED_LOG_MUTATIONS: readonly Mutation[] = [
  {
    name: "damaged-log-campaigns",
    bug: "a node with a damaged log campaigns",
    file: `${CORE}/role.ts`,
    find: 'if (s.installing || s.repair !== null || s.role === "leader") return false;',
    replace: 'if (s.installing || s.role === "leader") return false;',
    seedsMax: 300,
    detectedBy: ["liveness", "04-leader-completeness"],
  },
  {
    name: "damaged-log-trusts-heartbeats",
    bug: "a node with a damaged log applies entries that may have been overwritten",
    file: `${CORE}/replication.ts`,
    find: "Math.min(heartbeat.commit, comparedIndex(s))",
    replace: "Math.min(heartbeat.commit, s.log.lastIndex)",
    seedsMax: 1000,
    detectedBy: ["13-change-streams", "05-state-machine-safety"],
  },
];
