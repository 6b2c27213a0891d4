import type { CoreStatus } from "@dister/raft/internal";
import { ENTRY_KIND, type LogWrite, type Membership } from "@dister/types";
import { decodeMembership } from "@dister/types/internal";
import { entryHash } from "../simulation/log-model.ts";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** An entry in the first log that contained it. */
export interface RecordedEntry {
  readonly hash: number;
  /** Term of the entry before it. */
  readonly previousTerm: number | undefined;
  readonly membership?: Membership;
}

/** Entries, commits, and memberships of the whole run, which the invariants share. Receives each event before them. */
export class Facts implements Invariant {
  readonly name = "facts";
  /** By index and term. */
  readonly entries = new Map<string, RecordedEntry>();
  /** Terms of all committed entries, by index. */
  readonly committedTerms: (number | undefined)[] = [];
  lastCommitted = 0;
  /**
   * Terms of the leaders that committed the entries, by index. A leader is the first node with the new commit index.
   */
  readonly commitTerms: number[] = [];
  /** Latest committed membership. */
  membership: { readonly index: number; readonly value: Membership };
  /** Highest index acknowledged to a client. */
  lastAcknowledged = 0;

  constructor(bootstrap: Membership) {
    this.membership = { index: 0, value: bootstrap };
  }

  entry(index: number, term: number): RecordedEntry | undefined {
    return this.entries.get(`${index} ${term}`);
  }

  appending(process: Process, { entries }: LogWrite): void {
    let previousTerm = entries.length > 0 ? process.log.termAt(entries[0]!.index - 1) : undefined;
    for (const entry of entries) {
      const key = `${entry.index} ${entry.term}`;
      if (!this.entries.has(key)) {
        const membership = entry.kind === ENTRY_KIND.membership ? decodeMembership(entry.payload) : undefined;
        const recorded = { hash: entryHash(entry), previousTerm };
        this.entries.set(key, membership === undefined ? recorded : { ...recorded, membership });
      }
      previousTerm = entry.term;
    }
  }

  stepped(process: Process, { commitIndex, appliedIndex, term: leaderTerm }: CoreStatus): void {
    for (let index = this.lastCommitted + 1; index <= commitIndex; index++) {
      this.commitTerms[index] = leaderTerm;
      const term = process.log.termAt(index);
      // After a snapshot, the terms of its entries are unknown.
      if (term === undefined && index <= appliedIndex) continue;
      this.committedTerms[index] = term;
      const membership = term === undefined ? undefined : this.entry(index, term)?.membership;
      if (membership !== undefined) this.membership = { index, value: membership };
    }
    this.lastCommitted = Math.max(this.lastCommitted, commitIndex);
  }
}
