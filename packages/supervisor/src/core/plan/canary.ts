// The strategy `canary` adds two things to a rolling replacement, so that two versions can be compared side by side: one new process
// before the switch (the canary), and the last batch of old processes after it (the standbys).

import type { ProcessView, SlotView } from "../state.ts";
import type { Draft } from "./draft.ts";

/** Ends the role of a canary that is no longer wanted. At the switch it keeps running, and replaces the old process of its slot. */
export function settleCanary(draft: Draft): void {
  const [canary] = draft.withRole("canary");
  if (canary === undefined || canary.version === draft.desired.canary) return;
  if (canary.version === draft.desired.target) draft.assign(canary, "successor");
  else draft.retire(canary);
}

/** Starts a canary in the last slot, if a trial needs one. */
export function startCanary(draft: Draft): void {
  const version = draft.desired.canary;
  const slot = draft.keptSlots.at(-1);
  if (version === undefined || slot === undefined || draft.withRole("canary").length > 0) return;
  if (draft.canStartExtra(version) && draft.roomFor(version) > 0) draft.start(slot, { role: "canary", version });
}

/**
 * Whether an old process stays as a standby when its successor takes over. Older pages then keep working, and jobs keep being done
 * while a new worker without a check is still booting. A process that fails its check, or is starting after a crash, stays too,
 * because it may soon serve again.
 */
export function staysAsStandby(draft: Draft, old: ProcessView): boolean {
  if (draft.desired.target!.spec.program.strategy !== "canary") return false;
  if (!old.version.hasPassed || old.version.isTrial) return false;
  if (old.slot === 1 && draft.desired.count !== 1) return false;
  return isWantedAsStandby(draft, old) && isInLastBatch(draft, old);
}

/** Retires a standby that is no longer needed, or makes it the current process again after a rollback. */
export function settleStandby(draft: Draft, slot: SlotView): void {
  const { target } = draft.desired;
  const standby = draft.at(slot, "standby");
  const current = draft.at(slot, "current");
  if (standby === undefined) return;
  if (target === undefined) return draft.retire(standby);
  if (current?.version === target) {
    if (!isWantedAsStandby(draft, standby)) draft.retire(standby);
    return;
  }
  const isWorse = current?.state === "serving" && standby.state !== "serving";
  const isSuperseded = current?.version.isTrial === false && standby.version.spec.id !== target.spec.id;
  if (isWorse || isSuperseded) draft.retire(standby);
  else draft.assign(standby, "current");
}

/**
 * Whether this is the first slot, and the standbys of other slots take all the room for extra processes. The first slot's old
 * process must then leave before its new process starts, and the standbys serve in its place.
 */
export function isCrowdedOut(draft: Draft, slot: SlotView): boolean {
  if (slot.number !== 1 || draft.at(slot, "standby") !== undefined) return false;
  return draft.withRole("standby").length >= draft.maxSurge(draft.desired.target!);
}

/** Starts a standby of the former version in the last slot, if a comparison needs one and none is left. */
export function startComparison(draft: Draft): void {
  const { comparison: version, target } = draft.desired;
  const slot = draft.keptSlots.at(-1);
  if (version === undefined || slot === undefined || draft.isChanging) return;
  if (draft.at(slot, "current")?.state !== "serving" || draft.at(slot, "standby") !== undefined) return;
  const isRunning = draft.processes.some(
    (one) => one.role !== "retired" && !one.version.isTrial && isFormer(draft, one),
  );
  if (isRunning || !draft.canStartExtra(version) || draft.roomFor(target!) === 0) return;
  draft.start(slot, { role: "standby", version, number: Math.max(2, slot.number) });
}

function isWantedAsStandby(draft: Draft, process: ProcessView): boolean {
  const target = draft.desired.target!;
  return target.isTrial || isFormer(draft, process);
}

function isFormer({ desired }: Draft, { version }: ProcessView): boolean {
  return version.spec.id === desired.former?.spec.id;
}

/** Whether all other slots, apart from the first, can get their successors although this process keeps running. */
function isInLastBatch(draft: Draft, old: ProcessView): boolean {
  const others = draft.keptSlots.filter(({ number }) => number !== old.slot && number > 1);
  const waiting = others.filter((slot) => draft.isOutdated(slot) && draft.at(slot, "successor") === undefined);
  const doubled = others.filter((slot) => draft.at(slot, "standby") ?? draft.at(slot, "successor"));
  return waiting.length === 0 || waiting.length + doubled.length < draft.maxSurge(draft.desired.target!);
}
