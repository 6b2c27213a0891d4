import type { RaftOptions } from "@dister/raft/internal";
import type { IdentityFile } from "@dister/raft/internal/identity";
import type {
  Clock,
  CommandOutcome,
  Logger,
  LogStore,
  Optional,
  PeerRpc,
  Rng,
  Scheduler,
  StateMachine,
  StateReader,
  Transport,
} from "@dister/types";
import type { HostNetwork } from "../cluster/discovery/host-network.ts";
import type { HelloAddress } from "../cluster/discovery/peer-address.ts";
import type { Self } from "../cluster/identity/self.ts";
import type { CleanupPolicy } from "../cluster/membership/membership-update.ts";
import type { ApplicationRules } from "../dispatch/application-rules.ts";
import type { AgentOptions } from "../features/agents/agent.ts";
import type { OutageStore } from "../features/corrections/outage-store.ts";
import type { CheckerOptions } from "../features/health/checker.ts";
import type { HealthOptions } from "../features/health/health-monitor.ts";
import type { GroupSecrets } from "../features/tokens/node-handlers.ts";
import type { GatewayOptions } from "../gateway/gateway.ts";
import type { HostStats } from "../metrics/host-stats.ts";
import type { ServiceMetric } from "../metrics/service-gauges.ts";
import type { ApiOptions, HttpApi, HttpApiParts } from "../transport/http-api.ts";

/** The options that all nodes have. The code that creates a node also creates its parts, and closes them after the node has stopped. */
export interface NodeOptions {
  /** The result of `IdentityFile.open`. The node stores its cluster there. */
  readonly identity: IdentityFile;
  /** Built from the same `identity`, with the ports on which `transport` listens. */
  readonly self: Self;
  /** For example `TcpPeers` of `@dister/wire`. Pass each of its handshakes to `observe` of the node. */
  readonly transport: Transport;
  /** It must reach the peers that are set on `transport`, so it is usually the same object. */
  readonly rpc: PeerRpc;
  /** The addresses at which the node looks for other nodes. Default: none. */
  readonly peers?: readonly HelloAddress[] | undefined;
  /** Searches the local network for nodes of the group. Default: false. */
  readonly scan?: boolean;
  /** The HTTP API. By default, it listens on 127.0.0.1:4168. */
  readonly api?: Optional<ApiOptions>;
  /** The agent that checks the instances of this machine. See `Agent` in docs/reference/configuration.md. */
  readonly agent?: AgentOptions;
  /** For example `console` or `pino()`. Default: no log. */
  readonly logger?: Logger | undefined;
  /** Resolves the names of peers, and lists the local addresses. Default: the network of this machine. */
  readonly network?: HostNetwork | undefined;
  /** Default: the clock of the system. */
  readonly clock?: Clock | undefined;
  /** Divides long work into turns of the event loop. Default: one for this node alone. */
  readonly scheduler?: Scheduler | undefined;
  /** Its `bytes` must be unpredictable in production. Default: the random numbers of the system. */
  readonly rng?: Rng | undefined;
  /**
   * Disk and connection statistics. Without them, the status and the metrics omit those figures.
   * @internal
   */
  readonly host?: HostStats | undefined;
  /**
   * Keeps the corrections of an outage across a restart. Default: a restart ends them.
   * @internal
   */
  readonly outageStore?: OutageStore | undefined;
  /**
   * For simulations: replaces `setImmediate`.
   * @internal
   */
  readonly defer?: ((run: () => void) => void) | undefined;
  /**
   * For simulations: replaces the port of the API.
   * @internal
   */
  readonly createApi?: ((parts: HttpApiParts) => Pick<HttpApi, "listen" | "close">) | undefined;
}

/** The options of a {@link MemberNode}. Required are `log`, `store`, `identity`, `self`, `transport`, `rpc`, and `onFatal`. */
export interface MemberNodeOptions extends NodeOptions {
  /** Open it with `identity.openLog`, which refuses a log that is lost or belongs to another node. */
  readonly log: LogStore;
  /** The result of `openStore` of `@dister/store`. */
  readonly store: StateMachine<CommandOutcome> & StateReader;
  /** Called after a failure of the disk, the database, or an assertion. The node has stopped, and the process should end. */
  readonly onFatal: (error: unknown) => void;
  /**
   * The number of servers that must come together to create a new cluster; 1 for a standalone node. By default, a new cluster needs
   * two servers and an answer from every address in `peers`, and a scan alone creates none. Joining does not depend on it.
   */
  readonly minNode?: number | undefined;
  /**
   * True if `dister init` or `dister join` set the node up. It then creates no cluster, unless `minNode` is 1.
   * @internal
   */
  readonly isInvited?: boolean;
  /** The times and limits of consensus. By default, heartbeats are 100 ms apart, and the election timeout is 1,000 ms. */
  readonly raft?: Partial<RaftOptions>;
  /** Automatic removal of dead members. Default: never. */
  readonly cleanup?: CleanupPolicy;
  /** How health checks run, and what they may contact. See `Checks` in docs/reference/configuration.md. */
  readonly checks?: Partial<HealthOptions>;
  /** By default, a request waits up to 4,000 ms for a leader, and the size of the state has no limit. */
  readonly gateway?: Partial<GatewayOptions>;
  /**
   * The secrets that joining nodes receive. The first `Secret` also encrypts the passwords of checks in backups; without it,
   * backups contain them in plain text.
   */
  readonly secrets?: GroupSecrets | undefined;
  /** Further keys, which only open what was encrypted with an earlier `Secret`. */
  readonly formerSecrets?: readonly string[] | undefined;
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
}

/** The options of a {@link ClientNode}. It needs `peers` or `scan` to find its servers. One server is enough, because it reports the others. */
export interface ClientNodeOptions extends NodeOptions {
  /** How health checks run, and what they may contact. See `Checks` in docs/reference/configuration.md. */
  readonly checks?: Partial<CheckerOptions>;
  /** Approximate memory limit of the cache for keys and services, in bytes. 0 disables the cache. Default: that of `Cache.bytes`. */
  readonly cacheBytes?: number | undefined;
  /** Time for which a request waits for an available server; default: 4,000 ms. */
  readonly holdMs?: number;
  /** True if the connections to servers cross a network without certificates: requests with a token are then refused. */
  readonly isUnencrypted?: boolean;
}
