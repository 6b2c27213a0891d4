import { spawn } from "node:child_process";
import { DAEMON_CONFIG, type Program } from "../own-programs.ts";
import { EXIT, type ExitCode } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";

/**
 * Runs a command of `disterd` on a stopped node or a file, in this terminal. Only `disterd` can read logs and databases.
 * @returns the exit code, after all output has been written.
 */
export function runDaemonCommand(args: readonly string[], io: Io, [file, ...words]: Program): Promise<ExitCode> {
  return new Promise((resolve, reject) => {
    const child = spawn(file, [...words, ...args], {
      env: { ...io.env },
      stdio: ["inherit", "pipe", "pipe"],
    });
    child.stdout.setEncoding("utf8").on("data", (text: string) => io.stdout.write(text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => io.stderr.write(text));
    child.on("error", (error) => reject(failed(error.message)));
    child.on("close", (code, signal) => {
      if (code === null) reject(failed(`killed by ${signal}`));
      else resolve(code === 0 ? EXIT.done : code === DAEMON_CONFIG ? EXIT.usage : EXIT.failed);
    });
  });
}

function failed(reason: string): CommandError {
  return new CommandError("DISTER_ERR_STOPPED", `disterd has stopped: ${reason}`, EXIT.failed);
}
