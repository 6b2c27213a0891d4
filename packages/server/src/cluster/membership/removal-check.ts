import type { CoreStatus, RaftNode } from "@dister/raft/internal";
import { type Clock, type Logger, type NodeInfo, RAFT_ROLE } from "@dister/types";
import { type Peers, replies } from "../../peers/peers.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";

/** While there is no leader, a node asks the other members this often whether it was removed, in milliseconds. */
const ASK_MS = 1_000;

interface RemovalParts {
  readonly raft: Pick<RaftNode, "membership" | "status">;
  readonly self: Pick<Self, "id" | "cluster">;
  readonly directory: Pick<PeerDirectory, "isUp" | "formed">;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Finds out whether the cluster has gone on without this node. A node that was down meanwhile hears nothing from the leader. */
export class RemovalCheck {
  readonly #parts: RemovalParts;
  /** The value of `isRemoved` at the last check. It ensures that the removal is logged only once. */
  #wasRemoved = false;
  /** Whether the log has listed this node at any time since its start. */
  #wasInLog = false;
  /** The log index of a committed membership that lacks this node, as other members reported it. 0 if none was reported. */
  #removedAt = 0;
  #askedMs = Number.NEGATIVE_INFINITY;
  /** A leader of this node's cluster that neither this node nor a reachable member knows. `MemberCheck` drops its messages. */
  #unknownLeader: NodeInfo | undefined;

  constructor(parts: RemovalParts) {
    this.#parts = parts;
  }

  /** True if this node is not in the committed membership, according to its log or to a member with a newer log. */
  get isRemoved(): boolean {
    const { raft, self } = this.#parts;
    const isInLog = raft.membership.members.some(({ id }) => id === self.id);
    this.#wasInLog ||= isInLog;
    if (isInLog && this.#removedAt === 0) return false; // Called for every read: avoid Raft's full status.
    const { membership, membershipIndex, commitIndex, leader } = raft.status();
    if (isInLog) return this.#removedAt > membershipIndex;
    // A newcomer first copies the memberships from before its arrival.
    if (!this.#wasInLog && leader !== null) return false;
    // The leader may have stopped sending before this node received the commit of its own removal.
    return membership.members.length > 0 && Math.max(commitIndex, this.#removedAt) >= membershipIndex;
  }

  /** Advice for the operator if all members that this node knows were replaced while it was down. */
  get leftBehindReason(): string | undefined {
    if (this.#unknownLeader === undefined) return undefined;
    const { name, ip } = this.#unknownLeader;
    return (
      `the leader ${name} at ${ip} joined while this node was down, and no member that this node knows can confirm that. ` +
      `If \`dister status\` on ${name} shows your cluster, stop this node, run \`dister node reset\`, and start it again`
    );
  }

  /** Asks the other nodes if that is due, and logs a removal. Call this periodically. */
  async check(status: CoreStatus): Promise<void> {
    const { self, clock, logger } = this.#parts;
    if (status.leader !== null) this.#unknownLeader = undefined;
    else if (!this.isRemoved && clock.nowMs() - this.#askedMs >= ASK_MS) await this.#ask(status);
    const { isRemoved } = this;
    if (isRemoved && !this.#wasRemoved)
      logger.warn("this node was removed from the cluster", { cluster: self.cluster });
    this.#wasRemoved = isRemoved;
  }

  async #ask({ membership: { members } }: CoreStatus): Promise<void> {
    const { self, directory, peers, clock } = this.#parts;
    const connected = members.filter(({ id }) => id !== self.id && directory.isUp(id));
    // A node that has just joined knows no members yet.
    if (members.length === 0 || (connected.length === 0 && directory.formed().length === 0)) return;
    this.#askedMs = clock.nowMs();
    const views = await replies(connected.map(({ id }) => peers.call(id, "members.view", null)));
    for (const { ids, index } of views) if (!ids.includes(self.id)) this.#removedAt = Math.max(this.#removedAt, index);
    const known = new Set([...members.map(({ id }) => id), ...views.flatMap(({ ids }) => ids)]);
    const unknown = directory.formed().filter(({ info }) => !known.has(info.id));
    const infos = await replies(unknown.map(({ info }) => peers.call(info.id, "node.info", null)));
    const leader = infos.find(({ raft }) => raft === RAFT_ROLE.leader);
    this.#unknownLeader = unknown.find(({ info }) => info.id === leader?.id)?.info;
  }
}
