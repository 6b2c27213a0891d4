import type { CoreStatus } from "@dister/raft/internal";
import type { Process } from "../simulation/process.ts";
import type { Facts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";

/**
 * A new leader has all entries that were committed in earlier terms (Raft figure 3). It may lack entries of later
 * terms: after a pause, delayed votes can make a node the leader of an old term.
 */
export class LeaderCompleteness implements Invariant {
  readonly name = "04-leader-completeness";
  readonly #facts: Facts;
  readonly #checked = new Set<number>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  stepped(process: Process, { role, term, appliedIndex }: CoreStatus): void {
    if (role !== "leader" || this.#checked.has(term)) return;
    this.#checked.add(term);
    const { committedTerms, commitTerms, lastCommitted } = this.#facts;
    // The last entry with a known term is enough, because of log matching. Applied entries are compared when they are
    // applied.
    for (let index = lastCommitted; index > Math.max(appliedIndex, process.log.base().index); index--) {
      const expectedTerm = committedTerms[index];
      if (expectedTerm === undefined || commitTerms[index]! >= term) continue;
      const actualTerm = process.log.termAt(index);
      if (actualTerm === expectedTerm) return;
      throw new Error(
        `${process.name} leads term ${term} with term ${actualTerm} at ${index}, but term ${expectedTerm} is committed`,
      );
    }
  }
}
