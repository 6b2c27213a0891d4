import { execFile } from "node:child_process";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { warn } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";

/** Git itself needs this many digits only for the largest repositories. */
const DIGITS = 12;

/**
 * Returns the commit that is checked out beside a file, as the name of a release. Warns about work that the machines cannot fetch.
 * @throws CommandError if there is none.
 */
export async function presentCommit(path: string, io: Io): Promise<string> {
  const git = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)("git", args, { cwd: dirname(path), env: io.env })).stdout.trim();
  const hash = await git("rev-parse", "--verify", "HEAD").catch(({ stderr, message }: Error & { stderr?: string }) => {
    const cause = (stderr || message).split("\n", 1)[0]!;
    throw usageError(
      printable(`there is no Git commit to deploy (${cause}). Name a release: dister deploy SERVICE RELEASE`),
    );
  });
  const commit = hash.slice(0, DIGITS);
  const [changes, remotes, branches] = await Promise.all([
    git("diff", "--name-only", "HEAD"),
    git("remote"),
    git("branch", "--remotes", "--contains", hash),
  ]);
  if (changes !== "") warn(io, `uncommitted changes to the code are not a part of ${commit}`);
  if (remotes !== "" && branches === "")
    warn(io, `${commit} is on no remote branch. If its fetch fails, push it first`);
  return commit;
}
