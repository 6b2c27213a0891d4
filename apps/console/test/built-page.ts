import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "tsup";
import { page } from "../tsup.config.ts";

/** Builds the page into a temporary folder. */
export async function buildPage(): Promise<{ folder: string; remove(): void }> {
  const folder = mkdtempSync(join(tmpdir(), "dister-page-"));
  await build({ ...page(folder), config: false, silent: true });
  return { folder, remove: () => rmSync(folder, { recursive: true }) };
}
