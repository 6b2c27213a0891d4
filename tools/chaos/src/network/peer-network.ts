import type { Chance } from "../chance.ts";
import type { Direction, Links } from "./link.ts";

/** How nodes are connected: by a proxy on loopback, or by real packets between network namespaces. */
export type NetworkKind = "proxy" | "namespaces";

/** The ports of every node. */
export const PORTS = Object.freeze({ raft: 4166, repl: 4167, api: 4168 });

/** The network between the nodes of one cluster, with the faults of `Links`. */
export interface PeerNetwork {
  /** True if it supports latency and connection resets, not only cuts. */
  readonly isProxy: boolean;
  /** True if it can drop packets by their port and size. */
  readonly canFilter: boolean;
  /** Address that a node advertises to the others. */
  advertised(position: number): string;
  /** Address on which a node listens, also for its API. */
  real(position: number): string;
  /** Prefix of the command that starts a node. */
  commandBefore(position: number): readonly string[];
  /** Resets connections, like a firewall that has lost their state. @returns their number. */
  reset(directions: readonly Direction[]): number;
  close(): Promise<void>;
}

/** Parameters of a network. */
export interface NetworkParts {
  readonly size: number;
  readonly links: Links;
  readonly chance: Chance;
  /** Ids of the nodes, undefined before their first start. */
  readonly ids: () => readonly (string | undefined)[];
}
