/** Keeps the processes of a program alive behind one port. `dister run` is built on it. */

export type { Anomaly, Symptom, Totals, TrafficReport, Unit } from "./core/counts.ts";
export type { FetchOutput } from "./core/fetch-output.ts";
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
export type { ProcessReport, StartHint } from "./core/process-report.ts";
export type { ProcessCheck, ProcessSpec, Program, ReleaseRules, Strategy, Timing } from "./core/program.ts";
export type { SupervisorStatus } from "./core/status.ts";
export { Supervisor, type SupervisorComponents } from "./core/supervisor.ts";
export type { Counting, Judging, Pair, Routing, Traffic } from "./core/traffic.ts";
export type { DesiredState, TrialStep } from "./core/versions.ts";
export { type LineSink, lossySink } from "./processes/output.ts";
export { claimPort } from "./processes/ports.ts";
export { type LauncherOptions, SystemLauncher } from "./processes/system-launcher.ts";
export { HEALTH_PATH, type LocalProxy, type ProxyOptions, startProxy } from "./proxy/proxy.ts";
export type { SavedTable } from "./routes/route-table.ts";
