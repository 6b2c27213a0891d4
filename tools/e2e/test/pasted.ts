// Runs the commands that dister suggests, as a user does who pastes them into a shell.

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { DISTER } from "./programs.ts";

/** Texts that a shell, a terminal, or the command line could take for something else. */
export const AWKWARD_TEXTS = ["@/dev/null", "--json", "two\nlines\r\t!", `it's "$(echo a)" \`echo b\` \\n %s ü\u202E`];

/** Runs a line in `sh`, and returns its standard error and its exit code. */
export async function paste(line: string, env: Record<string, string>): Promise<{ code: number; stderr: string }> {
  const script = `dister() { "${DISTER.join('" "')}" "$@"; }\n${line}`;
  const running = promisify(execFile)("sh", ["-c", script], { env: { PATH: process.env["PATH"], ...env } });
  running.child.stdin!.end();
  return await running.then(
    ({ stderr }) => ({ code: 0, stderr }),
    ({ code, stderr }) => ({ code, stderr }),
  );
}
