/** Consecutive rejections of acknowledged entries that prove a loss of data. */
const LOSS_REJECTIONS = 3;

/** Replication progress of one peer, with the states of etcd: probe, replicate, snapshot. */
export class Progress {
  /** Highest index known to be durable on the peer. */
  match = 0;
  /** Next index to send; always above `match`. */
  next: number;
  /**
   * probe: one message at a time until the match is known; replicate: a window of unacknowledged messages; snapshot: no
   * messages until the snapshot is installed.
   */
  state: "probe" | "replicate" | "snapshot" = "probe";
  /** In probe: a message is unacknowledged; wait for its reply or a heartbeat reply. */
  paused = false;
  /** In replicate: last index of each unacknowledged message, oldest first. */
  readonly inflight: number[] = [];
  /** Last commit index sent to the peer. */
  sentCommit = 0;
  /** Time of the last reply of the peer to a heartbeat. */
  activeMs: number;
  /** Highest read round that the peer has confirmed. */
  readRound = 0;
  /** Start of the wait for entries or a snapshot to get any further; infinity if no reply is expected. */
  awaitedMs = Number.POSITIVE_INFINITY;
  /** Time of the last progress of the peer, or of the first message after an empty window. */
  progressMs: number;
  /** The peer is removed, but has not received the commit of its removal yet. */
  leaving = false;
  /** The log of the peer is damaged: the peer does not count until it sends normal replies again. */
  damaged = false;
  /** Catch-up of a peer with a damaged log. */
  readonly catchUp = new CatchUpCounter();
  /** In probe: time of the last message, with the last index and the commit index at that time. */
  probed = { ms: Number.NEGATIVE_INFINITY, lastIndex: 0, commit: 0 };
  /** In probe: paused because the peer has all entries; new entries resume it. */
  isCaughtUp = false;
  /** In probe: the current message was rejected; duplicate replies are ignored. */
  isRejected = false;
  /** Consecutive rejections of acknowledged entries, see {@link Progress.lostData}. */
  lossRejections = 0;

  constructor(next: number, nowMs: number) {
    this.next = next;
    this.activeMs = nowMs;
    this.progressMs = nowMs;
  }

  /** Highest index that counts towards the commit index. */
  get counted(): number {
    return this.damaged || this.lostData ? 0 : this.match;
  }

  /**
   * The peer lost acknowledged entries without detecting it, because its data was deleted or replaced by an old copy
   * (scenario R13). Late and duplicate rejections do not count.
   */
  get lostData(): boolean {
    return this.lossRejections >= LOSS_REJECTIONS;
  }

  /** Resets the acknowledged entries of a peer with a damaged log. */
  becomeDamaged(): void {
    if (!this.damaged) this.catchUp.reset();
    this.damaged = true;
    this.match = 0;
    this.sentCommit = 0;
  }

  becomeProbe(nowMs: number): void {
    this.state = "probe";
    this.paused = false;
    this.isCaughtUp = false;
    this.inflight.length = 0;
    this.next = this.match + 1;
    this.progressMs = nowMs;
  }

  becomeReplicate(nowMs: number): void {
    this.state = "replicate";
    this.paused = false;
    this.inflight.length = 0;
    this.next = this.match + 1;
    this.progressMs = nowMs;
  }

  /** In probe: pauses until there are new entries or the next heartbeat reply. */
  pause(): void {
    this.paused = true;
    this.isCaughtUp = true;
  }

  /** In probe: resumes. */
  resume(): void {
    this.paused = false;
    this.isCaughtUp = false;
  }

  becomeSnapshot(): void {
    this.state = "snapshot";
    this.paused = true;
    this.inflight.length = 0;
  }

  /** Returns true if an AppendEntries message can be sent now. */
  canSend(inflightMax: number): boolean {
    if (this.state === "snapshot") return false;
    return this.state === "probe" ? !this.paused : this.inflight.length < inflightMax;
  }

  sent(last: number): void {
    if (this.state === "probe") {
      this.paused = true;
      this.isCaughtUp = false;
      this.isRejected = false;
      return;
    }
    this.next = last + 1;
    this.inflight.push(last);
  }

  /** Records that data is moving between the leader and the peer, which is slow but not stalled. */
  moved(nowMs: number): void {
    this.progressMs = nowMs;
    this.awaitedMs = Math.max(this.awaitedMs, nowMs);
  }

  /** Records an acknowledgement; returns true if the peer has advanced. */
  acknowledged(index: number, nowMs: number): boolean {
    let done = 0;
    while (done < this.inflight.length && this.inflight[done]! <= index) done++;
    this.inflight.splice(0, done);
    this.damaged = false;
    this.lossRejections = 0;
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.progressMs = nowMs;
    return true;
  }
}

/**
 * Counts consecutive checks at which a peer with a damaged log had all entries up to the end of the leader's log at the
 * previous check. The leader checks once per election timeout; only a reply since the last check counts.
 */
export class CatchUpCounter {
  checks = 0;
  #lastIndex = Number.POSITIVE_INFINITY;
  #isReached = false;

  /** Records that the peer's log matches the leader's up to `index`. */
  matched(index: number): void {
    if (index >= this.#lastIndex) this.#isReached = true;
  }

  /** @param lastIndex - last index of the leader's log. */
  check(lastIndex: number): void {
    this.checks = this.#isReached ? this.checks + 1 : 0;
    this.#lastIndex = lastIndex;
    this.#isReached = false;
  }

  reset(): void {
    this.checks = 0;
    this.#lastIndex = Number.POSITIVE_INFINITY;
    this.#isReached = false;
  }
}
