// Finds and runs the programs of end-to-end tests: `dister` itself, and programs that are installed on the machine.
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { Child, type ChildOptions } from "@dister/testing/internal";

export const ROOT = join(import.meta.dirname, "../../..");
export const EXAMPLES = join(ROOT, "examples");
/** The command line that runs `dister`, from the bundle that is built before the tests. */
export const DISTER = [process.execPath, join(ROOT, "apps/cli/dist/dister.cjs")];

/** Servers are often installed in directories that only root has in its path. */
const PATH = [process.env["PATH"] ?? "", "/usr/sbin", "/usr/local/sbin"].join(delimiter);

/** The path of the browser, if there is one. The headless shell is the same engine as Chromium, and needs much less CPU time. */
export const BROWSER: string | undefined = pathOf("chromium-headless-shell") ?? pathOf("chromium");

export function isInstalled(program: string): boolean {
  return pathOf(program) !== undefined;
}

function pathOf(program: string): string | undefined {
  return PATH.split(delimiter)
    .map((directory) => join(directory, program))
    .find((path) => existsSync(path));
}

export function start(command: readonly string[], options: ChildOptions = {}): Child {
  return new Child(command, { ...options, env: { PATH, ...options.env } });
}

/** Runs a program to its end, and returns its exit code and all its output. */
export async function outcomeOf(
  program: string,
  args: readonly string[],
): Promise<{ code: number | null; output: string }> {
  const child = start([program, ...args]);
  return { code: (await child.ended).code, output: child.output };
}
