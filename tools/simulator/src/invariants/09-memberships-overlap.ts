import { ENTRY_KIND, type LogWrite, type Membership } from "@dister/types";
import { decodeMembership, voterIds } from "@dister/types/internal";
import type { Process } from "../simulation/process.ts";
import type { Facts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";

/**
 * Every majority of a new membership overlaps with every majority of the last committed one, and at most one change is
 * uncommitted.
 */
export class MembershipsOverlap implements Invariant {
  readonly name = "09-memberships-overlap";
  readonly #facts: Facts;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  appending(process: Process, { entries }: LogWrite): void {
    for (const entry of entries) {
      if (entry.kind !== ENTRY_KIND.membership || process.status.role !== "leader") continue;
      if (entry.term !== process.status.term) continue;
      const membership = decodeMembership(entry.payload);
      const committed = this.#facts.membership;
      if (haveDisjointMajorities(membership, committed.value)) {
        const newVoters = voterIds(membership).join();
        const committedVoters = voterIds(committed.value).join();
        throw new Error(`${process.name}: ${newVoters} and the committed ${committedVoters} have disjoint majorities`);
      }
      this.#assertOnlyChange(process, entry.index);
    }
  }

  #assertOnlyChange(process: Process, index: number): void {
    const from = Math.max(process.status.commitIndex + 1, process.log.firstIndex());
    if (from >= index || from > process.log.lastIndex()) return;
    const uncommitted = process.log.read(from, Math.min(index - 1, process.log.lastIndex()), 1e9);
    const other = uncommitted.find(({ kind }) => kind === ENTRY_KIND.membership);
    if (other !== undefined)
      throw new Error(`${process.name} has two uncommitted membership changes, at ${other.index} and ${index}`);
  }
}

/** True if a majority of one membership has no voter in common with a majority of the other. */
function haveDisjointMajorities(a: Membership, b: Membership): boolean {
  const as = new Set(voterIds(a));
  const bs = new Set(voterIds(b));
  const shared = [...as].filter((id) => bs.has(id)).length;
  const majority = (size: number): number => Math.floor(size / 2) + 1;
  const sharedNeeded = (size: number): number => Math.max(0, majority(size) - (size - shared));
  return sharedNeeded(as.size) + sharedNeeded(bs.size) <= shared;
}
