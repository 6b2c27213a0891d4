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
} from "@dister/types";
import type { HostNetwork } from "../cluster/discovery/host-network.ts";
import type { Self } from "../cluster/identity/self.ts";
import type { ApplicationRules } from "../dispatch/application-rules.ts";
import type { HostStats } from "../metrics/host-stats.ts";
import type { ServiceMetric } from "../metrics/service-gauges.ts";
import type { HttpApi, HttpApiParts } from "../transport/http-api.ts";

/** The parts of a node. The code that creates the node also creates and closes them. */
export interface NodeComponents {
  /** The result of `IdentityFile.open`. The node stores its cluster there. */
  readonly identity: IdentityFile;
  /** Built from the same `identity`, with the ports on which `transport` listens. */
  readonly self: Self;
  /** Open it with `identity.openLog`, which refuses a log that is lost or belongs to another node. */
  readonly log: LogStore;
  /** The result of `openStore` of `@dister/store`. */
  readonly state: StateMachine<CommandOutcome> & StateReader;
  /** For example `TcpPeers` of `@dister/wire`. Pass each of its handshakes to `observe` of the node. */
  readonly transport: Transport;
  /** It must reach the peers that are set on `transport`, so it is usually the same object. */
  readonly rpc: PeerRpc;
  /** Resolves the names of peers, and lists the local addresses. Default: the network of this machine. */
  readonly network: HostNetwork;
  /** Default: the clock of the system. */
  readonly clock: Clock;
  /** Divides long work into turns of the event loop. Default: one for this node alone. */
  readonly scheduler: Scheduler;
  /** Its `bytes` must be unpredictable in production. Default: the random numbers of the system. */
  readonly rng: Rng;
  /** For example `console` or `pino()`. Default: no log. */
  readonly logger: Logger;
  /**
   * Disk and connection statistics. Without them, the status and the metrics omit those figures.
   * @internal
   */
  readonly host?: HostStats | undefined;
  /**
   * Defines the rules that name an application. Without it, they allow nothing.
   * @internal
   */
  readonly applicationRules?: ApplicationRules | undefined;
  /**
   * Further metrics of services.
   * @internal
   */
  readonly serviceMetrics?: readonly ServiceMetric[] | undefined;
  /**
   * For simulations: replaces `setImmediate`.
   * @internal
   */
  readonly defer?: (run: () => void) => void;
  /**
   * For simulations: replaces the port of the API.
   * @internal
   */
  readonly createApi?: (parts: HttpApiParts) => Pick<HttpApi, "listen" | "close">;
}

/** The components of a client node. The caller closes them after the node has stopped. */
export type ClientComponents = Omit<NodeComponents, "log" | "state" | "applicationRules" | "serviceMetrics">;
