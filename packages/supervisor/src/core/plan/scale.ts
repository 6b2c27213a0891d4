// Keeps the number of processes at the count, whatever the strategy is.

import type { SlotView } from "../state.ts";
import { isCrowdedOut } from "./canary.ts";
import type { Draft } from "./draft.ts";

/** Starts the target in a kept slot that is empty, once the slot's backoff is over. */
export function fillSlot(draft: Draft, slot: SlotView): void {
  const { target, count } = draft.desired;
  if (target === undefined || slot.number > count || draft.at(slot, "current") !== undefined) return;
  if (draft.nowMs < slot.backoff.notBeforeMs || draft.isBlocked(target, slot)) return;
  if (isCrowdedOut(draft, slot) && draft.leaving.some(({ number }) => number === 1)) return;
  draft.start(slot, { role: "current", version: target });
}

/** Ends the surplus slots, once all kept slots have finished starting the target. Without a target, all slots are surplus. */
export function removeSurplus(draft: Draft): void {
  const { target, count } = draft.desired;
  const hasStarted = (slot: SlotView): boolean =>
    !draft.isPending(slot) && draft.at(slot, "current")!.version === target;
  if (draft.slots.length > count && draft.keptSlots.every(hasStarted)) draft.removeSurplusSlots();
}
