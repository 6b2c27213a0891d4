// Builders for the tests of real processes and directories.

import { mkdtempSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { removeTree } from "@dister/testing/internal";
import { onTestFinished } from "vitest";
import { type LauncherOptions, type ProcessSpec, type Program, SystemLauncher } from "../src/index.ts";
import { PROGRAM } from "./stage.ts";

export const NEVER: AbortSignal = new AbortController().signal;

export function launcherOf(options: Partial<LauncherOptions> = {}, logged: string[] = []): SystemLauncher {
  const env = { PATH: process.env["PATH"], DISTER_TOKEN: "own-token" };
  return new SystemLauncher({ env, directory: "/", owner: "web", ...options }, (line) => logged.push(line));
}

/** Returns a version whose program is by default a worker that sleeps. */
export function specOf(program: Partial<Program>, variables: ProcessSpec["variables"] = {}): ProcessSpec {
  const worker = { ...PROGRAM, command: ["sleep", "600"], cwd: "/", port: "none", check: { type: "none" } } as const;
  return { id: "1", label: "#1", program: { ...worker, ...program }, variables };
}

/** Makes a directory that is removed after the test. Returns a function that gives the paths in it. */
export function temporaryDirectory(): (...names: string[]) => string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "dister-supervisor-")));
  onTestFinished(() => removeTree(root));
  return (...names) => join(root, ...names);
}
