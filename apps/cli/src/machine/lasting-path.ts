import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathProblem } from "@dister/types/internal/files";
import type { Io } from "../terminal/io.ts";

/** True for a path that may not outlast a session or a reboot, such as a link of fnm. */
export function isTemporary(path: string): boolean {
  return /^\/(?:run|tmp|var\/tmp|dev\/shm)\//.test(path);
}

/**
 * Returns the path under which a unit should start a program. That is a link to it, if the `PATH` has one that only root can
 * change, because an upgrade of Node.js moves such a link, and then removes the directory that it has led to.
 * @param name - the name of the program in the `PATH`.
 */
export function lastingPath(name: string, path: string, { env }: Pick<Io, "env">): string {
  const directories = [...(env["PATH"]?.split(":") ?? []), dirname(process.argv[1]!)];
  const leadsThere = (candidate: string): boolean => {
    try {
      return (
        realpathSync(candidate) === realpathSync(path) && pathProblem(candidate, { mustExist: true }) === undefined
      );
    } catch {
      return false;
    }
  };
  const candidates = directories.filter((directory) => directory.startsWith("/") && !isTemporary(directory));
  return candidates.map((directory) => join(directory, name)).find((one) => one !== path && leadsThere(one)) ?? path;
}
