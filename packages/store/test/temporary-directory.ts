import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A directory that is removed at the end of the test. */
export function temporaryDirectory() {
  const path = mkdtempSync(join(tmpdir(), "dister-store-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return { path, file: (name: string) => join(path, name) };
}
