import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempDisposableSync, renameSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { ROOT } from "@dister/build";

/** The commit of 0.6.0. */
const COMMIT = "72ab91c29";

/** The built files of a release. */
export interface Release {
  readonly daemon: string;
  readonly cli: string;
  readonly library: string;
}

/** Builds the last release from its commit, with its own tools and libraries, unless the user's cache has it already. */
export async function lastRelease(): Promise<Release> {
  const cache = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "dister");
  const built = join(cache, `release-${COMMIT}`);
  if (!existsSync(built)) {
    mkdirSync(cache, { recursive: true });
    using work = mkdtempDisposableSync(join(cache, "building-"));
    const script = `
      git clone --quiet --no-checkout "$1" source && cd source && git checkout --quiet ${COMMIT}
      node tools/pnpm.mjs install --frozen-lockfile
      node tools/pnpm.mjs turbo run 'dister#build' '@dister/client#bundle'
      mkdir ../built && cp -R apps/cli/package.json apps/cli/bin apps/cli/dist packages/client/dist/index.cjs ../built`;
    // Without the directories that npm and pnpm add for a script, the release brings its own version of pnpm.
    const PATH = process.env["PATH"]!.split(":").filter((directory) => !directory.includes("node_modules"));
    const others = Object.entries(process.env).filter(([name]) => !/^p?npm_|^NODE_/.test(name));
    const env = { ...Object.fromEntries(others), PATH: PATH.join(":") };
    await promisify(execFile)("sh", ["-ec", script, "sh", ROOT], { cwd: work.path, env });
    renameSync(join(work.path, "built"), built);
  }
  return {
    daemon: join(built, "bin/disterd.js"),
    cli: join(built, "bin/dister.js"),
    library: join(built, "index.cjs"),
  };
}
