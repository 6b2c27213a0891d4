import type { Clock } from "@dister/types";
import { accepts, checkFunction, checkNoSurplus } from "@dister/types/internal/arguments";
import { systemClock } from "@dister/types/system";
import { type NameLookup, systemLookup } from "./address-guard.ts";

/** The options of {@link sharedLookup}. */
export interface SharedLookupOptions {
  /** Default: the resolver of the system. */
  readonly lookup?: NameLookup;
  /** Measures whether a lookup has timed out. Default: the clock of the system. */
  readonly clock?: Pick<Clock, "nowMs">;
}

const checkOptions = accepts.fields<SharedLookupOptions>({
  lookup: accepts.optional(checkFunction),
  clock: accepts.optional(accepts.methods("nowMs")),
});

/** A lookup that takes longer than this to fail counts as timed out. A name that does not exist is reported faster. */
const TIMEOUT_MS = 1_000;

/**
 * Resolves names for many probes, so that a name with unresponsive DNS servers does not delay the others.
 *
 * The system resolves two names at a time, takes seconds to time out, and cannot cancel a lookup. So simultaneous
 * lookups of one name share the result, and names that timed out the last time are resolved one after the other, which
 * leaves capacity for the others.
 */
export function sharedLookup(options: SharedLookupOptions = {}, ...surplus: undefined[]): NameLookup {
  checkNoSurplus(surplus);
  checkOptions("options", options);
  const { lookup = systemLookup, clock = systemClock } = options;
  const pending = new Map<string, ReturnType<NameLookup>>();
  const timedOut = new Set<string>();
  let lastTimedOut: Promise<unknown> = Promise.resolve();

  const resolve: NameLookup = async (name) => {
    const startMs = clock.nowMs();
    try {
      const found = await lookup(name);
      timedOut.delete(name);
      return found;
    } catch (error) {
      if (clock.nowMs() - startMs < TIMEOUT_MS) timedOut.delete(name);
      else timedOut.add(name);
      throw error;
    }
  };
  const resolveInTurn: NameLookup = (name) => {
    const result = lastTimedOut.then(() => resolve(name));
    lastTimedOut = result.catch(() => undefined);
    return result;
  };
  return (name) =>
    pending.getOrInsertComputed(name, () =>
      (timedOut.has(name) ? resolveInTurn(name) : resolve(name)).finally(() => pending.delete(name)),
    );
}
