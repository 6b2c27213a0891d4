/** Disk errors, durable files and directories, file locks, and the permissions of private files. */

export { diskError } from "./disk-error.ts";
export { takeKernelLock } from "./kernel-lock.ts";
export { onDisk } from "./on-disk.ts";
export { assertPrivatePath, isReadableByAll, type PathTrust, pathProblem, readPrivateFile } from "./private-path.ts";
export { replaceFile } from "./replace-file.ts";
export { restrictOutput } from "./restrict-output.ts";
export { syncDirectory, syncDirectoryNow } from "./sync-directory.ts";
