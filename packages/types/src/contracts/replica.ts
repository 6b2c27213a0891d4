// How a replica of `@dister/raft` opens its log and its connections. It does that itself, because both carry its stored identity.
import type { ClusterId, NodeId } from "../base/ids.ts";
import type { NodeInfo } from "../cluster/node-info.ts";
import type { FileSystem } from "./file-system.ts";
import type { LogStore } from "./log-store.ts";
import type { Logger } from "./logger.ts";
import type { PeerRpc } from "./peer-rpc.ts";
import type { Transport } from "./transport.ts";

/** The directory of a log, and the node that owns the log. */
export interface LogPlace {
  /** A directory for this log alone. */
  readonly directory: string;
  /** The owner. Its `clusterId` is empty until it belongs to a cluster. */
  readonly identity: { readonly group: string; readonly nodeId: NodeId; readonly clusterId: ClusterId };
  /** True if the owner gets lost entries back from other members. Only then may a log open that has lost acknowledged entries. */
  readonly canRepair?: boolean;
}

/**
 * The disk of a replica. `diskStorage` of `@dister/log` returns one.
 *
 * Duties:
 * 1. `openLog` creates the directory of the log, with at least one file. Both are durable when it resolves.
 * 2. `openLog` refuses the log of another node with `DISTER_ERR_IDENTITY`.
 */
export interface ReplicaStorage {
  /** The file system on which `directory` lies. */
  readonly fileSystem: FileSystem;
  /** Contains the identity, the snapshot, and the log. It is created if it is missing. */
  readonly directory: string;
  /** Opens or creates the log. The replica closes it. */
  openLog(place: LogPlace, logger: Logger): Promise<LogStore>;
  /**
   * Calls `onLost` once if one of the open files or directories at `paths` is removed or replaced. Writes to such a file succeed, but
   * are lost. A storage to which that cannot happen, such as one in memory, leaves this out.
   */
  watch?(paths: readonly string[], onLost: (error: Error) => void): Promise<{ close(): void }>;
}

/** What a {@link ReplicaNetwork} needs from the replica that listens. */
export interface ReplicaEndpoint {
  /** Returns what the replica says about itself in a handshake. Only `cluster` changes, from empty to an id. */
  readonly self: () => Pick<NodeInfo, "id" | "cluster" | "ip" | "ports">;
  /** Receives what a peer has said about itself. */
  readonly onInfo: (info: NodeInfo) => void;
  /** Receives refused handshakes and other failures. */
  readonly logger: Logger;
}

/**
 * The network of a replica. `tcpNetwork` of `@dister/wire` returns one.
 *
 * Duties:
 * 1. Only authenticated peers can connect.
 * 2. `onInfo` is called for a peer before the first message of that peer is delivered.
 */
export interface ReplicaNetwork {
  /** Starts to accept connections at the address of the endpoint. The replica closes the result. */
  listen(endpoint: ReplicaEndpoint): Promise<Transport & PeerRpc>;
}
