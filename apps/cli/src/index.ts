/** The command line of dister, for use in another program or a test. */

export { type RunOptions, run } from "./run.ts";
export { EXIT, type ExitCode } from "./terminal/exit-code.ts";
export type { Io } from "./terminal/io.ts";
