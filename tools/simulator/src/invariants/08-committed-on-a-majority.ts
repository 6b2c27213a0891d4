import type { CoreStatus } from "@dister/raft/internal";
import type { NodeId } from "@dister/types";
import { voterIds } from "@dister/types/internal";
import { termAt } from "../simulation/log-model.ts";
import type { Machine } from "../simulation/machine.ts";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** When a leader commits an entry, the durable logs of a majority of the voters contain it. */
export class CommittedOnMajority implements Invariant {
  readonly name = "08-committed-on-a-majority";
  readonly #machines: ReadonlyMap<NodeId, Machine>;
  readonly #commits = new Map<Process, { term: number; commit: number }>();

  constructor(machines: ReadonlyMap<NodeId, Machine>) {
    this.#machines = machines;
  }

  stepped(process: Process, { role, term, commitIndex, membership }: CoreStatus): void {
    if (role !== "leader") {
      this.#commits.delete(process);
      return;
    }
    const previous = this.#commits.get(process);
    this.#commits.set(process, { term, commit: commitIndex });
    if (previous?.term !== term || commitIndex <= previous.commit) return;
    const entryTerm = process.log.termAt(commitIndex);
    const voters = voterIds(membership);
    const holders = voters.filter((id) => this.#has(id, commitIndex, entryTerm));
    if (2 * holders.length > voters.length) return;
    throw new Error(
      `${process.name} committed ${commitIndex} of term ${entryTerm}; only ${holders.join()} of ${voters.join()} have it`,
    );
  }

  #has(id: NodeId, index: number, term: number | undefined): boolean {
    const machine = this.#machines.get(id);
    if (machine?.model === undefined || machine.model === null) return false;
    // Damaged entries were durable when they were acknowledged, and the node does not vote until its log is repaired.
    if (machine.damage !== "none") return true;
    const { durable } = machine.model;
    return index < durable.base.index || termAt(durable, index) === term;
  }
}
