import type { CommandOutcome, LogEntry } from "@dister/types";
import { entryHash } from "../simulation/log-model.ts";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** All nodes apply the same entry at an index, with the same outcome and state (Raft figure 3). */
export class StateMachineSafety implements Invariant {
  readonly name = "05-state-machine-safety";
  readonly #digests = new Map<number, number>();
  readonly #applied: { readonly entry: string; readonly outcome: string; readonly node: string }[] = [];

  applied(process: Process, entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void {
    entries.forEach((entry, at) => {
      const result = { entry: `${entry.term} ${entryHash(entry)}`, outcome: textOf(outcomes[at]), node: process.name };
      const first = this.#applied[entry.index];
      if (first === undefined) this.#applied[entry.index] = result;
      else if (first.entry !== result.entry) {
        throw new Error(`${first.node} and ${result.node} applied different entries at ${entry.index}`);
      } else if (first.outcome !== result.outcome) {
        throw new Error(
          `entry ${entry.index} has outcome ${first.outcome} on ${first.node}, but ${result.outcome} on ${result.node}`,
        );
      }
    });
    for (const { index, hash } of process.state.inner.digests()) {
      const first = this.#digests.get(index) ?? hash;
      this.#digests.set(index, first);
      if (first !== hash) throw new Error(`${process.name} has a different state at ${index}`);
    }
  }
}

function textOf(outcome: CommandOutcome | undefined): string {
  return outcome === undefined ? "" : `${outcome.logId}/${outcome.changed}/${outcome.error?.code ?? ""}`;
}
