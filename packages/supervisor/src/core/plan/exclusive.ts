// If the old or the new program is exclusive, the old processes stop first, and `fillSlot` starts the new processes when nothing is
// left of them. The machine serves nothing meanwhile, so machines take turns.

import type { Draft } from "./draft.ts";

/** Asks for this machine's turn, retires the outdated processes when the turn has come, and ends the turn afterwards. */
export function stopFirst(draft: Draft): void {
  const outdated = draft.slots.filter((slot) => draft.isOutdated(slot)).map((slot) => draft.at(slot, "current")!);
  const mustStopFirst = outdated.some(({ version }) => version.isExclusive || draft.desired.target!.isExclusive);
  if (!mustStopFirst) return finishTurn(draft);

  // Failing processes need no turn, because stopping them takes no healthy instance away.
  if (draft.turn === "taken" || outdated.every(({ state }) => state === "failing")) {
    for (const process of outdated) draft.retire(process);
  } else if (draft.turn === "none") {
    draft.requestTurn();
  }
}

function finishTurn(draft: Draft): void {
  const isExpecting = draft.desired.holdsRequests || draft.keptSlots.some((slot) => draft.isExpecting(slot));
  const isUnderWay = draft.turn === "taken" && isExpecting;
  if (draft.turn !== "none" && !isUnderWay) draft.endTurn();
}
