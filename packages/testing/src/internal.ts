/** Helpers of dister's own tests: real processes, real ports, real time, and wrong arguments. They can change in any release. */

export { inlineFiles } from "./inline-files.ts";
export { type EdgeCall, faultsOfEdge, publicFunctions } from "./public-edge.ts";
export { RANDOM_NAMES, RandomCluster } from "./random-cluster.ts";
export { Child, type ChildOptions, type Ended, WITHOUT_ROOT } from "./system/child.ts";
export { hasProc, isLocalAddress, isRunning } from "./system/machine.ts";
export { isOpen, type ReservedPort, reservePort, reservePorts } from "./system/ports.ts";
export { removeTree } from "./system/remove-tree.ts";
export { sampleOf, sampleSize } from "./system/sample.ts";
export { SteadyClock } from "./system/steady-clock.ts";
export { eventually, until } from "./system/until.ts";
export { startCaddy, startNginx, WEB_SERVERS, type WebServer } from "./system/web-servers.ts";
export { withFlags } from "./system/with-flags.ts";
export { drawWrongCall, WRONG_VALUES, type WrongCall, worksOrIsRefused, wrongCalls } from "./wrong-values.ts";
