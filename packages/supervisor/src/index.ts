/** Keeps the processes of a program alive behind one port. `dister run` is built on it. */
export type { CheckResult, FetchFailure, Launch, Launcher, RunningProcess } from "./core/launcher.ts";
export {
  Supervisor,
  type SupervisorComponents,
  type SupervisorOptions,
  type SupervisorStatus,
  type TrialStatus,
} from "./core/supervisor.ts";
export type { Route, Traffic, TrialRoute } from "./core/traffic.ts";
export type { Proposal, SavedVersion, Wanted } from "./core/versions.ts";
export {
  type InstanceAddress,
  type InstanceComponents,
  type InstanceOptions,
  type OwnMachine,
  SupervisedInstance,
} from "./instance/supervised-instance.ts";
export { CapturedOutput, type LineSink, lossySink } from "./processes/output.ts";
export { claimPort, PROXY_PORTS } from "./processes/ports.ts";
export type { ReleaseOptions } from "./processes/releases.ts";
export { type ProcessCheck, type Program, SystemLauncher } from "./processes/system-launcher.ts";
export { HEALTH_PATH, type LocalProxy, type ProxyOptions, startProxy } from "./proxy/proxy.ts";
export { type RoutedRequest, Router, type RouterOptions } from "./proxy/router.ts";
