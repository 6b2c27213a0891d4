/** Waiting on a `Clock`. */

export { sleep } from "./sleep.ts";
export { untilTick } from "./until-tick.ts";
