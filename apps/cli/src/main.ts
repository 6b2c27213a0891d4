import { fstatSync, writeFileSync, writeSync } from "node:fs";
import { basename, relative } from "node:path";
import { isSea } from "node:sea";
import { keepDebuggerClosed } from "@dister/daemon/internal";
import { restrictOutput } from "@dister/types/internal/files";
import { becomeUser, HELPER_ARGUMENT } from "./machine/as-user.ts";
import { run } from "./run.ts";
import { FROM_SSH, startPulse } from "./ssh/ssh.ts";
import { EXIT } from "./terminal/exit-code.ts";
import { ENDING_SIGNALS, type Io } from "./terminal/io.ts";
import { logFile } from "./terminal/log-file.ts";

/** The command that runs this program, for hints. */
function commandOf(script: string): string {
  // Here, `script` is the name as it was typed.
  if (isSea()) return script;
  if (script.includes("/_npx/") || script.includes("\\_npx\\")) return "npx dister";
  if (basename(script) === "dister") return "dister";
  const path = relative(process.cwd(), script);
  return `node ${path.startsWith("..") ? script : path}`;
}

const outputLost = new AbortController();

/** `process.stdout` does not report that only a part of a text has fit into a file. */
function writeToFile(text: string | Uint8Array): void {
  try {
    if (!outputLost.signal.aborted) writeFileSync(1, text);
  } catch (error) {
    outputLost.abort(error);
  }
}

function warnOfLostLines({ message }: Error): void {
  io.stderr.write(`dister: cannot write to standard output, lines are lost: ${message}\n`);
}

const isFile = (descriptor: number): boolean => fstatSync(descriptor).isFile();

const io: Io = {
  stdout: isFile(1) ? { write: writeToFile } : process.stdout,
  stdoutLog: isFile(1) ? logFile((bytes) => writeSync(1, bytes), warnOfLostLines) : process.stdout,
  outputLost: outputLost.signal,
  restrictOutput,
  stderr: isFile(2) ? logFile((bytes) => writeSync(2, bytes)) : process.stderr,
  // A getter, because opening standard input has side effects, such as draining a pipe.
  get stdin() {
    return process.stdin;
  },
  env: process.env,
  command: commandOf(process.argv[1] ?? "dister"),
  onSignal(listener, signals = ENDING_SIGNALS) {
    for (const signal of signals) process.on(signal, listener);
    return () => {
      for (const signal of signals) process.off(signal, listener);
    };
  },
};

// A failed output never ends a command halfway, and never hides its outcome.
process.stdout.on("error", (error) => outputLost.abort(error));
process.stderr.on("error", () => {});
process.once("beforeExit", () => {
  const error = outputLost.signal.reason as NodeJS.ErrnoException | undefined;
  // EPIPE: the reader, for example `head`, has closed the pipe. This is not an error.
  if (error === undefined || error.code === "EPIPE") return;
  const isDone = process.exitCode === EXIT.done;
  process.stderr.write(
    `ERROR: ${isDone ? "the command is done, but " : ""}the output could not be written: ${error.message}\n`,
  );
  if (isDone) process.exitCode = EXIT.outputLost;
});
keepDebuggerClosed();
// Scripts that rotate logs send this signal too. By default, it would end the process without a word.
process.on("SIGUSR2", () => {});

const argv = process.argv.slice(2);
// Windows would otherwise look for `git` and `ssh` in the present directory first, which can be a clone.
if (process.platform === "win32") process.env["NoDefaultCurrentDirectoryInExePath"] = "1";
if (argv[0] === FROM_SSH) startPulse();
void (argv[0] === HELPER_ARGUMENT ? becomeUser() : run(argv, io)).then((code) => (process.exitCode = code));
