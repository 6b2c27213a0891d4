import type { CoreStatus } from "@dister/raft/internal";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** A leader never overwrites or removes entries of its log (Raft figure 3). */
export class LeaderAppendOnly implements Invariant {
  readonly name = "02-leader-append-only";
  readonly #logEnds = new Map<Process, { term: number; last: number; lastTerm: number | undefined }>();

  stepped(process: Process, { role, term, lastIndex }: CoreStatus): void {
    if (role !== "leader") {
      this.#logEnds.delete(process);
      return;
    }
    const previous = this.#logEnds.get(process);
    if (previous?.term === term) {
      const isUnchanged = lastIndex >= previous.last && process.log.termAt(previous.last) === previous.lastTerm;
      if (!isUnchanged && process.log.base().index < previous.last) {
        throw new Error(`${process.name}, leader of term ${term}, has changed its log up to ${previous.last}`);
      }
    }
    // `lastIndex` of the status can be higher, because it includes entries that are not written yet.
    const last = process.log.lastIndex();
    this.#logEnds.set(process, { term, last, lastTerm: process.log.termAt(last) });
  }
}
