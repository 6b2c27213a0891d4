/** The command line of dister, for the tests of this repository. The published package contains only the programs. */

export { type RunOptions, run } from "./run.ts";
export { EXIT, type ExitCode } from "./terminal/exit-code.ts";
export type { Io } from "./terminal/io.ts";
