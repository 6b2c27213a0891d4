import { MemoryLogStore, SeededRng } from "@dister/testing";
import type { HardState, LogEntry, LogPosition, Membership, NodeId, RaftMessage, Rng } from "@dister/types";
import { type Envelope, voterIds } from "@dister/types/internal";
import {
  type CoreStatus,
  RaftCore,
  type RaftOptions,
  type ReadState,
  type Ready,
  raftOptions,
} from "../src/internal.ts";
import { members, nodeId, TEST_TIMES } from "./core-cluster.ts";
import { voteReply } from "./messages.ts";

/** Initial state of a lone core. */
export interface LoneStart {
  /** Number of the node; by default 1. */
  readonly number?: number;
  /** Number of initial voters, or a membership. */
  readonly count?: number;
  readonly membership?: Membership;
  readonly entries?: readonly LogEntry[];
  /** Term of the hard state; by default that of the last entry. */
  readonly term?: number;
  readonly vote?: NodeId;
  readonly commit?: number;
  readonly base?: LogPosition;
  readonly applied?: LogPosition;
  readonly options?: Partial<RaftOptions>;
  readonly disk?: "held";
  readonly seed?: number;
  /** Replaces the seed. */
  readonly rng?: Rng;
  /** Called with every Ready before it is handled. */
  readonly onReady?: (ready: Ready) => void;
}

type OfType<T extends RaftMessage["type"]> = Extract<RaftMessage, { type: T }>;

/** A single core, by default of node 1. The test plays all other nodes, and controls messages and writes. */
export class LoneCore {
  readonly id: NodeId;
  readonly log = new MemoryLogStore();
  readonly options: RaftOptions;
  core: RaftCore;
  nowMs = 0;
  /** Messages since {@link LoneCore.clear}. */
  sent: Envelope[] = [];
  committed: LogEntry[] = [];
  reads: ReadState[] = [];
  snapshots: NodeId[] = [];
  /** Number of requests to mark the log as repaired. */
  repairs = 0;
  /** Writes that wait for {@link LoneCore.storeOne} or {@link LoneCore.store} while `disk` is "held". */
  writes: number[] = [];
  disk: "quick" | "held" = "quick";
  /** Reports committed entries as applied at once. */
  applying = true;
  readonly #start: LoneStart;

  constructor(start: LoneStart = {}) {
    this.#start = start;
    this.disk = start.disk ?? "quick";
    this.id = nodeId(start.number ?? 1);
    this.options = raftOptions({ ...TEST_TIMES, ...start.options });
    if (start.base !== undefined) void this.log.reset(start.base);
    const entries = start.entries ?? [];
    const term = start.term ?? entries.at(-1)?.term ?? start.base?.term ?? 0;
    void this.log.append({ entries, hardState: { term, vote: start.vote ?? null, commit: start.commit ?? 0 } });
    this.core = this.#boot(start.applied ?? start.base ?? { index: 0, term: 0 });
    this.log.hold();
    this.drain();
  }

  #boot(applied: LogPosition, membership?: Membership): RaftCore {
    return new RaftCore({
      id: this.id,
      options: this.options,
      rng: this.#start.rng ?? new SeededRng(this.#start.seed ?? 1),
      log: this.log,
      hardState: this.log.hardState(),
      applied,
      repairPoint: this.log.repairPoint(),
      membership: membership ?? this.#start.membership ?? members(this.#start.count ?? 3),
      nowMs: this.nowMs,
    });
  }

  /** Restarts the node without unfinished writes; by default nothing was applied. `membership` is the applied one. */
  restart(
    applied: LogPosition = this.#start.applied ?? this.#start.base ?? { index: 0, term: 0 },
    membership?: Membership,
  ): void {
    this.log.crash();
    this.log.hold();
    this.writes = [];
    this.committed = [];
    this.reads = [];
    this.repairs = 0;
    this.disk = "quick";
    this.core = this.#boot(applied, membership);
    this.drain();
  }

  get status(): CoreStatus {
    return this.core.status();
  }

  get hardState(): HardState {
    return this.log.hardState();
  }

  /** Returns the terms of the log, as in the figures of the paper. */
  get terms(): number[] {
    const last = this.log.lastIndex();
    return last < this.log.firstIndex() ? [] : this.log.read(this.log.firstIndex(), last, 1e9).map(({ term }) => term);
  }

  drain(): void {
    while (this.core.hasReady) {
      const ready = this.core.takeReady();
      this.#start.onReady?.(ready);
      if (ready.write !== undefined) {
        const { seq, entries, hardState } = ready.write;
        void this.log.append(hardState === undefined ? { entries } : { entries, hardState });
        this.writes.push(seq);
      }
      this.sent.push(...ready.messages);
      this.reads.push(...ready.reads);
      this.snapshots.push(...ready.snapshots);
      if (ready.markRepaired) this.repairs++;
      this.committed.push(...ready.committed);
      if (ready.markRepaired) {
        void this.log.markRepaired();
        this.core.repaired(this.nowMs);
      }
      const last = ready.committed.at(-1);
      if (last !== undefined && this.applying) this.core.applied(last.index);
      if (this.disk === "quick") this.#storeAll();
    }
  }

  #storeAll(): void {
    while (this.writes.length > 0) this.#storeNext();
  }

  #storeNext(): void {
    this.log.syncOldest();
    this.core.stored(this.writes.shift()!, this.nowMs);
  }

  /** Completes the oldest write. */
  storeOne(): void {
    this.#storeNext();
    this.drain();
  }

  /** Completes all writes. */
  store(): void {
    this.#storeAll();
    this.drain();
  }

  receive(from: number, message: RaftMessage): void {
    this.core.step(nodeId(from), message, this.nowMs);
    this.drain();
  }

  /** Advances the clock and runs due ticks. */
  pass(ms: number, until: () => boolean = () => false): void {
    const end = this.nowMs + ms;
    while (!until() && this.core.deadlineMs <= end) {
      this.nowMs = Math.max(this.nowMs, this.core.deadlineMs);
      this.core.tick(this.nowMs);
      this.drain();
    }
    if (!until()) this.nowMs = end;
  }

  /** Advances the clock without ticks: the next input is handled first. */
  wait(ms: number): void {
    this.nowMs += ms;
  }

  clear(): void {
    this.sent = [];
  }

  /** Returns the messages of one type since the last clear, to one peer or to all. */
  sentOf<T extends RaftMessage["type"]>(type: T, to?: number): OfType<T>[] {
    return this.sent
      .filter((envelope) => envelope.message.type === type && (to === undefined || envelope.to === nodeId(to)))
      .map((envelope) => envelope.message as OfType<T>);
  }

  /** Returns and removes the messages of one type to one peer. */
  take<T extends RaftMessage["type"]>(type: T, to: number): OfType<T>[] {
    const taken = this.sentOf(type, to);
    this.sent = this.sent.filter((e) => e.message.type !== type || e.to !== nodeId(to));
    return taken;
  }

  /** Waits until the core requests pre-votes. */
  toPreVote(): void {
    this.clear();
    this.pass(5_000, () => this.sentOf("vote").some(({ pre }) => pre));
    if (!this.sentOf("vote").some(({ pre }) => pre)) throw new Error("expected a pre-vote request");
  }

  /** Waits until the core campaigns, with pre-votes of `granting` (by default a majority). */
  toCandidate(granting: readonly number[] = this.#enough()): void {
    this.toPreVote();
    const asked = this.sentOf("vote").at(-1)!.term;
    for (const peer of granting) this.receive(peer, voteReply(asked, { pre: true }));
    if (this.status.role !== "candidate") throw new Error(`role is ${this.status.role}`);
  }

  /** Makes the core the leader, with the votes of `granting`. */
  toLeader(granting: readonly number[] = this.#enough()): void {
    this.toCandidate(granting);
    const { term } = this.status;
    for (const peer of granting) this.receive(peer, voteReply(term));
    if (this.status.role !== "leader") throw new Error(`role is ${this.status.role}`);
  }

  /** Returns enough peers for a majority together with this node. */
  #enough(): number[] {
    const peers = voterIds(this.status.membership).filter((id) => id !== this.id);
    return peers.slice(0, Math.ceil(peers.length / 2)).map((id) => Number.parseInt(id, 16));
  }

  propose(text: string): LogPosition {
    const position = this.core.propose(Buffer.from(text));
    this.drain();
    return position;
  }
}
