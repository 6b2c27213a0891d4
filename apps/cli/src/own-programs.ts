// How to start `dister` and `disterd` on this machine. In the npm package, each is a script that Node.js runs. The executable is
// one file, which is `disterd` if that is its first argument.

import { isSea } from "node:sea";
import { fileURLToPath } from "node:url";
import { PACKAGE_DIRECTORY } from "./version.ts";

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
