import { checkFields, checkNumber, invalidArgument } from "@dister/types/internal/arguments";

/** After a candidate becomes healthy, its weight grows linearly to the full weight. */
export interface SlowStart {
  /**
   * Milliseconds that a candidate takes to reach its full weight after it becomes healthy; above 0. If this is too long, new
   * candidates sit idle. If it is too short, they get the full load while their caches are cold.
   */
  readonly durationMs: number;
  /** Share of the weight at the beginning, 0.001 to 1; default 0.1. */
  readonly floor?: number | undefined;
}

export const SLOW_START_FLOOR = 0.1;

/** The number of steps in which a newly healthy candidate reaches its full weight. Weights are recomputed only once per step. */
export const SLOW_START_STEPS = 100;

/**
 * The current share of a candidate's weight: `floor` when it has just become healthy (or `healthySinceMs` is in the future),
 * 1 after `durationMs`; never decreases over time.
 */
export function slowStartShare(healthySinceMs: number | undefined, nowMs: number, slowStart: SlowStart): number {
  if (healthySinceMs === undefined) return 1;
  const floor = slowStart.floor ?? SLOW_START_FLOOR;
  const passed = (nowMs - healthySinceMs) / slowStart.durationMs;
  if (passed >= 1) return 1;
  return passed <= 0 ? floor : floor + (1 - floor) * passed;
}

/** @throws DisterError `DISTER_ERR_INVALID` naming `slowStart.durationMs` or `slowStart.floor`. */
export function checkSlowStart(slowStart: SlowStart): void {
  checkFields("slowStart", slowStart, ["durationMs", "floor"]);
  const { durationMs, floor } = slowStart;
  if (!(Number.isFinite(durationMs) && durationMs > 0)) {
    throw invalidArgument("slowStart.durationMs", durationMs, "a finite number of milliseconds above 0");
  }
  if (floor !== undefined) checkNumber("slowStart.floor", floor, 0.001, 1);
}
