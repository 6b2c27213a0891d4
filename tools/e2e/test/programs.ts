// Finds and runs the programs of end-to-end tests: `dister` itself, and programs that are installed on the machine.
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { Child, type ChildOptions } from "@dister/testing/system";

export const ROOT = join(import.meta.dirname, "../../..");
export const EXAMPLES = join(ROOT, "examples");
/** The command line that runs `dister`, from the bundle that is built before the tests. */
export const DISTER = [process.execPath, join(ROOT, "apps/cli/dist/dister.cjs")];

/** Servers are often installed in folders that only root has in its path. */
const PATH = [process.env["PATH"] ?? "", "/usr/sbin", "/usr/local/sbin"].join(delimiter);

export function isInstalled(program: string): boolean {
  return PATH.split(delimiter).some((folder) => existsSync(join(folder, program)));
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
