import { spawnSync } from "node:child_process";

const isInstalled = (program: string): boolean => spawnSync("/bin/sh", ["-c", 'command -v "$0"', program]).status === 0;

/** Ends the benchmark unless all these programs can be run. Call it before anything is started. */
export function requirePrograms(...programs: string[]): void {
  const missing = programs.filter((program) => !isInstalled(program));
  if (missing.length === 0) return;
  console.error(`This benchmark needs on the PATH: ${missing.join(", ")}`);
  process.exit(2);
}
