// Stages and packs all packages once for all tests that install them.

import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { pack, type Staged, stage } from "../src/staged.ts";

/** The packages as they are published. Tests must not change these files. */
interface Released {
  /** The web address of the repository, as the manifests and READMEs name it. */
  readonly repository: string;
  /** The workspace from which the packages are published. */
  readonly workspace: string;
  readonly packages: readonly Staged[];
  readonly tarballDirectory: string;
  readonly tarballs: readonly string[];
}

declare module "vitest" {
  interface ProvidedContext {
    released: Released;
  }
}

/** Vitest calls this once before a run, and calls the returned function after the run. */
export default async function beforeTests(project: TestProject): Promise<(() => void) | undefined> {
  const installsPackages = (path: string) =>
    path.includes("/tools/release/test/") && /\.(e2e|deep)\.test\.ts$/.test(path);
  if (!project.vitest.state.getPaths().some(installsPackages)) return undefined;
  const repository = "https://example.invalid/dister";
  const work = mkdtempSync(join(tmpdir(), "dister-released-"));
  const workspace = join(work, "workspace");
  const tarballDirectory = join(work, "tarballs");
  for (const directory of [workspace, tarballDirectory]) mkdirSync(directory);
  const packages = await stage(workspace, repository);
  const tarballs = await pack(packages, tarballDirectory);
  project.provide("released", { repository, workspace, packages, tarballDirectory, tarballs });
  return () => rmSync(work, { recursive: true, force: true });
}
