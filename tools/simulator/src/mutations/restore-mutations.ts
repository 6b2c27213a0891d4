import type { Mutation } from "./mutation.ts";

const RENUMBER = "packages/store/src/backup/renumber.ts";
const OF_NUMBERS = { file: RENUMBER, seedsMax: 20, detectedBy: ["numbers-never-go-back"], hasRestores: true };

export const RESTORE_MUTATIONS: readonly Mutation[] = [
  {
    ...OF_NUMBERS,
    name: "start-follows-the-backup",
    bug: "a new cluster starts a fixed distance above its data, whatever other restores have given",
    find: "Math.max(known, byClock)",
    replace: "known + MARGIN",
  },
  {
    ...OF_NUMBERS,
    name: "old-modify-index",
    bug: "restored keys keep the modify index of the backup",
    find: "...keys.get(key)!, modifyIndex: index",
    replace: "...keys.get(key)!",
  },
  {
    ...OF_NUMBERS,
    name: "old-fencing-token",
    bug: "a restored lock keeps the token of the backup",
    find: "locks.replaceTokens(logId);",
    replace: "",
  },
  {
    ...OF_NUMBERS,
    name: "history-of-the-old-cluster",
    bug: "a watch of the old cluster continues without `compacted`",
    find: "state.history.clear(logId);",
    replace: "",
    detectedBy: ["watchers-have-the-state"],
  },
  {
    ...OF_NUMBERS,
    name: "history-not-loaded",
    bug: "a restarted node has no changes from before its checkpoint",
    file: "packages/store/src/history/table.ts",
    find: "if (oldest === undefined) return;",
    replace: "return;",
    detectedBy: ["history-survives-restarts"],
  },
];
