/** The errors of dister, the contracts that a user can implement, and the types that the other packages' public entries name. */
export type {
  Clock,
  FileSystem,
  Logger,
  LogStore,
  PeerRpc,
  ReplicaNetwork,
  ReplicaStorage,
  Rng,
  StateMachine,
  Transport,
} from "./internal.ts";
export { DisterError, ERRORS, isDisterError, LIMITS, NO_LOGGER } from "./internal.ts";
