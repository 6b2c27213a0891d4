import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "tsup";
import { page } from "../tsup.config.ts";

/** Builds the page into a temporary directory. */
export async function buildPage(): Promise<{ directory: string; remove(): void }> {
  const directory = mkdtempSync(join(tmpdir(), "dister-page-"));
  await build({ ...page(directory), config: false, silent: true });
  return { directory, remove: () => rmSync(directory, { recursive: true }) };
}
