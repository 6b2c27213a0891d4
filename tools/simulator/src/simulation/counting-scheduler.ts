import { setImmediate as nextTurn } from "node:timers/promises";
import type { Scheduler } from "@dister/types";

const SLICES_PER_TURN = 100;

/** Divides work by the number of slices instead of time, so that runs are reproducible. One event runs in each pause. */
export function countingScheduler(): Scheduler {
  let slices = 0;
  return {
    get isBusy() {
      return ++slices % SLICES_PER_TURN === 0;
    },
    next: () => nextTurn(),
  };
}
