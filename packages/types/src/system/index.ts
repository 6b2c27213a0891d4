/** Clock, random numbers, Node.js version, and access to files. */

export { assertNodeVersion } from "./node-version.ts";
export { onDisk } from "./on-disk.ts";
export { assertPrivatePath, type PathTrust, pathProblem, readPrivateFile } from "./private-path.ts";
export { systemClock } from "./system-clock.ts";
export { systemRng } from "./system-rng.ts";
