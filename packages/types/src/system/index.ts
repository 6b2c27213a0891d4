/** Access to the system: the clock, random numbers, the version of Node.js, and files. */

export { asBuffer } from "./as-buffer.ts";
export { bootId } from "./boot-id.ts";
export { guardedLogger } from "./given-logger.ts";
export { assertNodeVersion } from "./node-version.ts";
export { onDisk } from "./on-disk.ts";
export { assertPrivatePath, isReadableByAll, type PathTrust, pathProblem, readPrivateFile } from "./private-path.ts";
export { syncDirectory, syncDirectoryNow } from "./sync-directory.ts";
export { systemClock } from "./system-clock.ts";
export { systemRng } from "./system-rng.ts";
