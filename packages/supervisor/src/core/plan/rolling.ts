// The strategy `rolling`: a successor starts beside each outdated process, in batches, and takes over when it passes its check.

import type { SlotView } from "../state.ts";
import { isCrowdedOut, staysAsStandby } from "./canary.ts";
import type { Draft } from "./draft.ts";

/** Starts successors for as many outdated processes as there is room for. */
export function startSuccessors(draft: Draft): void {
  const { target } = draft.desired;
  if (target === undefined || !draft.canStartExtra(target)) return;
  const waiting = slotsToReplace(draft);
  const [first] = waiting;
  if (first === undefined) return;
  const successor = { role: "successor", version: target } as const;
  for (const slot of waiting.slice(0, draft.roomFor(target))) draft.start(slot, successor);

  // A process that uses too much memory does not wait for room, because a canary or a standby can stay for a long time.
  const oversized = waiting.find((slot) => draft.at(slot, "current")!.isOversized);
  if (oversized !== undefined && draft.withRole("successor").length === 0) draft.start(oversized, successor);

  if (draft.at(first, "successor") === undefined && isCrowdedOut(draft, first)) makeRoom(draft, first);
}

/** Retires the first slot's process if a standby can serve in its place, and otherwise a standby. */
function makeRoom(draft: Draft, first: SlotView): void {
  const standbys = draft.withRole("standby");
  const hasStandIn = standbys.some(({ passesCheck }) => passesCheck);
  draft.retire(hasStandIn ? draft.at(first, "current")! : standbys[0]!);
}

/** Retires the processes of a slot that do not serve yet, and that a change of the target has made pointless. */
export function retireUnneeded(draft: Draft, slot: SlotView): void {
  const { target } = draft.desired;
  const current = draft.at(slot, "current");
  const successor = draft.at(slot, "successor");
  // If the successor is ready, `promoteSuccessor` decides about the current process, which may become a standby.
  if (current?.state === "starting" && current.version !== target && !successor?.passesCheck) draft.retire(current);
  if (successor === undefined) return;
  const isUpToDate = current?.role === "current" && !draft.isOutdated(slot);
  if (successor.version !== target || isUpToDate) draft.retire(successor);
}

/** Makes a successor the current process when it passes its check, or at once if its slot is empty. */
export function promoteSuccessor(draft: Draft, slot: SlotView): void {
  const successor = draft.at(slot, "successor");
  const old = draft.at(slot, "current");
  if (successor === undefined) return;
  if (old !== undefined) {
    if (!successor.passesCheck) return;
    if (staysAsStandby(draft, old)) draft.assign(old, "standby");
    else draft.retire(old);
  }
  draft.assign(successor, "current");
}

/** Returns the outdated slots without a successor. Those with a failing process come first, because replacing it costs nothing. */
function slotsToReplace(draft: Draft): SlotView[] {
  const waiting = draft.keptSlots.filter((slot) => draft.isOutdated(slot) && draft.at(slot, "successor") === undefined);
  const isFailing = (slot: SlotView): boolean => draft.at(slot, "current")!.state === "failing";
  return [...waiting.filter(isFailing), ...waiting.filter((slot) => !isFailing(slot))];
}
