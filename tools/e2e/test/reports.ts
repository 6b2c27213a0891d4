import type { InstanceReport } from "@dister/deploy/internal/browser";

/** A valid report of an instance without processes, for tests that write reports in place of `dister run`. */
export const IDLE_REPORT: InstanceReport = {
  startId: "start",
  type: "web",
  count: 0,
  readyCount: 0,
  processes: [],
  isHealthy: true,
  isChanging: false,
  isFetching: false,
  canCompare: true,
  strategy: "canary",
  detectionMs: 1,
  overrides: [],
  problems: [],
};
