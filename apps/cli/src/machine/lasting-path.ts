import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { isSea } from "node:sea";
import { pathProblem } from "@dister/types/internal/files";
import type { Program } from "../own-programs.ts";
import type { Io } from "../terminal/io.ts";
import { setupError } from "./setup-error.ts";

/** Returns the words with which a unit should start a program, also after an upgrade. */
export function lastingProgram([file, ...words]: Program, name: "dister" | "disterd", io: Pick<Io, "env">): Program {
  if (isSea()) return [lastingPath("dister", file, io), ...words];
  return [lastingPath("node", file, io), ...words.map((script) => lastingPath(name, script, io))];
}

/** @throws DisterError `DISTER_ERR_CONFIG` if this is the executable, and lies where a unit cannot see it, or not after a reboot. */
export function assertLastingExecutable(): void {
  if (isSea() && isTemporary(process.execPath))
    throw setupError(
      `a systemd unit cannot run ${process.execPath}: install it as /usr/local/bin/dister, and run that`,
    );
}

/** True for a path that may not outlast a session or a reboot, such as a link of fnm. */
function isTemporary(path: string): boolean {
  return /^\/(?:run|tmp|var\/tmp|dev\/shm)\//.test(path);
}

/**
 * Returns the path under which a unit should start a program. That is a link to it, if the `PATH` has one that only root can
 * change, because an upgrade of Node.js moves such a link, and then removes the directory that it has led to.
 * @param name - the name of the program in the `PATH`.
 */
function lastingPath(name: string, path: string, { env }: Pick<Io, "env">): string {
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
