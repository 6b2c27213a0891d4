import { EventEmitter } from "node:events";
import {
  DisterError,
  type LogStore,
  type NodeId,
  type NodeInfo,
  type PeerAddress,
  type StateMachine,
} from "@dister/types";
import { RaftNode } from "../raft-node.ts";
import { formatAddress } from "./address.ts";
import { Bootstrap } from "./bootstrap.ts";
import { type CommandResult, Commands } from "./commands.ts";
import type { Lifetime } from "./lifetime.ts";
import { Members } from "./members.ts";
import type { Replica, ReplicaEvents, ReplicaMember, ReplicaStatus } from "./replica.ts";
import type { ReplicaSettings } from "./replica-options.ts";
import type { FindLeader, ReplicaParts } from "./replica-parts.ts";
import { Requests, type WaitOptions } from "./requests.ts";

type Parts<Result> = ReplicaSettings<Result> &
  ReplicaParts & {
    readonly log: LogStore;
    readonly stateMachine: StateMachine<Result>;
    /** What the peers have said about themselves. */
    readonly greetings: ReadonlyMap<NodeId, NodeInfo>;
    readonly lifetime: Lifetime;
  };

/**
 * Joins the parts of a {@link Replica}. It is *waiting* for a cluster (`#raft` is undefined), *running*, or *closed*. Raft starts at
 * most once, and only after the cluster is stored in the identity file.
 */
export class RunningReplica<Result> extends EventEmitter<ReplicaEvents> implements Replica<Result> {
  readonly address: string;
  readonly #parts: Parts<Result>;
  readonly #requests: Requests;
  readonly #commands: Commands<Result>;
  readonly #members: Members<Result>;
  readonly #bootstrap: Bootstrap;
  #starting: Promise<void> | undefined;
  #raft: RaftNode<Result> | undefined;
  #announcedLeader: string | null = null;

  static async start<Result>(parts: Parts<Result>): Promise<Replica<Result>> {
    const replica = new RunningReplica(parts);
    replica.#bootstrap.start();
    await replica.#starting;
    await replica.#raft?.whenApplied(replica.#raft.status().commitIndex);
    if (parts.lifetime.failure !== undefined) throw parts.lifetime.failure;
    parts.lifetime.onFailed = (error) => void setImmediate(() => replica.emit("error", error));
    // The caller could not listen before now.
    replica.#announcedLeader = null;
    replica.#announceLeader();
    return replica;
  }

  private constructor(parts: Parts<Result>) {
    super();
    const { lifetime } = parts;
    const findLeader = this.#findLeader;
    this.address = parts.address;
    this.#parts = parts;
    this.#requests = new Requests(parts, () => this.#whyWaiting());
    this.#commands = new Commands({ ...parts, requests: this.#requests, findLeader });
    this.#members = new Members({ ...parts, findLeader });
    this.#bootstrap = new Bootstrap({
      ...parts,
      onFatal: (error) => lifetime.fail(error),
      onEntered: () => {
        this.#starting = this.#startRaft().catch((error: unknown) => lifetime.fail(error));
      },
    });
    lifetime.onClose(async () => {
      this.#requests.stop(lifetime.failure);
      const stopping = this.#raft?.stop() ?? this.#starting?.then(() => this.#raft?.stop());
      await Promise.all([this.#bootstrap.stop(), stopping]);
      this.#announceLeader();
    });
  }

  propose(command: string | Uint8Array, options?: WaitOptions): Promise<CommandResult<Result>> {
    return this.#commands.propose(command, options);
  }

  async readBarrier(options?: WaitOptions): Promise<void> {
    await this.#requests.run({ name: "readBarrier" }, options, (request) => request.retry(() => this.#catchUp()));
  }

  waitForLeader(options?: WaitOptions): Promise<string> {
    const call = { name: "waitForLeader", timeoutMs: Number.POSITIVE_INFINITY };
    return this.#requests.run(call, options, (request) => request.retry(() => this.#catchUp()));
  }

  addMember(address: string, options?: WaitOptions): Promise<void> {
    return this.#requests.run({ name: "addMember" }, options, (request) => this.#members.add(address, request));
  }

  removeMember(address: string, options?: WaitOptions): Promise<void> {
    return this.#requests.run({ name: "removeMember" }, options, (request) => this.#members.remove(address, request));
  }

  status(): ReplicaStatus {
    const { identity, log, stateMachine } = this.#parts;
    const leader = this.#leaderAddress();
    return {
      id: identity.current.nodeId,
      clusterId: identity.current.clusterId || null,
      leader,
      waitingFor: leader === null ? this.#whyNoLeader().message : null,
      term: log.hardState().term,
      appliedIndex: stateMachine.applied().index,
      members: this.#listMembers(),
    };
  }

  close(): Promise<void> {
    return this.#parts.lifetime.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #startRaft(): Promise<void> {
    const { identity, log, stateMachine, peers, clock, rng, logger, raft, compaction, lifetime } = this.#parts;
    this.#raft = await RaftNode.start(
      { log, stateMachine, transport: peers, clock, rng, logger },
      {
        id: identity.current.nodeId,
        bootstrapMembership: identity.bootstrapMembership,
        raft,
        compaction,
        addressOf: (id) => this.#addressOf(id),
        onApplied: (entries, results) => this.#commands.applied(entries, results),
        onRestored: () => this.#commands.restored(),
        onStatus: () => this.#announceLeader(),
        onFatal: (error) => lifetime.fail(error),
      },
    );
  }

  readonly #findLeader: FindLeader<Result> = () => {
    const raft = this.#raft;
    if (raft === undefined || raft.leader === null) throw this.#whyNoLeader();
    return { raft, leader: raft.leader };
  };

  /** Passes a read barrier, and returns the address of the leader. */
  async #catchUp(): Promise<string> {
    const { raft } = this.#findLeader();
    const address = this.#leaderAddress()!;
    await raft.readBarrier();
    return address;
  }

  #whyWaiting(): DisterError {
    if (this.#raft === undefined || this.#raft.leader === null) return this.#whyNoLeader();
    const { appliedIndex, commitIndex } = this.#raft.status();
    const message =
      appliedIndex < commitIndex
        ? `the stateMachine of ${this.address} has applied only ${appliedIndex} of ${commitIndex} entries`
        : `the leader, ${this.#leaderAddress()}, has not confirmed it`;
    return new DisterError("DISTER_ERR_BEHIND", {}, { message });
  }

  #whyNoLeader(): DisterError {
    if (this.#parts.lifetime.isClosing) return new DisterError("DISTER_ERR_STOPPED", { what: "the replica" });
    if (this.#raft === undefined)
      return new DisterError("DISTER_ERR_NOT_FORMED", { reason: this.#bootstrap.waitingFor });
    const members = this.#listMembers();
    if (!members.some(({ address }) => address === this.address)) {
      return new DisterError("DISTER_ERR_NOT_FORMED", { reason: "it was removed, or addMember has not finished" });
    }
    const missing = members.filter(({ connected }) => !connected).map(({ address }) => address);
    const reason =
      missing.length > 0
        ? `there is no connection to ${missing.join(" and ")}`
        : "an election is running, or this replica was removed while it was down";
    return new DisterError("DISTER_ERR_NO_LEADER", {}, { message: `no leader is known: ${reason}` });
  }

  #listMembers(): ReplicaMember[] {
    const members = (this.#raft?.membership.members ?? []).map(({ id, address, voter }) => ({
      id,
      address: formatAddress(address),
      voter,
      connected: id === this.#raft?.id || this.#parts.peers.isUp(id),
    }));
    return members.sort((a, b) => (a.address < b.address ? -1 : 1));
  }

  #addressOf(id: NodeId): PeerAddress | undefined {
    const info = this.#parts.greetings.get(id);
    return info && { host: info.ip, ports: info.ports };
  }

  #leaderAddress(): string | null {
    const leader = this.#raft?.leader ?? null;
    if (leader === null) return null;
    return leader === this.#raft?.id ? this.address : formatAddress(this.#addressOf(leader)!);
  }

  /** Listeners run in a turn of their own, so that they cannot disturb the loop of Raft. */
  #announceLeader(): void {
    setImmediate(() => {
      const leader = this.#leaderAddress();
      if (leader === this.#announcedLeader) return;
      this.#announcedLeader = leader;
      this.emit("leader", leader);
    });
  }
}
