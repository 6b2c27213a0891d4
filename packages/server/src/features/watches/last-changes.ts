import { lowerNameOf } from "@dister/model/watches";
import type { LogId, StateReader } from "@dister/types";
import type { WatchTarget } from "@dister/types/internal";

/**
 * Beyond this many names, the record starts again, so that the names of deleted services do not gather. It has room for the machines
 * of the largest cluster, and for half as many services.
 */
const NAMES_MAX = 15_000;

/**
 * Knows when a service or a machine with a given name has last changed. The watch of a quiet service can then continue from an old
 * log id without a search of the history, and even if the history no longer reaches back that far.
 */
export class LastChanges {
  readonly #byName = new Map<string, LogId>();
  /** Every change after this log id is recorded. */
  #sinceLogId: LogId;

  constructor(state: Pick<StateReader, "appliedLogId" | "onChange" | "onReset">) {
    this.#sinceLogId = state.appliedLogId();
    state.onReset((logId) => this.#restart(logId));
    state.onChange((event) => {
      const name = lowerNameOf(event);
      if (name !== undefined) this.#byName.set(name, event.logId);
      const isGap = event.type === "gap" && event.of === "service";
      if (isGap || this.#byName.size > NAMES_MAX) this.#restart(event.logId);
    });
  }

  /** True if the target is known not to have changed after a log id. */
  isUnchanged(target: WatchTarget, from: LogId): boolean {
    if (target.type !== "service" && target.type !== "named") return false;
    return from >= (this.#byName.get(target.name.toLowerCase()) ?? this.#sinceLogId);
  }

  #restart(logId: LogId): void {
    this.#byName.clear();
    this.#sinceLogId = logId;
  }
}
