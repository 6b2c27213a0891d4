import type { LogWrite } from "@dister/types";
import { entryHash } from "../simulation/log-model.ts";
import type { Process } from "../simulation/process.ts";
import type { Facts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";

/**
 * If two logs have an entry with the same index and term, they are equal up to that entry (Raft figure 3). Comparing
 * each entry and the term of the previous one is enough, by induction.
 */
export class LogMatching implements Invariant {
  readonly name = "03-log-matching";
  readonly #facts: Facts;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  appending(process: Process, { entries }: LogWrite): void {
    const first = entries[0];
    if (first === undefined) return;
    let previousTerm = process.log.termAt(first.index - 1);
    for (const entry of entries) {
      const { index, term } = entry;
      const recorded = this.#facts.entry(index, term)!;
      if (recorded.hash !== entryHash(entry))
        throw new Error(`${process.name} has a different entry ${index} of term ${term}`);
      if (recorded.previousTerm !== previousTerm) {
        const terms = `term ${previousTerm} on ${process.name}, but ${recorded.previousTerm} elsewhere`;
        throw new Error(`the entry before entry ${index} of term ${term} has ${terms}`);
      }
      previousTerm = term;
    }
  }
}
