import {
  type ChunksFrom,
  DisterError,
  isDisterError,
  type LogEntry,
  type LogPosition,
  type LogStore,
  type Membership,
  type NodeId,
  type RaftMessage,
  type SnapshotOffer,
  type SnapshotReply,
} from "@dister/types";
import type { Freshness, SnapshotHeader } from "@dister/types/internal";
import { checkHexId, invalidArgument } from "@dister/types/internal/arguments";
import { AppliedWaiters } from "./applied-waiters.ts";
import { Compactor } from "./compactor.ts";
import { RaftCore } from "./core/core.ts";
import { assertCommands } from "./core/message-check.ts";
import { byPeer, type Ready } from "./core/ready.ts";
import type { CoreStatus } from "./core/status.ts";
import { Eraser } from "./eraser.ts";
import { MemberPeers } from "./member-peers.ts";
import {
  checkedCommand,
  checkResults,
  completeMembership,
  type NodeParts,
  type NodeSettings,
  partsOf,
  prepareAll,
  settingsOf,
} from "./node-arguments.ts";
import type { GivenMembership, RaftComponents, RaftNodeOptions } from "./node-options.ts";
import { CountedChunks, logTransfer, NO_OBSERVER, type RaftObserver, type SnapshotTransfer } from "./observer.ts";
import { PendingWork } from "./pending-work.ts";
import { type Applied, Proposals, unknownOutcome } from "./proposals.ts";
import { ReadBatches } from "./read-batches.ts";
import { RunningClock } from "./running-clock.ts";
import { Scrubber } from "./scrubber.ts";
import { SnapshotSender } from "./snapshot-sender.ts";
import { assertRecoverable, effectiveMembership, reconcileLogAndState } from "./start-state.ts";
import { StateAge } from "./state-age.ts";

/** Committed entries up to this size are applied in the same turn of the event loop. */
const SMALL_BATCH_BYTES = 32 * 1024;

/**
 * A running Raft node. The core makes all decisions, and this class does all I/O: one loop takes the output of the core, writes
 * to the log, sends messages, applies entries, and answers callers.
 *
 * A node runs until `stop` is called or a fatal error occurs. It then rejects all pending and new calls, and cannot be restarted.
 * At most one batch of entries is being applied at a time, and only a leader has waiting proposals. Every method refuses a wrong
 * argument with `DISTER_ERR_INVALID`, before it has any effect.
 */
export class RaftNode<R = unknown> {
  readonly id: NodeId;
  /** Age above which the state is stale, in milliseconds. */
  readonly staleMs: number;
  readonly #components: NodeParts<R>;
  readonly #options: NodeSettings<R>;
  readonly #core: RaftCore;
  /** The clock that the core uses. It stands still while this process is stalled. */
  readonly #clock: RunningClock;
  readonly #defer: (run: () => void) => void;
  readonly #proposals = new Proposals<R>();
  readonly #appliedWaiters = new AppliedWaiters();
  readonly #reads: ReadBatches;
  readonly #age: StateAge;
  readonly #observer: RaftObserver;
  readonly #compactor: Compactor;
  readonly #snapshotSender: SnapshotSender;
  readonly #scrubber: Scrubber;
  readonly #eraser: Eraser | undefined;
  readonly #work = new PendingWork((error) => this.#fail(error));
  readonly #peers: MemberPeers | undefined;
  /** Resolves when the newest log write has ended. */
  #writes: Promise<void> = Promise.resolve();
  /** Resolves when the newest batch of entries is applied. */
  #applying: Promise<void> = Promise.resolve();
  /** True if a run of `#runEffects`, which executes the output of the Raft core, is already scheduled. */
  #scheduled = false;
  #stopped = false;
  #status: CoreStatus;
  /** Last commit index reported to the observer. */
  #reportedCommit = 0;

  /**
   * Reconciles log and state machine, and starts the node.
   * @throws DisterError `DISTER_ERR_DAMAGED` if entries between state machine and log are missing; `DISTER_ERR_LOG_CORRUPT`
   *   if the log lost acknowledged entries and no other voter can have them.
   */
  static async start<R>(components: RaftComponents<R>, options: RaftNodeOptions<R>): Promise<RaftNode<R>> {
    const parts = partsOf(components);
    const settings = settingsOf(options);
    await reconcileLogAndState(parts.log, parts.stateMachine, parts.logger);
    return new RaftNode(parts, settings);
  }

  private constructor(components: NodeParts<R>, options: NodeSettings<R>) {
    const { log, stateMachine, clock, rng, logger, transport } = components;
    this.#components = components;
    this.#options = options;
    this.id = options.id;
    this.#observer = options.observer ?? NO_OBSERVER;
    this.#defer = components.defer;
    const { raft, compaction, scrub } = options;
    this.#clock = new RunningClock(clock, 2 * raft.heartbeatMs);
    this.#reads = new ReadBatches({
      clock,
      timeoutMs: 2 * raft.electionTimeoutMs,
      firstId: Math.floor(rng.next() * 2 ** 48),
      request: (id) => this.#input(() => this.#core.readIndex(id, this.#clock.nowMs())),
    });
    this.#age = new StateAge({ clock, options: raft, barrier: () => this.readBarrier() });
    this.staleMs = this.#age.staleMs;
    this.#snapshotSender = new SnapshotSender({
      log,
      stateMachine,
      transport,
      clock,
      logger,
      onTransfer: (transfer) => this.#reportTransfer(transfer),
      onChunk: this.#peerProgress,
    });
    this.#compactor = new Compactor({
      log,
      stateMachine,
      logger,
      options: compaction,
      heldFrom: () => this.#snapshotSender.heldFrom,
    });
    const fail = (error: unknown): void => this.#fail(error);
    this.#scrubber = new Scrubber({ log, stateMachine, clock, logger, options: scrub, fail });
    this.#core = new RaftCore({
      id: options.id,
      options: raft,
      rng,
      log,
      hardState: log.hardState(),
      applied: stateMachine.applied(),
      membership: effectiveMembership(stateMachine.membership(), options.bootstrapMembership),
      repairPoint: log.repairPoint(),
      nowMs: this.#clock.nowMs(),
    });
    this.#status = this.#clock.statusOf(this.#core.status());
    assertRecoverable(log, this.#status);
    transport.bind({
      message: (from, message) => this.#receive(from, message),
      peerUp: (peer) => {
        this.#observer.peerUp(peer);
        this.#input(() => this.#core.peerUp(this.#clock.nowMs()));
      },
      peerDown: (peer) => {
        this.#observer.peerDown(peer);
        this.#input(() => this.#peers?.disconnected(peer));
        this.#input(() => this.#core.peerDown(peer, this.#clock.nowMs()));
      },
      peerProgress: this.#peerProgress,
      snapshot: (from, offer, chunksFrom) => this.#receiveSnapshot(from, offer, chunksFrom),
    });
    if (options.connectsToMembers !== false) this.#peers = new MemberPeers(this.id, this.#core, transport);
    this.#scrubber.start();
    const { isPurge } = options;
    this.#eraser = isPurge && new Eraser({ ...components, isPurge, sender: this.#snapshotSender, work: this.#work });
    const { term, membership } = this.#status;
    // A new cluster has no leader to wait for, so its first member campaigns at once.
    if (term === 0 && membership.members.find(({ voter }) => voter)?.id === options.id) {
      this.#core.step(options.id, { type: "stand", term }, this.#clock.nowMs());
    }
    this.#schedule();
  }

  // ---- public API ----------------------------------------------------------------------------------------------------

  /** Returns the current status of this node. */
  status(): CoreStatus {
    return this.#clock.statusOf(this.#core.status(this.#clock.nowMs()));
  }

  /** Returns how current the applied state is; cheap enough for every read. */
  freshness(): Freshness {
    return this.#age.freshness(this.#core);
  }

  /** The known leader; null if there is none, and after this node has stopped. */
  get leader(): NodeId | null {
    return this.#stopped ? null : this.#core.leader;
  }

  /** The current term; cheaper than {@link RaftNode.status}. */
  get term(): number {
    return this.#core.term;
  }

  /** The current membership, which is set by the newest membership entry in the log, even if that entry is not committed. */
  get membership(): Membership {
    return this.#core.membership;
  }

  /**
   * Proposes a command; resolves when it is applied on this node, the leader.
   * @throws DisterError if the command is not appended: `DISTER_ERR_NOT_LEADER`, `DISTER_ERR_NO_LEADER`,
   *   `DISTER_ERR_TRANSFERRING`, `DISTER_ERR_BUSY`, `DISTER_ERR_TOO_LARGE`, `DISTER_ERR_INVALID`; if it may be
   *   committed: `DISTER_ERR_UNKNOWN_OUTCOME`.
   */
  propose(payload: Uint8Array): Promise<Applied<R>> {
    return this.#propose(() => this.#core.propose(checkedCommand(payload, this.#options.checkCommand)));
  }

  /**
   * Proposes several commands; resolves when all of them are applied on this node, the leader.
   * @param prepare - converts a payload before it is appended; it can reject the command with a DisterError.
   * @returns for each command its log index, or the error that prevented it from being appended.
   * @throws DisterError `DISTER_ERR_UNKNOWN_OUTCOME` if commands may be committed.
   */
  async proposeAll<Payload>(
    payloads: readonly Payload[],
    prepare: (payload: Payload) => Uint8Array,
  ): Promise<(number | DisterError)[]> {
    let last: LogPosition | undefined;
    const results = prepareAll(payloads, prepare).map((payload) => {
      if (!(payload instanceof Uint8Array)) return payload;
      try {
        last = this.#append(() => this.#core.propose(payload));
        return last.index;
      } catch (error) {
        if (!isDisterError(error)) throw error;
        return error;
      }
    });
    // Entries are applied in order, so it is enough to wait for the last one.
    if (last !== undefined) await this.#proposals.wait(last);
    return results;
  }

  /**
   * Changes the membership by at most one voter; resolves when the change is applied on this node.
   * @throws DisterError as {@link RaftNode.propose}, and `DISTER_ERR_MEMBERSHIP`, `DISTER_ERR_MEMBERSHIP_PENDING`.
   */
  async changeMembership(membership: GivenMembership): Promise<LogPosition> {
    return this.#propose(() => this.#core.changeMembership(completeMembership("membership", membership)));
  }

  #propose(append: () => LogPosition): Promise<Applied<R>> {
    try {
      return this.#proposals.wait(this.#append(append));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #append(append: () => LogPosition): LogPosition {
    this.#assertRunning();
    const position = append();
    this.#observer.proposed(position.index);
    this.#schedule();
    return position;
  }

  /**
   * Resolves when every write acknowledged before this call, on any node, is applied here. Reads from the state machine
   * are then linearizable.
   * @throws DisterError `DISTER_ERR_NO_LEADER`, `DISTER_ERR_TIMEOUT`, `DISTER_ERR_STOPPED`.
   */
  async readBarrier(): Promise<number> {
    this.#assertRunning();
    const confirm = this.#age.beginConfirmation();
    const index = await this.#reads.read();
    await this.whenApplied(index);
    confirm();
    return index;
  }

  /** Resolves when `index` is applied on this node. */
  whenApplied(index: number): Promise<void> {
    if (!Number.isInteger(index) || index < 0)
      return Promise.reject(invalidArgument("index", index, "an integer of at least 0"));
    if (this.#core.appliedIndex >= index) return Promise.resolve();
    if (this.#stopped) return Promise.reject(new DisterError("DISTER_ERR_STOPPED", { what: "the node" }));
    return this.#appliedWaiters.wait(index);
  }

  /** Starts a leadership transfer and returns its target, without waiting. Use `status` to see whether the transfer succeeded. */
  transferLeadership(to?: NodeId): NodeId {
    if (to !== undefined) checkHexId("to", to);
    this.#assertRunning();
    const target = this.#core.transferLeadership(to, this.#clock.nowMs());
    this.#schedule();
    return target;
  }

  /** Makes the applied state durable and compacts the log. */
  checkpoint(): Promise<void> {
    return this.#compactor.run();
  }

  /** Stops the node and rejects pending calls. Log, state machine, and transport stay open. */
  async stop(): Promise<void> {
    this.#input(() => this.#core.writeCommit());
    this.#runEffects();
    this.#halt();
    await this.#work.idle();
    await this.#writes;
    await this.#compactor.idle();
    await this.#scrubber.stop();
  }

  #halt(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#clock.stop();
    this.#age.stop();
    this.#snapshotSender.stop();
    void this.#scrubber.stop();
    this.#eraser?.stop();
    const stopped = (): DisterError => new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
    this.#proposals.rejectAll(unknownOutcome);
    this.#appliedWaiters.rejectAll(stopped);
    this.#reads.rejectAll(stopped);
  }

  #assertRunning(): void {
    if (this.#stopped) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
  }

  // ---- the loop ------------------------------------------------------------------------------------------------------

  /**
   * Passes a message from a peer to the Raft core.
   * @throws DisterError `DISTER_ERR_MESSAGE` for an invalid message; see `TransportReceiver.message`.
   */
  #receive(from: NodeId, message: RaftMessage): void {
    if (this.#stopped || !this.#isAccepted(from)) return;
    if (message.type === "append") assertCommands(message.entries, this.#options.checkCommand);
    this.#peers?.heardFrom(from, this.#options.addressOf);
    this.#input(() => this.#core.step(from, message, this.#clock.nowMs()));
  }

  readonly #peerProgress = (peer: NodeId): void =>
    this.#input(() => this.#core.peerProgress(peer, this.#clock.nowMs()));

  #isAccepted(from: NodeId): boolean {
    const { acceptsUnknown } = this.#options;
    if (acceptsUnknown === undefined || this.#core.isKnown(from)) return true;
    const answer: unknown = acceptsUnknown(from, this.#core.membership);
    // The promise of an asynchronous function would otherwise let every node in.
    if (typeof answer !== "boolean") this.#fail(invalidArgument("result of acceptsUnknown", answer, "true or false"));
    return answer === true;
  }

  /**
   * Runs a call to the Raft core, and schedules the execution of its output. `DISTER_ERR_MESSAGE` for an invalid message is
   * rethrown. Any other error, such as a failed assertion, stops the node.
   */
  #input(run: () => void): void {
    if (this.#stopped) return;
    try {
      run();
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_MESSAGE")) throw error;
      return this.#fail(error);
    }
    this.#schedule();
  }

  /**
   * Schedules the execution of the Raft core's output. It is deferred, so that all inputs of one turn of the event loop share one
   * log write, and one batch of messages per peer.
   */
  #schedule(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#defer(() => {
      this.#scheduled = false;
      this.#runEffects();
    });
  }

  #runEffects(): void {
    if (this.#stopped) return;
    try {
      if (this.#core.hasReady) this.#handle(this.#core.takeReady());
      if (this.#core.hasReady) this.#schedule();
      this.#setTimer();
    } catch (error) {
      this.#fail(error);
    }
  }

  #handle(ready: Ready): void {
    const { log, transport } = this.#components;
    const { write } = ready;
    if (write !== undefined) {
      this.#writes = log.append(write).then(
        () => this.#input(() => this.#core.stored(write.seq, this.#clock.nowMs())),
        (error: unknown) => this.#fail(error),
      );
    }
    for (const [to, messages] of byPeer(ready.messages)) transport.send(to, messages);
    const { commitIndex } = this.#core;
    if (commitIndex > this.#reportedCommit) this.#observer.committed(commitIndex);
    this.#reportedCommit = commitIndex;
    if (ready.committed.length > 0) {
      this.#applying = this.#apply(ready.committed);
      this.#work.start(this.#applying);
    }
    if (ready.markRepaired) this.#work.start(this.#markRepaired());
    for (const to of ready.snapshots) this.#work.start(this.#sendSnapshot(to));
    for (const { id, index } of ready.reads) this.#reads.completed(id, index);
    if (ready.stateChanged) this.#reportStatus();
  }

  async #markRepaired(): Promise<void> {
    const { log, logger } = this.#components;
    await log.markRepaired();
    logger.info("log repaired: this node votes again", { lastIndex: log.lastIndex() });
    this.#input(() => this.#core.repaired(this.#clock.nowMs()));
  }

  #reportStatus(): void {
    this.#status = this.#clock.statusOf(this.#core.status());
    this.#peers?.update();
    if (this.#status.role !== "leader") {
      this.#proposals.rejectAll(unknownOutcome);
    }
    if (this.#status.leader !== null) this.#age.refresh();
    this.#options.onStatus?.(this.#status);
  }

  async #apply(entries: readonly LogEntry[]): Promise<void> {
    const { stateMachine, clock } = this.#components;
    // Large entries block the event loop, so pending messages such as heartbeats are sent first.
    const bytes = entries.reduce((sum, { payload }) => sum + payload.length, 0);
    await (bytes > SMALL_BATCH_BYTES ? new Promise<void>((resolve) => this.#defer(resolve)) : Promise.resolve());
    if (this.#stopped) return;
    const sinceMs = clock.nowMs();
    const results = await stateMachine.apply(entries);
    checkResults(results, entries);
    this.#observer.applied(entries.length, clock.nowMs() - sinceMs);
    const last = entries.at(-1)!.index;
    this.#core.applied(last);
    this.#peers?.applied(entries);
    entries.forEach((entry, position) => {
      this.#proposals.resolve(entry, results[position]);
    });
    this.#options.onApplied?.(entries, results);
    this.#appliedWaiters.applied(last);
    this.#compactor.applied(entries, (error) => this.#fail(error));
    this.#eraser?.applied(entries);
    if (this.#core.hasReady) this.#schedule();
  }

  /**
   * Sets the timer for the core's next tick. The tick is deferred, so that messages that have already arrived are handled before
   * a timeout is detected.
   */
  #setTimer(): void {
    this.#clock.wakeAt(this.#core.deadlineMs, () => {
      this.#defer(() => this.#input(() => this.#core.tick(this.#clock.nowMs())));
    });
  }

  #fail(error: unknown): void {
    if (this.#stopped) return;
    this.#components.logger.error("the node stops itself", { error });
    this.#halt();
    this.#options.onFatal(error);
  }

  // ---- snapshots -----------------------------------------------------------------------------------------------------

  async #sendSnapshot(to: NodeId): Promise<void> {
    const reply = await this.#snapshotSender.send(to, () => {
      const { role, term } = this.#core.status();
      return role === "leader" ? term : null;
    });
    this.#input(() => this.#core.snapshotSent(to, reply, this.#clock.nowMs()));
  }

  #reportTransfer(transfer: SnapshotTransfer): void {
    this.#observer.snapshot(transfer);
    logTransfer(this.#components.logger, transfer);
  }

  async #receiveSnapshot(from: NodeId, offer: SnapshotOffer, chunksFrom: ChunksFrom): Promise<SnapshotReply> {
    const { clock } = this.#components;
    this.#assertRunning();
    if (!this.#isAccepted(from)) throw new DisterError("DISTER_ERR_MESSAGE", { reason: `${from} is not a member` });
    const refused = this.#core.offerSnapshot(from, offer, this.#clock.nowMs());
    // Start all pending writes of the core now, because the whole snapshot may have arrived already and could be installed before
    // them.
    do this.#runEffects();
    while (this.#core.hasReady && !this.#stopped);
    if (refused !== null) return refused;
    const chunks = new CountedChunks(chunksFrom);
    const sinceMs = clock.nowMs();
    const reply = await this.#takeSnapshot(from, offer, chunks.from);
    this.#reportTransfer({
      direction: "received",
      peer: from,
      index: offer.position.index,
      bytes: chunks.bytes,
      durationMs: clock.nowMs() - sinceMs,
      outcome: reply.ok ? "done" : "failed",
    });
    return reply;
  }

  async #takeSnapshot(
    from: NodeId,
    { content, ...header }: SnapshotOffer,
    chunksFrom: ChunksFrom,
  ): Promise<SnapshotReply> {
    const { stateMachine, log, logger } = this.#components;
    try {
      const sink = await stateMachine.restore(header.position, header.membership, content).catch((error: unknown) => {
        // A node that needs a snapshot applies no entry, so nothing else would notice that its state machine has stopped.
        if (isDisterError(error, "DISTER_ERR_STOPPED")) this.#fail(error);
        throw error;
      });
      const facts = { from, index: header.position.index, chunks: content.chunkCount, bytes: content.byteCount };
      logger.info("receiving a snapshot", { ...facts, here: sink.chunkCount });
      try {
        for await (const chunk of chunksFrom(sink.chunkCount)) await sink.write(chunk);
        // Earlier writes must end before the snapshot replaces log and state.
        await Promise.all([this.#writes, this.#applying]);
        this.#assertRunning();
        await this.#work.include(sink.commit());
      } catch (error) {
        // Received chunks remain for the next attempt.
        sink.suspend();
        throw error;
      }
    } catch (error) {
      logger.warn("receiving a snapshot failed", { from, error });
      this.#schedule();
      return this.#core.snapshotFailed();
    }
    return this.#work.include(this.#installSnapshot(header, log));
  }

  /** Resets the log to the installed snapshot. A failure stops the node, and the next start completes the reset. */
  async #installSnapshot(header: SnapshotHeader, log: LogStore): Promise<SnapshotReply> {
    try {
      await log.reset(header.position);
      const membership = effectiveMembership(header.membership, this.#options.bootstrapMembership);
      const reply = this.#core.snapshotInstalled({ ...header, membership }, this.#clock.nowMs());
      this.#options.onRestored?.(header.position);
      this.#appliedWaiters.applied(header.position.index);
      this.#schedule();
      return reply;
    } catch (error) {
      this.#fail(error);
      throw error;
    }
  }
}
