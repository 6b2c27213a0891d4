import { MemoryLogStore, SeededRng } from "@dister/testing";
import {
  ENTRY_KIND,
  type LogEntry,
  type Member,
  type Membership,
  type NodeId,
  type RaftMessage,
  type SnapshotReply,
} from "@dister/types";
import { decodeMembership, membershipOf, NO_MEMBERSHIP, type SnapshotHeader } from "@dister/types/internal";
import { RaftCore, type RaftOptions, type ReadState, raftOptions } from "../src/internal.ts";

/** Times for tests of the core, independent of the defaults. */
export const TEST_TIMES = { heartbeatMs: 75, electionTimeoutMs: 500 } as const;

export function nodeId(n: number): NodeId {
  return n.toString(16).toUpperCase().padStart(16, "0");
}

export function member(n: number, voter = true): Member {
  const ports = { raft: 1, repl: 2, api: 3 };
  return { id: nodeId(n), name: `n${n}`, role: 0, voter, address: { host: "h", ports } };
}

export function members(count: number): Membership {
  return membershipOf(Array.from({ length: count }, (_, i) => member(i + 1)));
}

interface InFlight {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: RaftMessage;
  readonly atMs: number;
}

/** A simulated node: a core, a log in memory, and the applied entries. */
export class SimNode {
  readonly id: NodeId;
  readonly log = new MemoryLogStore();
  core!: RaftCore;
  up = true;
  /** Texts of all applied commands, by index. They survive crashes, like a durable state machine. */
  applied: { index: number; term: number; text: string }[] = [];
  /** Applied membership. */
  membership: Membership;
  reads: ReadState[] = [];
  /** Writes that are not durable yet. */
  writes: { seq: number; atMs: number }[] = [];
  generation = 0;

  constructor(id: NodeId, membership: Membership) {
    this.id = id;
    this.membership = membership;
  }

  get appliedPosition(): { index: number; term: number } {
    const last = this.applied.at(-1);
    return last === undefined ? { index: 0, term: 0 } : { index: last.index, term: last.term };
  }
}

/**
 * Cores with a network in memory and a clock that the test controls. Deterministic for a seed: no threads, no timers.
 */
export class CoreCluster {
  readonly nodes = new Map<NodeId, SimNode>();
  readonly rng: SeededRng;
  nowMs = 0;
  inFlight: InFlight[] = [];
  /** Broken links, as `from>to`. */
  readonly cut = new Set<string>();
  lossRate = 0;
  duplicateRate = 0;
  delayMs: () => number = () => 1;
  writeMs: () => number = () => 0;
  readonly options: RaftOptions;
  /** Called after every step of a node. */
  check: (node: SimNode) => void = () => {};
  /** Called for every message that is sent. */
  watch: (from: NodeId, to: NodeId, message: RaftMessage) => void = () => {};
  /** Latency of a snapshot, and of its reply. */
  snapshotMs: () => number = () => 5;
  #events: { readonly atMs: number; readonly run: () => void }[] = [];

  constructor(count: number, seed = 1, options: Partial<RaftOptions> = {}) {
    this.rng = new SeededRng(seed);
    this.options = raftOptions({ ...TEST_TIMES, ...options });
    const bootstrap = members(count);
    for (const { id } of bootstrap.members) this.add(id, bootstrap);
  }

  /** Adds a node with an empty disk. Without a membership it waits for a leader. */
  add(id: NodeId, membership: Membership = NO_MEMBERSHIP): SimNode {
    const node = new SimNode(id, membership);
    this.nodes.set(id, node);
    this.boot(node);
    return node;
  }

  boot(node: SimNode): void {
    node.log.crash();
    node.log.hold();
    node.writes = [];
    node.reads = [];
    node.up = true;
    node.generation++;
    node.core = new RaftCore({
      id: node.id,
      options: this.options,
      rng: new SeededRng(Math.floor(this.rng.next() * 2 ** 31)),
      log: node.log,
      hardState: node.log.hardState(),
      applied: node.appliedPosition,
      membership: node.membership,
      repairPoint: node.log.repairPoint(),
      nowMs: this.nowMs,
    });
    this.drain(node);
  }

  /** Crashes a node: unfinished writes, connections, and messages to it are lost; messages from it arrive. */
  crash(id: NodeId): void {
    const node = this.node(id);
    node.up = false;
    this.inFlight = this.inFlight.filter(({ to }) => to !== id);
    for (const other of this.nodes.values()) {
      if (!other.up || this.cut.has(`${id}>${other.id}`)) continue;
      other.core.peerDown(id, this.nowMs);
      this.drain(other);
    }
  }

  node(id: NodeId): SimNode {
    return this.nodes.get(id)!;
  }

  n(number: number): SimNode {
    return this.node(nodeId(number));
  }

  get leaders(): SimNode[] {
    return [...this.nodes.values()].filter((node) => node.up && node.core.status().role === "leader");
  }

  isolate(id: NodeId): void {
    for (const other of this.nodes.keys()) {
      this.cut.add(`${id}>${other}`);
      this.cut.add(`${other}>${id}`);
    }
  }

  heal(): void {
    this.cut.clear();
    this.lossRate = 0;
    this.duplicateRate = 0;
  }

  /** Handles the output of the core, as the shell does. */
  drain(node: SimNode): void {
    while (node.core.hasReady) {
      const ready = node.core.takeReady();
      if (ready.write !== undefined) {
        const { seq, entries, hardState } = ready.write;
        void node.log.append(hardState === undefined ? { entries } : { entries, hardState });
        // Writes become durable in order.
        node.writes.push({ seq, atMs: Math.max(node.writes.at(-1)?.atMs ?? 0, this.nowMs + this.writeMs()) });
      }
      for (const { to, message } of ready.messages) this.#post(node.id, to, message);
      node.reads.push(...ready.reads);
      for (const to of ready.snapshots) this.#sendSnapshot(node, to);
      if (ready.committed.length > 0) this.#apply(node, ready.committed);
      if (ready.markRepaired) {
        void node.log.markRepaired();
        node.core.repaired(this.nowMs);
      }
      if (this.writeMs() === 0) this.#finishWrites(node);
    }
    this.check(node);
  }

  #apply(node: SimNode, entries: readonly LogEntry[]): void {
    for (const { index, term, kind, payload } of entries) {
      const text = kind === ENTRY_KIND.command ? Buffer.from(payload).toString() : `(${kind})`;
      node.applied.push({ index, term, text });
      if (kind === ENTRY_KIND.membership) node.membership = decodeMembership(payload);
    }
    node.core.applied(entries.at(-1)!.index);
  }

  #finishWrites(node: SimNode): void {
    while (node.writes.length > 0 && node.writes[0]!.atMs <= this.nowMs) {
      const { seq } = node.writes.shift()!;
      node.log.syncOldest();
      node.core.stored(seq, this.nowMs);
    }
  }

  /** Sends a snapshot of the applied entries, as the shell does. Transfer and reply can both fail. */
  #sendSnapshot(from: SimNode, to: NodeId): void {
    const header = { term: from.core.status().term, position: from.appliedPosition, membership: from.membership };
    const applied = [...from.applied];
    const { generation } = from;
    const target = this.node(to);
    const broken = (): boolean => !target.up || this.#isBroken(from.id, to);
    const answer = (reply: SnapshotReply | null): void => {
      this.#after(() => {
        if (!from.up || from.generation !== generation) return;
        from.core.snapshotSent(to, this.#isBroken(to, from.id) ? null : reply, this.nowMs);
        this.drain(from);
      });
    };
    this.#after(() => {
      if (broken()) return answer(null);
      const refused = target.core.offerSnapshot(from.id, header, this.nowMs);
      this.drain(target);
      if (refused !== null) return answer(refused);
      const receiver = target.generation;
      this.#after(() => {
        if (target.generation !== receiver || !target.up) return answer(null);
        const reply = broken() ? target.core.snapshotFailed() : this.#install(target, header, applied);
        this.drain(target);
        answer(reply);
      });
    });
  }

  #install(node: SimNode, header: SnapshotHeader, applied: SimNode["applied"]): SnapshotReply {
    for (const write of node.writes.splice(0)) {
      node.log.syncOldest();
      node.core.stored(write.seq, this.nowMs);
    }
    node.applied = applied;
    node.membership = header.membership;
    void node.log.reset(header.position);
    return node.core.snapshotInstalled(header, this.nowMs);
  }

  #isBroken(from: NodeId, to: NodeId): boolean {
    return this.cut.has(`${from}>${to}`) || this.rng.next() < this.lossRate;
  }

  #after(run: () => void): void {
    this.#events.push({ atMs: this.nowMs + this.snapshotMs(), run });
  }

  #post(from: NodeId, to: NodeId, message: RaftMessage): void {
    this.watch(from, to, message);
    if (this.cut.has(`${from}>${to}`) || this.rng.next() < this.lossRate) return;
    const copies = this.rng.next() < this.duplicateRate ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      this.inFlight.push({ from, to, message, atMs: this.nowMs + this.delayMs() });
    }
  }

  /** Delivers a message to a node at once. */
  deliver(from: NodeId, to: NodeId, message: RaftMessage): void {
    const node = this.node(to);
    if (node === undefined || !node.up) return;
    node.core.step(from, message, this.nowMs);
    this.drain(node);
  }

  /** Advances the time and handles messages, writes, and ticks in order. */
  run(ms: number, until: () => boolean = () => false): boolean {
    const end = this.nowMs + ms;
    while (this.nowMs <= end) {
      if (until()) return true;
      const next = this.#nextEventMs();
      if (next > end) break;
      this.nowMs = Math.max(this.nowMs, next);
      this.#deliverDue();
      this.#runDue();
      for (const node of this.nodes.values()) {
        if (!node.up) continue;
        if (node.writes.some((write) => write.atMs <= this.nowMs)) this.#finishWrites(node);
        if (node.core.deadlineMs <= this.nowMs) node.core.tick(this.nowMs);
        this.drain(node);
      }
    }
    this.nowMs = Math.max(this.nowMs, end);
    return until();
  }

  #nextEventMs(): number {
    let next = Number.POSITIVE_INFINITY;
    for (const { atMs } of this.inFlight) next = Math.min(next, atMs);
    for (const { atMs } of this.#events) next = Math.min(next, atMs);
    for (const node of this.nodes.values()) {
      if (!node.up) continue;
      next = Math.min(next, node.core.deadlineMs, ...node.writes.map((write) => write.atMs));
    }
    return next;
  }

  #runDue(): void {
    const due = this.#events.filter((event) => event.atMs <= this.nowMs);
    this.#events = this.#events.filter((event) => event.atMs > this.nowMs);
    for (const { run } of due) run();
  }

  #deliverDue(): void {
    const due = this.inFlight.filter((item) => item.atMs <= this.nowMs);
    this.inFlight = this.inFlight.filter((item) => item.atMs > this.nowMs);
    for (const { from, to, message } of due) this.deliver(from, to, message);
  }

  /** Runs until there is exactly one leader with a committed entry. */
  elect(withinMs = 10_000): SimNode {
    const found = this.run(withinMs, () => this.leaders.length === 1 && this.leaders[0]!.core.status().commitIndex > 0);
    if (!found) throw new Error("no leader");
    return this.leaders[0]!;
  }

  propose(node: SimNode, text: string): { index: number; term: number } {
    const position = node.core.propose(Buffer.from(text));
    this.drain(node);
    return position;
  }

  /** Returns the log of a node as text, for comparisons: `index.term`. */
  logOf(node: SimNode): string {
    const { log } = node;
    const entries = log.lastIndex() < log.firstIndex() ? [] : log.read(log.firstIndex(), log.lastIndex(), 1e9);
    return entries.map((entry) => `${entry.index}.${entry.term}`).join(" ");
  }
}
