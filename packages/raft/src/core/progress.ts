/**
 * How many times in a row a peer must reject entries that it has already acknowledged before the leader concludes that the peer
 * lost data.
 */
const LOSS_REJECTIONS = 3;

/**
 * The leader's view of how far the log is replicated to one peer. As in etcd, the peer is in one of three states:
 *
 * - `probe`: the leader does not know where the logs match, and sends one message at a time.
 * - `replicate`: the logs match, and the leader sends a window of messages without waiting for replies.
 * - `snapshot`: the peer needs compacted entries, and gets no entries until it has installed a snapshot.
 *
 * `next` is always above `match`. `match` never decreases, unless the peer reports a damaged log.
 */
export class Progress {
  /** Highest index known to be durable on the peer. */
  match = 0;
  /** Next index to send; always above `match`. */
  next: number;
  /** How the leader currently sends entries to the peer; the class comment describes the states. */
  state: "probe" | "replicate" | "snapshot" = "probe";
  /** In the probe state: true while the leader waits for the reply to its last message, or for a heartbeat reply. */
  paused = false;
  /** In the replicate state: the last index of each unacknowledged message, oldest first. */
  readonly inflight: number[] = [];
  /** Last commit index sent to the peer. */
  sentCommit = 0;
  /** Time of the last reply of the peer to a heartbeat. */
  activeMs: number;
  /**
   * The number of the newest heartbeat round that the peer has answered. These rounds confirm the leadership for linearizable
   * reads.
   */
  readRound = 0;
  /**
   * Since when the leader has been waiting for the peer to make progress with entries or a snapshot; infinity if no reply is
   * expected.
   */
  awaitedMs = Number.POSITIVE_INFINITY;
  /** When the peer last made progress, or when the leader sent a message while no other was unacknowledged. */
  progressMs: number;
  /** True if the peer was removed from the membership, but has not yet been told that its removal is committed. */
  leaving = false;
  /**
   * True if the peer has reported that its log is damaged. It does not count toward a majority until it sends normal replies
   * again.
   */
  damaged = false;
  /** Measures for how long a peer with a damaged log has kept up with the leader's log. */
  readonly catchUp = new CatchUpCounter();
  /** In the probe state: when the last message was sent, and the leader's last index and commit index at that time. */
  probed = { ms: Number.NEGATIVE_INFINITY, lastIndex: 0, commit: 0 };
  /** In the probe state: true if sending is paused because the peer has all entries. New entries end the pause. */
  isCaughtUp = false;
  /** In the probe state: true if the peer has rejected the current message, so that duplicates of the rejection are ignored. */
  isRejected = false;
  /** How many times in a row the peer has rejected entries that it had acknowledged; see {@link Progress.lostData}. */
  lossRejections = 0;

  constructor(next: number, nowMs: number) {
    this.next = next;
    this.activeMs = nowMs;
    this.progressMs = nowMs;
  }

  /**
   * The highest log index that the leader counts as stored on this peer when it computes the commit index; 0 if the peer's log is
   * damaged or has lost entries.
   */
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

  /** Marks the peer's log as damaged, and forgets which entries the peer had acknowledged. */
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

  /** In the probe state: pauses sending until there are new entries, or until the next heartbeat reply. */
  pause(): void {
    this.paused = true;
    this.isCaughtUp = true;
  }

  /** In the probe state: allows the next message to be sent. */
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

  /** Records that data is flowing between the leader and the peer, so that a slow transfer does not count as a stall. */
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
 * Counts for how many checks in a row a peer with a damaged log has kept up with the leader. The leader checks once per election
 * timeout. The peer has kept up if, since the previous check, it has reported all entries that the leader had at that check.
 */
export class CatchUpCounter {
  checks = 0;
  #lastIndex = Number.POSITIVE_INFINITY;
  #isReached = false;

  /** Records that the peer's log matches the leader's up to `index`. */
  matched(index: number): void {
    if (index >= this.#lastIndex) this.#isReached = true;
  }

  /**
   * Counts whether the peer has reached the index that the leader's log had at the previous call. If not, the count restarts at
   * 0.
   * @param lastIndex - last index of the leader's log, which the peer must reach by the next call.
   */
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
