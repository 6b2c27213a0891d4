import type { IdentityFile } from "@dister/raft/internal/identity";
import type {
  Clock,
  CommandOutcome,
  Logger,
  LogStore,
  PeerRpc,
  Rng,
  Scheduler,
  StateMachine,
  StateReader,
  Transport,
} from "@dister/types/internal";
import type { HostNetwork } from "../cluster/discovery/host-network.ts";
import type { Self } from "../cluster/identity/self.ts";
import type { HostStats } from "../metrics/host-stats.ts";
import type { HttpApi, HttpApiParts } from "../transport/http-api.ts";

/** The parts of a node. The code that creates the node also creates and closes them. */
export interface NodeComponents {
  readonly identity: IdentityFile;
  readonly self: Self;
  readonly log: LogStore;
  readonly state: StateMachine<CommandOutcome> & StateReader;
  readonly transport: Transport;
  readonly rpc: PeerRpc;
  readonly network: HostNetwork;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly logger: Logger;
  /** Disk and connection statistics. Without them, the status and the metrics omit those figures. */
  readonly host?: HostStats | undefined;
  /** For simulations: replaces `setImmediate`. */
  readonly defer?: (run: () => void) => void;
  /** For simulations: replaces the port of the API. */
  readonly createApi?: (parts: HttpApiParts) => Pick<HttpApi, "listen" | "close">;
}

/** The components of a client node. The caller closes them after the node has stopped. */
export type ClientComponents = Omit<NodeComponents, "log" | "state">;
