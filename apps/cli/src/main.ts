import { basename, relative } from "node:path";
import { ENDING_SIGNALS, type Io } from "./io.ts";
import { run } from "./run.ts";

/** The command that runs this program, for hints. */
function commandOf(script: string): string {
  if (script.includes("/_npx/") || script.includes("\\_npx\\")) return "npx dister";
  if (basename(script) === "dister") return "dister";
  const path = relative(process.cwd(), script);
  return `node ${path.startsWith("..") ? script : path}`;
}

const io: Io = {
  stdout: process.stdout,
  stderr: process.stderr,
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

// EPIPE: the reader, for example `head`, has closed the pipe. This is not an error.
process.stdout.on("error", (error: NodeJS.ErrnoException) => process.exit(error.code === "EPIPE" ? 0 : 1));

process.exitCode = await run(process.argv.slice(2), io);
