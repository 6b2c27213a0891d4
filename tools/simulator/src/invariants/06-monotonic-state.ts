import type { CoreStatus } from "@dister/raft/internal";
import type { LogStore } from "@dister/types";
import type { LogSummary } from "../simulation/log-model.ts";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** Term, commit index, and applied index never decrease while a node runs, nor their durable values across restarts. */
export class MonotonicState implements Invariant {
  readonly name = "06-nothing-goes-back";
  readonly #positions = new Map<Process, { term: number; commit: number; applied: number }>();

  opened({ machine, name }: Process, _log: LogStore, found: LogSummary): void {
    const previous = machine.model?.durable.hardState.term ?? 0;
    if (found.hardState.term < previous)
      throw new Error(`the durable term of ${name} decreased from ${previous} to ${found.hardState.term}`);
  }

  started({ machine, state, name }: Process): void {
    const applied = state.applied().index;
    if (applied < machine.durablyApplied.index) {
      throw new Error(
        `the durably applied index of ${name} decreased from ${machine.durablyApplied.index} to ${applied}`,
      );
    }
  }

  stepped(process: Process, { term, commitIndex: commit, appliedIndex: applied }: CoreStatus): void {
    const previous = this.#positions.get(process);
    if (previous !== undefined) {
      if (term < previous.term)
        throw new Error(`the term of ${process.name} decreased from ${previous.term} to ${term}`);
      if (commit < previous.commit)
        throw new Error(`the commit index of ${process.name} decreased from ${previous.commit} to ${commit}`);
      if (applied < previous.applied)
        throw new Error(`the applied index of ${process.name} decreased from ${previous.applied} to ${applied}`);
    }
    this.#positions.set(process, { term, commit, applied });
  }

  ended(process: Process): void {
    this.#positions.delete(process);
  }
}
