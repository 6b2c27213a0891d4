// Runs `dister` and `disterd` as a user does, in a directory of their own.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type Child, type ChildOptions, WITHOUT_ROOT } from "@dister/testing/internal";
import { onTestFinished } from "vitest";
import { DISTER, ROOT, start } from "../programs.ts";

export const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  dister: DISTER,
  disterd: [process.execPath, join(ROOT, "apps/daemon/bin/disterd.js")],
};

/** The flags of a node that forms a cluster alone, on free ports. */
export const ALONE = "--MinNode=1 --RaftPort=0 --ReplPort=0 --ApiPort=0";

/** Creates a directory with the given files, which is removed at the end of the test. */
export function directoryWith(files: Readonly<Record<string, string>> = {}): string {
  const directory = mkdtempSync(join(tmpdir(), "dister-input-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text, { mode: 0o600 });
  }
  return directory;
}

/** Starts a line such as `dister kv ls`, whose words are separated by spaces. The process is killed at the end of the test. */
export function startLine(line: string, options: ChildOptions): Child {
  const [program = "", ...args] = line.split(" ");
  const prefix = line.startsWith("dister exec ") ? WITHOUT_ROOT : [];
  const child = start([...prefix, ...PROGRAMS[program]!, ...args], options);
  onTestFinished(async () => void (await child.signal("SIGKILL")));
  return child;
}
