/** The clock and the random numbers of Node.js, for the functions of dister that ask for them. */
export { systemClock } from "./system/system-clock.ts";
export { systemRng } from "./system/system-rng.ts";
