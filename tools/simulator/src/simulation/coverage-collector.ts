import type { CoreStatus } from "@dister/raft/internal";
import {
  type CommandOutcome,
  entryLogId,
  type LogEntry,
  type LogStore,
  type LogWrite,
  type Membership,
  type NodeId,
  type RaftMessage,
} from "@dister/types";
import { voterIds } from "@dister/types/internal";
import type { Facts } from "../invariants/facts.ts";
import type { Invariant } from "../invariants/invariant.ts";
import type { Coverage, CoverageGoal } from "./coverage.ts";
import { type LogSummary, termAt } from "./log-model.ts";
import type { Machine } from "./machine.ts";
import type { Process } from "./process.ts";

const STEP_DOWN_GOALS: Partial<Record<CoreStatus["reason"], CoverageGoal>> = {
  "lost touch with a majority": "leader stepped down without a majority",
  "local disk stalled": "leader stepped down because its disk hung",
  "replication stalled": "leader stepped down because replication stalled",
  "removed from the membership": "leader removed itself",
};

/** Detects the coverage goals that a run reaches. */
export class CoverageCollector implements Invariant {
  readonly name = "coverage";
  readonly #coverage: Coverage;
  readonly #facts: Facts;
  readonly #machines: ReadonlyMap<NodeId, Machine>;
  readonly #statuses = new Map<Process, CoreStatus>();
  /** Base index of the log when the process opened it. */
  readonly #initialBase = new Map<Process, number>();
  /** Index of the last snapshot that the process installed. */
  readonly #snapshotIndex = new Map<Process, number>();
  /** The last committed membership that was compared. */
  #previousMembership: { readonly index: number; readonly value: Membership };

  constructor(coverage: Coverage, facts: Facts, machines: ReadonlyMap<NodeId, Machine>) {
    this.#coverage = coverage;
    this.#facts = facts;
    this.#machines = machines;
    this.#previousMembership = facts.membership;
  }

  opened(process: Process, log: LogStore, found: LogSummary): void {
    if (process.machine.starts > 1) this.#coverage.reached("node restarted");
    if (log.recovery.tornBytes > 0) this.#coverage.reached("torn log recovered");
    if (log.repairPoint().index > 0) this.#coverage.reached("damaged log opened");
    this.#initialBase.set(process, found.base.index);
  }

  started(process: Process): void {
    const restored = process.state.restoredFrom().index;
    const isCompleted = restored > (this.#initialBase.get(process) ?? 0) && process.log.base().index === restored;
    if (isCompleted) this.#coverage.reached("snapshot installation completed after a restart");
  }

  restored(process: Process, { index }: { readonly index: number }): void {
    this.#snapshotIndex.set(process, index);
  }

  ended(process: Process): void {
    this.#statuses.delete(process);
    const isLast = [...this.#machines.values()].every((machine) => !machine.process?.isAlive);
    if (isLast && this.#machines.size > 1 && !process.machine.simulation.isOver)
      this.#coverage.reached("all nodes down at once");
  }

  appending(process: Process, { entries }: LogWrite): void {
    const from = entries[0]?.index;
    if (from === undefined || from > process.log.lastIndex()) return;
    this.#coverage.reached("log overwritten");
    for (let index = from; index <= process.log.lastIndex(); index++) {
      const term = process.log.termAt(index);
      if (term === undefined) continue;
      if (this.#facts.entry(index, term)?.membership) this.#coverage.reached("membership rolled back");
    }
  }

  applied(process: Process, entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void {
    const isRepeated = outcomes.some(
      (outcome, at) => outcome !== undefined && outcome.logId !== entryLogId(entries[at]!),
    );
    if (isRepeated && process.raft?.leader === process.machine.id) this.#coverage.reached("retried write applied once");
  }

  #isOnMajority(index: number, term: number): boolean {
    const voters = voterIds(this.#facts.membership.value);
    const holders = voters.filter((id) => {
      const model = this.#machines.get(id)?.model;
      return model && termAt(model.durable, index) === term;
    });
    return 2 * holders.length > voters.length;
  }

  received(process: Process, message: RaftMessage): void {
    if (message.type !== "voteReply" && message.type !== "appendReply") return;
    const { status } = process;
    // Only votes of an earlier term count. Each election can have votes that arrive after it was won.
    const isVote = message.type === "voteReply" && message.granted && !message.pre;
    if (isVote && message.asked < status.term) this.#coverage.reached("late vote ignored");
    if (message.type === "appendReply" && message.term < status.term)
      this.#coverage.reached("append reply of an earlier term");
  }

  stepped(process: Process, status: CoreStatus): void {
    const previous = this.#statuses.get(process);
    this.#statuses.set(process, status);
    if (previous === undefined) return;
    this.#roleChanged(process, previous, status);
    if (previous.damaged && !status.damaged) this.#coverage.reached("damaged log repaired");
    const isNewLog = status.firstIndex - 1 === this.#snapshotIndex.get(process);
    if (status.firstIndex > previous.firstIndex && !isNewLog) this.#coverage.reached("log compacted");
    if (status.role !== "leader") return;
    if (status.progress.some(({ damaged }) => damaged)) this.#coverage.reached("damaged peer probed");
    if (status.commitIndex > previous.commitIndex) {
      const isOlder = (process.log.termAt(previous.commitIndex + 1) ?? status.term) < status.term;
      if (isOlder) this.#coverage.reached("entry of an earlier term committed");
    }
    // As in Figure 8 (c) of the Raft paper: an entry of an earlier term is not committed just because a majority has
    // it.
    const next = status.commitIndex + 1;
    const term = process.log.termAt(next) ?? status.term;
    if (term < status.term && this.#isOnMajority(next, term))
      this.#coverage.reached("uncommitted entry of an earlier term on a majority");
    if (this.#facts.membership.index > this.#previousMembership.index) this.#membershipChanged();
  }

  #membershipChanged(): void {
    const previous = this.#previousMembership.value;
    this.#previousMembership = this.#facts.membership;
    this.#coverage.reached("membership changed");
    const current = new Map(this.#previousMembership.value.members.map(({ id, voter }) => [id, voter]));
    for (const { id, voter } of previous.members) {
      if (!current.has(id)) this.#coverage.reached("node removed");
      else if (current.get(id) && !voter) this.#coverage.reached("learner promoted");
      else if (!current.get(id) && voter) this.#coverage.reached("voter demoted");
    }
  }

  #roleChanged(process: Process, previous: CoreStatus, status: CoreStatus): void {
    if (previous.role !== "leader" && status.role === "leader") {
      this.#coverage.reached("leader elected");
      if (status.reason === "leadership was handed over") this.#coverage.reached("leadership transferred");
      const hasOtherLeader = [...this.#machines.values()].some(({ process: other }) => {
        return other?.raft && other !== process && other.status.role === "leader";
      });
      if (hasOtherLeader) this.#coverage.reached("two leaders at once");
    }
    if (previous.role === "leader" && status.role !== "leader") {
      this.#coverage.reached(STEP_DOWN_GOALS[status.reason] ?? "leader stepped down for a higher term");
    }
  }
}
