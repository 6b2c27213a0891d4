/** Keeps the processes of a program alive behind one port. `dister run` is built on it. */

export type {
  CheckResult,
  Exit,
  FetchFailure,
  Launch,
  Launcher,
  RunningProcess,
  RunningTask,
  Task,
} from "./core/launcher.ts";
export type { ProcessCheck, ProcessSpec, Program, ReleaseRules, Timing } from "./core/program.ts";
export type { SupervisorStatus } from "./core/status.ts";
export { Supervisor, type SupervisorComponents } from "./core/supervisor.ts";
export type { Counting, Judging, Pair, Routing, Traffic } from "./core/traffic.ts";
export type { DesiredState } from "./core/versions.ts";
export { type LineSink, lossySink } from "./processes/output.ts";
export { claimPort } from "./processes/ports.ts";
export { type LauncherOptions, SystemLauncher } from "./processes/system-launcher.ts";
export { HEALTH_PATH, type LocalProxy, type ProxyOptions, startProxy } from "./proxy/proxy.ts";
export type { SavedTable } from "./routes/route-table.ts";
