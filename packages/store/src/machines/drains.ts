// A machine is drained by itself, with its zone, or both. Each of the two drains starts and ends without changing the other.

import { hasOwnDrain } from "@dister/model/services";
import type { Machine } from "@dister/types/internal";

type Drainable = Pick<Machine, "mode" | "reason" | "zoneDrain">;

interface Drain {
  readonly reason?: string | undefined;
}

interface Drains {
  readonly own: Drain | undefined;
  readonly ofZone: Drain | undefined;
}

/** Returns a machine in which the given drains replace those of their kind. */
export function withDrains<Given extends Drainable>(old: Given, changes: Partial<Drains>): Given {
  const before: Drains = { own: hasOwnDrain(old) ? old : undefined, ofZone: old.zoneDrain };
  const { own, ofZone } = { ...before, ...changes };
  const { reason: _reason, zoneDrain: _zoneDrain, ...machine } = old;
  const shown = own ?? ofZone;
  return {
    ...machine,
    mode: shown === undefined ? "active" : "draining",
    ...(shown?.reason && { reason: shown.reason }),
    ...(ofZone && { zoneDrain: { reason: ofZone.reason ?? "", isOnlyDrain: own === undefined } }),
  } as Given;
}
