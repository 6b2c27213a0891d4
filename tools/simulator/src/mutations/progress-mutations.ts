import type { Mutation } from "./mutation.ts";

const RAFT = "packages/raft/src";

/** Bugs that show only while a node half works. */
export const PROGRESS_MUTATIONS: readonly Mutation[] = [
  {
    name: "stalled-leader-stays",
    bug: "a leader that gets replies to heartbeats, but none to entries, stays",
    file: `${RAFT}/core/leadership.ts`,
    find: "return moving.length < quorumSize(s.voters.length) ?",
    replace: "return moving.length < 0 ?",
    seedsMax: 200,
    detectedBy: ["22-ready-nodes-serve", "21-majority-commits"],
  },
  {
    name: "frozen-leader-stays",
    bug: "a leader with a frozen disk stays while the others reply",
    file: `${RAFT}/core/leadership.ts`,
    find: '  if (s.oldestWriteMs < sinceMs) return "local disk stalled";\n',
    replace: "",
    seedsMax: 200,
    detectedBy: ["21-majority-commits", "22-ready-nodes-serve"],
  },
  {
    name: "stalled-leader-returns",
    bug: "a leader that steps down because it cannot commit is elected again at once",
    file: `${RAFT}/core/leadership.ts`,
    find: "return stepDown(s, stall);",
    replace: "return becomeFollower(s, s.term, null, stall);",
    seedsMax: 300,
    detectedBy: ["21-majority-commits"],
  },
  {
    name: "age-from-reply",
    bug: "the age of the state runs from the end of a confirmation, not from its start",
    file: `${RAFT}/state-age.ts`,
    find: "this.#confirmed = start;",
    replace: "this.#confirmed = { nowMs: clock.nowMs(), wallMs: clock.wallMs() };",
    seedsMax: 50,
    detectedBy: ["20-age-of-answers"],
  },
  {
    name: "leader-means-current",
    bug: "a node with a leader does not mark its answers as stale",
    file: `${RAFT}/state-age.ts`,
    find: "isStale: isOld || leader === null",
    replace: "isStale: leader === null",
    seedsMax: 50,
    detectedBy: ["20-age-of-answers"],
  },
  {
    name: "ready-without-connection",
    bug: "a follower that cannot forward writes is ready",
    file: "packages/server/src/cluster/member-state.ts",
    find: "if (leader !== raft.id && !isUp(leader)) return",
    replace: "if (leader === undefined) return",
    seedsMax: 1_000,
    detectedBy: ["22-ready-nodes-serve"],
  },
];
