import type { ActualState, Goal } from "../state.ts";
import { settleCanary, settleStandby, startCanary, startComparison } from "./canary.ts";
import { type Action, Draft } from "./draft.ts";
import { stopFirst } from "./exclusive.ts";
import { promoteSuccessor, retireUnneeded, startSuccessors } from "./rolling.ts";
import { fillSlot, removeSurplus } from "./scale.ts";

/**
 * Returns the actions that bring the processes closer to the goal, in the order in which they must be carried out. It changes
 * none of its arguments.
 *
 * All rules apply in each pass, because the processes of versions with different strategies can exist together. The order of the
 * rules decides who gets the room for extra processes: first the canary, then the successors, and last a comparison.
 * @param actual - must have at least `desired.count` slots.
 */
export function plan(desired: Goal, actual: ActualState, nowMs: number): Action[] {
  const draft = new Draft(desired, actual, nowMs);
  settleCanary(draft);
  startCanary(draft);
  for (const slot of actual.slots) {
    settleStandby(draft, slot);
    retireUnneeded(draft, slot);
    promoteSuccessor(draft, slot);
    fillSlot(draft, slot);
  }
  removeSurplus(draft);
  stopFirst(draft);
  startSuccessors(draft);
  startComparison(draft);
  return draft.actions;
}
