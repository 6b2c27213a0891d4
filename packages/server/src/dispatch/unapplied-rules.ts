import { decodeCommand } from "@dister/store";
import { changesAccess } from "@dister/store/internal";
import { ENTRY_KIND, LIMITS, type LogStore, type StateMachine } from "@dister/types";
import { LOG_START } from "@dister/types/internal";

interface UnappliedRulesParts {
  readonly log: Pick<LogStore, "lastIndex" | "termAt" | "read">;
  readonly state: Pick<StateMachine, "applied">;
}

/** Finds changes of tokens and roles among the entries that this node has stored but not applied. */
export class UnappliedRules {
  readonly #parts: UnappliedRulesParts;
  /** The log has been searched up to this entry. */
  #searched = LOG_START;
  /** The index of the last change of tokens or roles that the search has found; 0 for none. */
  #changeIndex = 0;

  constructor(parts: UnappliedRulesParts) {
    this.#parts = parts;
  }

  /** True if the log contains an unapplied change of tokens or roles. Other nodes may already have acknowledged that change. */
  exist(): boolean {
    const { log, state } = this.#parts;
    const applied = state.applied();
    if (this.#searched.index < applied.index || log.termAt(this.#searched.index) !== this.#searched.term) {
      this.#searched = applied;
      this.#changeIndex = 0;
    }
    while (this.#changeIndex <= applied.index && this.#searched.index < log.lastIndex()) {
      for (const entry of log.read(this.#searched.index + 1, log.lastIndex(), LIMITS.appendBytesMax)) {
        const isChange = entry.kind === ENTRY_KIND.command && changesAccess(decodeCommand(entry.payload).command);
        if (isChange) this.#changeIndex = entry.index;
        this.#searched = { index: entry.index, term: entry.term };
      }
    }
    return this.#changeIndex > applied.index;
  }
}
