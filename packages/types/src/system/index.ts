/** Clock, random numbers, Node.js version, and trusted paths of the process. */

export { assertNodeVersion } from "./node-version.ts";
export { assertPrivatePath, type PathTrust, pathProblem, readPrivateFile } from "./private-path.ts";
export { systemClock } from "./system-clock.ts";
export { systemRng } from "./system-rng.ts";
