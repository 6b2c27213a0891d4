import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";

/**
 * Checks out a commit in a temporary directory, and installs its packages. Disposing of the result removes the directory.
 * @param commit - can also be the directory of an installed checkout, which is used as it is.
 */
export function checkOut(commit: string): Disposable & { readonly root: string } {
  if (existsSync(join(commit, "package.json"))) return { root: resolve(commit), [Symbol.dispose]() {} };
  const root = join(mkdtempSync(join(tmpdir(), "dister-bench-")), "checkout");
  execFileSync("git", ["worktree", "add", "--detach", root, commit], { stdio: "ignore" });
  execFileSync("pnpm", ["install", "--frozen-lockfile"], { cwd: root, stdio: "ignore" });
  return {
    root,
    [Symbol.dispose]() {
      execFileSync("git", ["worktree", "remove", "--force", root]);
      rmSync(dirname(root), { recursive: true, force: true });
    },
  };
}
