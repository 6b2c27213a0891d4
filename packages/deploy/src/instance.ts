/** The instance's side of a deploy: what `dister run` and `dister rollback --local` are made of. */
export { planLocalRollback, rollbackLocally } from "./instance/local-rollback.ts";
export type { LocalState, Order } from "./instance/local-state.ts";
export {
  DEFAULT_DRAIN_TIMEOUT_MS,
  likelyProtocol,
  type Protocol,
  protocolOf,
  specOf,
} from "./instance/process-spec.ts";
export type { InstanceAddress, OwnMachine } from "./instance/registrar.ts";
export { readSavedVersion, type SavedVersion } from "./instance/saved-version.ts";
export { openState, statePath } from "./instance/state-files.ts";
export { parseRunState, type RunState, type StateDisk, StateKeeper } from "./instance/state-keeper.ts";
export {
  type InstanceOptions,
  SupervisedInstance,
} from "./instance/supervised-instance.ts";
