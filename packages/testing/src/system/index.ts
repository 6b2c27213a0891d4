/** Helpers for tests that use real processes, real ports, and real time. */
export { Child, type ChildOptions, type Ended, WITHOUT_ROOT } from "./child.ts";
export { hasProc, isLocalAddress, isRunning } from "./machine.ts";
export { isOpen, type ReservedPort, reservePort, reservePorts } from "./ports.ts";
export { sampleOf, sampleSize } from "./sample.ts";
export { eventually, until } from "./until.ts";
export { withFlags } from "./with-flags.ts";
