import type { RaftOptions } from "@dister/raft/internal";
import type { HelloAddress } from "../cluster/discovery/peer-address.ts";
import type { CleanupPolicy } from "../cluster/membership/membership-update.ts";
import type { AgentOptions } from "../features/agents/agent.ts";
import type { CheckerOptions } from "../features/health/checker.ts";
import type { HealthOptions } from "../features/health/health-monitor.ts";
import type { GroupSecrets } from "../features/tokens/node-handlers.ts";
import type { GatewayOptions } from "../gateway/gateway.ts";
import type { ApiOptions } from "../transport/http-api.ts";

/** Options of a node. */
export interface NodeOptions {
  /** The number of servers that must come together to create a new cluster; 1 for a standalone node. */
  readonly minNode: number;
  /**
   * True if `dister init` or `dister join` set the node up. This affects only the hint that operators see while the node waits
   * for its cluster.
   */
  readonly isInvited?: boolean;
  /** Seed addresses for discovery. */
  readonly peers: readonly HelloAddress[];
  /** Searches the local network for nodes of the group. Default: false. */
  readonly scan?: boolean;
  readonly api: ApiOptions;
  readonly raft?: Partial<RaftOptions>;
  /** Automatic removal of dead members. Default: never. */
  readonly cleanup?: CleanupPolicy;
  readonly checks?: Partial<HealthOptions>;
  readonly agent?: AgentOptions;
  readonly gateway?: Partial<GatewayOptions>;
  /**
   * The secrets that joining nodes receive. The first `Secret` also encrypts the passwords of checks in backups; without it,
   * backups omit them.
   */
  readonly secrets?: GroupSecrets | undefined;
  /** Called after a failure of the disk, the database, or an assertion. The node has stopped, and the process should end. */
  readonly onFatal: (error: unknown) => void;
}

export interface ClientNodeOptions {
  /** Addresses of servers. One reachable server is enough, because it reports the others. */
  readonly peers: readonly HelloAddress[];
  /** Scan the local network for servers; default: false. */
  readonly scan?: boolean;
  readonly api: ApiOptions;
  readonly agent?: AgentOptions;
  readonly checks?: Partial<CheckerOptions>;
  /** Approximate memory limit of the cache for keys and services, in bytes. 0 disables the cache. */
  readonly cacheBytes: number;
  /** Time for which a request waits for an available server; default: 4,000 ms. */
  readonly holdMs?: number;
  /** True if the connections to servers cross a network without TLS: requests with a token are then refused. */
  readonly isUnencrypted?: boolean;
}
