import { type Clock, DisterError, type Logger, type Timer } from "@dister/types";
import { untilTick } from "@dister/types/internal/timers";
import type { ObserverReport } from "../../peers/member-messages.ts";
import type { Peers } from "../../peers/peers.ts";

/** The interval at which a server passes heartbeats to the leader, in milliseconds. */
const COLLECT_MS = 100;
/** One call takes no further reports once it has this many results. */
const VOTES_MAX = 2_000;

interface HeardAgentsParts {
  readonly peers: Pick<Peers, "atLeader">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The check results of an agent, and the wait of its call. */
interface Report extends PromiseWithResolvers<void> {
  readonly agent: string;
  readonly votes: ObserverReport[];
  readonly isAll: boolean;
}

/**
 * Tells the leader which agents have sent a heartbeat to this member, and passes their check results on. The leader thus gets about
 * ten calls a second from each member, however many machines there are.
 *
 * `#timer` is set while heartbeats are collected, and until their call has ended. The agents of a failed call are dropped, because
 * each sends a new heartbeat within a second. Calls then continue, even without agents, until one succeeds.
 */
export class HeardAgents {
  readonly #parts: HeardAgentsParts;
  readonly #agents = new Set<string>();
  /** The reports that wait for the next call, oldest first. Each agent has at most one. */
  readonly #reports = new Map<string, Report>();
  /** The agents whose results the leader lacks, and which have not been told that. */
  readonly #wanted = new Set<string>();
  #timer: Timer | undefined;
  /** The start of the first call that has not succeeded; undefined if the last call has. */
  #unreportedSinceMs: number | undefined;
  #isLeaderWaiting = false;
  #isStopped = false;

  constructor(parts: HeardAgentsParts) {
    this.#parts = parts;
  }

  /** For how long calls to the leader have been failing, in milliseconds. It is 0 until one has failed. */
  get failingMs(): number {
    return this.#unreportedSinceMs === undefined ? 0 : this.#parts.clock.nowMs() - this.#unreportedSinceMs;
  }

  /** True if the last reply of a leader has said that it waits for machines or programs that may be dead. */
  get isLeaderWaiting(): boolean {
    return this.#isLeaderWaiting;
  }

  /** Plans a call, even if there is no heartbeat to pass on. */
  askLeader(): void {
    this.#plan();
  }

  add(agent: string): void {
    this.#agents.add(agent);
    this.#plan();
  }

  /**
   * Resolves when the leader has the results.
   * @throws DisterError `DISTER_ERR_BUSY` if an earlier report of the agent still waits, and the errors of a call to the leader.
   */
  async report(agent: string, votes: ObserverReport[], isAll: boolean): Promise<void> {
    if (this.#isStopped) throw stopped();
    if (this.#reports.has(agent)) throw new DisterError("DISTER_ERR_BUSY", { what: "reports of the agent", limit: 1 });
    const report = { agent, votes, isAll, ...Promise.withResolvers<void>() };
    this.#reports.set(agent, report);
    this.#plan();
    return report.promise;
  }

  /** True once for each time that the leader has asked for the results of an agent. */
  takeWanted(agent: string): boolean {
    return this.#wanted.delete(agent);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    for (const { reject } of this.#reports.values()) reject(stopped());
  }

  #plan(): void {
    const { clock } = this.#parts;
    if (!this.#isStopped) this.#timer ??= clock.setTimer(untilTick(clock, COLLECT_MS), () => void this.#call());
  }

  async #call(): Promise<void> {
    const { peers, clock, logger } = this.#parts;
    const agents = [...this.#agents];
    const taken = this.#takeReports();
    const startMs = clock.nowMs();
    this.#agents.clear();
    try {
      const reports = taken.map(({ agent, votes, isAll }) => ({ agent, votes, isAll }));
      const reply = await peers.atLeader("health.heartbeats", { agents, reports, asksForWait: true });
      const { wanted, isWaiting } = "wanted" in reply ? reply : { wanted: reply, isWaiting: false };
      this.#isLeaderWaiting = isWaiting;
      for (const agent of wanted) this.#wanted.add(agent);
      for (const { agent, isAll, resolve } of taken) {
        if (isAll) this.#wanted.delete(agent);
        resolve();
      }
      this.#unreportedSinceMs = undefined;
    } catch (error) {
      for (const { reject } of taken) reject(error);
      this.#unreportedSinceMs ??= startMs;
      logger.debug("cannot pass heartbeats to the leader, retrying", { error });
    }
    this.#timer = undefined;
    if (this.#agents.size + this.#reports.size > 0 || this.#unreportedSinceMs !== undefined) this.#plan();
  }

  #takeReports(): Report[] {
    const taken: Report[] = [];
    let voteCount = 0;
    for (const report of this.#reports.values()) {
      if (voteCount >= VOTES_MAX) break;
      this.#reports.delete(report.agent);
      taken.push(report);
      voteCount += report.votes.length;
    }
    return taken;
  }
}

function stopped(): DisterError {
  return new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
}
