import type { Clock, Logger, NodeId, PeerRpc, Transport } from "@dister/types";
import type { IdentityFile } from "../identity/identity-file.ts";
import type { RaftNode } from "../raft-node.ts";

/** What the parts of a replica share. */
export interface ReplicaParts {
  readonly address: string;
  readonly identity: IdentityFile;
  readonly peers: Transport & PeerRpc;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Returns the Raft node of this replica, and the leader that it knows.
 * @throws DisterError `DISTER_ERR_NOT_FORMED` or `DISTER_ERR_NO_LEADER`, with what the replica waits for.
 */
export type FindLeader<Result> = () => { readonly raft: RaftNode<Result>; readonly leader: NodeId };
