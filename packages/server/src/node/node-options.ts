import type { RaftOptions } from "@dister/raft/internal";
import type { HelloAddress } from "../cluster/discovery/peer-address.ts";
import type { CleanupPolicy } from "../cluster/membership/membership-update.ts";
import type { AgentOptions } from "../features/agents/agent.ts";
import type { CheckerOptions } from "../features/health/checker.ts";
import type { HealthOptions } from "../features/health/health-monitor.ts";
import type { GroupSecrets } from "../features/tokens/node-handlers.ts";
import type { GatewayOptions } from "../gateway/gateway.ts";
import type { ApiOptions } from "../transport/http-api.ts";

/** The options of a {@link MemberNode}. A caller must give only `onFatal`. */
export interface NodeOptions {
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
  /** The addresses at which the node looks for other nodes. Default: none. */
  readonly peers: readonly HelloAddress[];
  /** Searches the local network for nodes of the group. Default: false. */
  readonly scan?: boolean;
  /** The HTTP API. By default, it listens on 127.0.0.1:4168. */
  readonly api: ApiOptions;
  /** The times and limits of consensus. By default, heartbeats are 100 ms apart, and the election timeout is 1,000 ms. */
  readonly raft?: Partial<RaftOptions>;
  /** Automatic removal of dead members. Default: never. */
  readonly cleanup?: CleanupPolicy;
  /** How health checks run, and what they may contact. See `Checks` in docs/reference/configuration.md. */
  readonly checks?: Partial<HealthOptions>;
  /** The agent that checks the instances of this machine. See `Agent` in docs/reference/configuration.md. */
  readonly agent?: AgentOptions;
  /** By default, a request waits up to 4,000 ms for a leader, and the size of the state has no limit. */
  readonly gateway?: Partial<GatewayOptions>;
  /**
   * The secrets that joining nodes receive. The first `Secret` also encrypts the passwords of checks in backups; without it,
   * backups omit them.
   */
  readonly secrets?: GroupSecrets | undefined;
  /**
   * As in {@link ClientNodeOptions}.
   * @internal
   */
  readonly smallMachinesMax?: number;
  /** Called after a failure of the disk, the database, or an assertion. The node has stopped, and the process should end. */
  readonly onFatal: (error: unknown) => void;
}

/** The options of a {@link ClientNode}. It needs `peers` or `scan` to find its servers. */
export interface ClientNodeOptions {
  /** Addresses of servers. One reachable server is enough, because it reports the others. */
  readonly peers: readonly HelloAddress[];
  /** Scan the local network for servers; default: false. */
  readonly scan?: boolean;
  /** The HTTP API. By default, it listens on 127.0.0.1:4168. */
  readonly api: ApiOptions;
  /** The agent that checks the instances of this machine. See `Agent` in docs/reference/configuration.md. */
  readonly agent?: AgentOptions;
  /** How health checks run, and what they may contact. See `Checks` in docs/reference/configuration.md. */
  readonly checks?: Partial<CheckerOptions>;
  /** Approximate memory limit of the cache for keys and services, in bytes. 0 disables the cache. */
  readonly cacheBytes: number;
  /** Time for which a request waits for an available server; default: 4,000 ms. */
  readonly holdMs?: number;
  /**
   * Replaces `LIMITS.smallClusterMachinesMax`, so that a test with a few machines can run as a large cluster does.
   * @internal
   */
  readonly smallMachinesMax?: number;
  /** True if the connections to servers cross a network without TLS: requests with a token are then refused. */
  readonly isUnencrypted?: boolean;
}
