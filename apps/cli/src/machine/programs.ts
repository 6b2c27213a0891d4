// How to start `dister` and `disterd` on this machine. In the npm package, each is a script that Node.js runs. The executable is
// one file, which is `disterd` if that is its first argument.

import { isSea } from "node:sea";
import { fileURLToPath } from "node:url";
import type { Io } from "../terminal/io.ts";
import { PACKAGE_DIRECTORY } from "../version.ts";
import { isTemporary, lastingPath } from "./lasting-path.ts";
import { setupError } from "./machine.ts";

/** The words of a command line that come before the arguments of the program. */
export type Program = readonly [file: string, ...words: string[]];

/** Exit code of `disterd` for an invalid flag or configuration, and for a machine that cannot run it. */
export const DAEMON_CONFIG = 78;

export function cliProgram(): Program {
  return isSea() ? [process.execPath] : [process.execPath, process.argv[1]!];
}

/** @param script - another script than that of this package. */
export function daemonProgram(script?: string): Program {
  if (isSea()) return [process.execPath, "disterd"];
  return [process.execPath, script ?? fileURLToPath(new URL("bin/disterd.js", PACKAGE_DIRECTORY))];
}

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
