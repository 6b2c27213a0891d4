import type { CoreStatus, RaftObserver } from "@dister/raft/internal";
import { type Clock, type Logger, type Member, type NodeId, ROLE } from "@dister/types";
import { type MemberEvent, voterIds } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { CommitTimes } from "../../metrics/commit-times.ts";
import type { Metrics } from "../../metrics/metrics.ts";
import type { Peers } from "../../peers/peers.ts";
import { LeaderHistory, type Leadership, type Timestamp } from "./leader-history.ts";

const ATTEMPTS_MAX = 3;
const RETRY_MS = 200;
const MEMBER_EVENTS_MAX = 20;

/** Reports events of Raft as log lines, metrics, and leader history, each event once. */
export class ClusterEventReporter {
  readonly history: LeaderHistory;
  readonly #self: NodeId;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #peers: Pick<Peers, "call">;
  readonly #metrics: Metrics;
  readonly #commits: CommitTimes;
  #members: readonly Member[] = [];
  /** Disconnected peers. */
  readonly #down = new Set<NodeId>();
  #memberEvents: readonly MemberEvent[] = [];
  #campaignedInTerm = 0;
  #stopped = false;

  constructor(parts: { self: NodeId; clock: Clock; logger: Logger; peers: Pick<Peers, "call">; metrics: Metrics }) {
    this.#self = parts.self;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
    this.#peers = parts.peers;
    this.#metrics = parts.metrics;
    this.history = new LeaderHistory(this.#now());
    this.#commits = new CommitTimes((durationMs) => this.#metrics.committed(durationMs / 1_000));
  }

  stop(): void {
    this.#stopped = true;
  }

  /** The last times that a member went down or returned, newest first. */
  get memberEvents(): readonly MemberEvent[] {
    return this.#memberEvents;
  }

  /** Receives the events of Raft. */
  get observer(): RaftObserver {
    const clock = this.#clock;
    return {
      proposed: (index) => this.#commits.proposed(index, clock.nowMs()),
      committed: (index) => this.#commits.committed(index, clock.nowMs()),
      applied: (entryCount, durationMs) => this.#metrics.applied(entryCount, durationMs / 1_000),
      peerUp: (peer) => {
        if (this.#down.delete(peer)) this.#record(peer, "up");
        this.#logger.info("peer connected", { node: peer, name: this.#nameOf(peer) });
      },
      peerDown: (peer) => {
        if (!this.#down.has(peer)) this.#record(peer, "down");
        this.#down.add(peer);
        this.#logger.warn("peer disconnected", { node: peer, name: this.#nameOf(peer) });
      },
      snapshot: (transfer) => this.#metrics.snapshot(transfer),
    };
  }

  statusChanged(status: CoreStatus): void {
    this.#metrics.statusChanged(status);
    if (status.role !== "leader") this.#commits.forget();
    this.#reportMembers(status.membership.members);
    this.#reportElection(status);
    this.#reportLeader(status);
  }

  #record(id: NodeId, type: MemberEvent["type"]): void {
    const name = this.#nameOf(id);
    if (name === null) return;
    const time = new Date(this.#clock.wallMs()).toISOString();
    this.#memberEvents = [{ time, id, name, type }, ...this.#memberEvents].slice(0, MEMBER_EVENTS_MAX);
  }

  #reportElection({ role, term, reason }: CoreStatus): void {
    if ((role !== "candidate" && role !== "leader") || term <= this.#campaignedInTerm) return;
    this.#campaignedInTerm = term;
    this.#metrics.electionStarted(reason);
    this.#logger.info("election started", { term, reason });
  }

  /** Why the leader was lost, if this node can determine it. */
  #endReason({ membership }: CoreStatus): string | undefined {
    const leader = this.history.current?.leader ?? "";
    if (!membership.members.some(({ id }) => id === leader)) return "it was removed";
    return this.#down.has(leader) ? "connection to the leader closed" : undefined;
  }

  #reportLeader(status: CoreStatus): void {
    // The reason in the status belongs to the last role change, which may have another cause. So it is only a fallback.
    const endReason = this.#endReason(status) ?? status.reason;
    const { lost, elected } = this.history.observe(status, this.#now(), endReason);
    if (lost !== null) {
      const { term, leader, since } = lost;
      const ledForMs = Math.round(this.#clock.nowMs() - since.nowMs);
      const fields = { term, leader, name: this.#nameOf(leader), reason: lost.ended!.reason, ledForMs };
      this.#logger.warn("leader lost", fields);
    }
    if (elected === null) return;
    const { term, leader, reason } = elected;
    const isSelf = leader === this.#self;
    this.#logger.info("leader elected", { term, leader, name: this.#nameOf(leader), self: isSelf, reason });
    this.#metrics.leaderChanged(status.reason);
    if (!isSelf) void this.#fetchReason(elected);
  }

  /** Asks the leader why it was elected. The answer is only informative, so this gives up after a few attempts. */
  async #fetchReason({ term, leader }: Leadership): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      if (this.#stopped || this.history.current?.term !== term) return;
      try {
        const info = await this.#peers.call(leader, "cluster.leader", null);
        if (info.term !== term) return;
        const { nowMs, wallMs } = this.#now();
        const since = { nowMs: nowMs - info.ledForMs, wallMs: wallMs - Math.round(info.ledForMs) };
        return this.history.amend({ term, leader, reason: info.reason, since });
      } catch (error) {
        this.#logger.debug("election reason unavailable", { leader, error });
        await sleep(this.#clock, RETRY_MS);
      }
    }
  }

  #reportMembers(members: readonly Member[]): void {
    const before = this.#members;
    if (members === before) return;
    this.#members = members;
    if (members.length === 0) return;
    if (before.length === 0) {
      const names = members.map(({ name }) => name);
      return this.#logger.info("membership loaded", { members: names, voters: voterIds({ members }).length });
    }
    for (const member of members) {
      const known = before.find(({ id }) => id === member.id);
      const fields = { node: member.id, name: member.name };
      if (known === undefined) this.#logger.info("member added", { ...fields, kind: kindOf(member) });
      else if (!known.voter && member.voter) this.#logger.info("member promoted to voter", fields);
    }
    for (const { id, name } of before) {
      if (members.some((member) => member.id === id)) continue;
      this.#down.delete(id);
      this.#logger.info("member removed", { node: id, name });
    }
  }

  #nameOf(id: NodeId): string | null {
    return this.#members.find((member) => member.id === id)?.name ?? null;
  }

  #now(): Timestamp {
    return { nowMs: this.#clock.nowMs(), wallMs: this.#clock.wallMs() };
  }
}

function kindOf({ role, voter }: Member): "voter" | "learner" | "monitor" {
  if (role === ROLE.monitor) return "monitor";
  return voter ? "voter" : "learner";
}
