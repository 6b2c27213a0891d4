import type { CoreStatus } from "@dister/raft/internal";
import type { NodeId } from "@dister/types";

/** Maximum number of leaders in the history. Older ones are in the log files. */
const ENTRIES_MAX = 10;

/** One moment on the monotonic and the wall clock. */
export interface Timestamp {
  readonly nowMs: number;
  readonly wallMs: number;
}

/** The period in which one node was the leader, as observed by this node. */
export interface Leadership {
  readonly term: number;
  readonly leader: NodeId;
  /** Why the leader was elected. This is first the view of this node, and is later replaced by the leader's own report. */
  readonly reason: string;
  /** Start of the leadership, or when this node first observed it. */
  readonly since: Timestamp;
  /** When and why the leadership ended; null for the current leader. */
  readonly ended: { readonly at: Timestamp; readonly reason: string } | null;
}

/** A change of leader: the record of the leader that was lost, and that of the leader that was elected. Either can be null. */
export interface LeaderChange {
  readonly lost: Leadership | null;
  readonly elected: Leadership | null;
}

/** The last leaders, with the reasons for their election and loss. Kept in memory only. */
export class LeaderHistory {
  #entries: Leadership[] = [];
  readonly #startedAt: Timestamp;

  constructor(startedAt: Timestamp) {
    this.#startedAt = startedAt;
  }

  /** The current leadership; null without a leader. */
  get current(): Leadership | null {
    const last = this.#entries.at(-1);
    return last?.ended === null ? last : null;
  }

  /** Since when and why there is no leader; null if there is one. */
  get leaderless(): { readonly at: Timestamp; readonly reason: string } | null {
    const last = this.#entries.at(-1);
    return last === undefined ? { at: this.#startedAt, reason: "start" } : last.ended;
  }

  /** All recorded leaderships, newest first. */
  get all(): readonly Leadership[] {
    return [...this.#entries].reverse();
  }

  /**
   * Updates the history of leaders with a new Raft status, and returns the lost and the elected leader. Both are null if the
   * leader did not change.
   * @param endReason - why the previous leader was lost, if that differs from the reason in the status.
   */
  observe(
    { term, leader, reason }: Pick<CoreStatus, "term" | "leader" | "reason">,
    at: Timestamp,
    endReason: string = reason,
  ): LeaderChange {
    const { current } = this;
    // The same leader in a new term was elected again.
    if (current !== null && current.leader === leader && current.term === term) return { lost: null, elected: null };
    let lost: Leadership | null = null;
    if (current !== null) {
      lost = { ...current, ended: { at, reason: endReason } };
      this.#entries[this.#entries.length - 1] = lost;
    }
    if (leader === null) return { lost, elected: null };
    const elected = { term, leader, reason, since: at, ended: null };
    this.#entries = [...this.#entries, elected].slice(-ENTRIES_MAX);
    return { lost, elected };
  }

  /** Corrects the record of why and when a leader was elected, with the values that this leader has reported itself. */
  amend(report: {
    readonly term: number;
    readonly leader: NodeId;
    readonly reason: string;
    readonly since: Timestamp;
  }): void {
    this.#entries = this.#entries.map((one) => {
      const isMatch = one.term === report.term && one.leader === report.leader;
      return isMatch ? { ...one, reason: report.reason, since: report.since } : one;
    });
  }
}
