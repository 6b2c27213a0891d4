/** The clock and the random numbers of Node.js, for the functions of dister that ask for them. */
export { systemClock } from "./system-clock.ts";
export { systemRng } from "./system-rng.ts";
