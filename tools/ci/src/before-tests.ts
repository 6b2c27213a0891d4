import { relative, sep } from "node:path";
import { ROOT, rebuildCli, rebuildDaemon } from "@dister/build";
import type { TestProject } from "vitest/node";

/** The packages whose tests start each program. Only their tests depend on the sources of that program. */
const STARTING_CLI = ["cli", "chaos", "bench", "release", "e2e"];
const STARTING_DAEMON = ["daemon", ...STARTING_CLI];

/** Vitest calls this once before a run. It bundles the programs that the selected tests start. */
export default async function beforeTests({ vitest }: TestProject): Promise<void> {
  // Unit tests start neither program.
  const paths = vitest.state.getPaths().filter((path) => /\.(e2e|deep)\.test\.ts$/.test(path));
  const selected = new Set(paths.map((path) => relative(ROOT, path).split(sep)[1]));
  const isSelected = (name: string): boolean => selected.has(name);
  await Promise.all([
    STARTING_DAEMON.some(isSelected) && rebuildDaemon(),
    STARTING_CLI.some(isSelected) && rebuildCli(),
  ]);
}
