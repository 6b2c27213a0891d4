import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { DisterError } from "@dister/types";
import { assertNodeVersion } from "@dister/types/system";
import type { Io } from "../terminal/io.ts";
import { VERSION } from "../version.ts";

/** Not a dependency, because it includes a large database that other commands do not need. */
const DAEMON = `@dister/daemon@${VERSION}`;

/**
 * Path of the `disterd` script of the installed package, else of one that npx downloads.
 * @throws DisterError `DISTER_ERR_CONFIG` if there is none, or if this version of Node.js cannot run it.
 */
export async function daemonScript(io: Pick<Io, "env" | "stderr">): Promise<string> {
  assertNodeVersion();
  // After `npm start`, a clone has the daemon only as the neighbor of this package.
  const places = [import.meta.url, new URL("../../daemon/", import.meta.url)];
  const installed = places.map((place) => manifestSeenBy(createRequire(place))).find(Boolean);
  const manifest = installed ?? (await fetchManifest(io));
  const { bin } = JSON.parse(readFileSync(manifest, "utf8")) as { bin: { disterd: string } };
  const script = join(manifest, "..", bin.disterd);
  if (existsSync(script)) return script;
  throw missing(`@dister/daemon is incomplete: ${script} does not exist`);
}

function manifestSeenBy(require: NodeJS.Require): string | undefined {
  try {
    return require.resolve("@dister/daemon/package.json");
  } catch {
    return undefined;
  }
}

/** Lets npx install the daemon or find it in its cache, and locates it with the PATH that npx sets for its commands. */
async function fetchManifest({ env, stderr }: Pick<Io, "env" | "stderr">): Promise<string> {
  stderr.write(`downloading ${DAEMON}\n`);
  const args = ["--yes", `--package=${DAEMON}`, "--", "node", "-p", "process.env.PATH"];
  // In a folder such as /tmp, npx would use the packages and the .npmrc that another user has left there.
  const npx = promisify(execFile)("npx", args, { cwd: "/", env: { ...env }, shell: process.platform === "win32" });
  const { stdout } = await npx.catch((error: Error & { stderr?: string }) => {
    const reason = /^npm error (?!code )(.+)$/m.exec(error.stderr ?? "")?.[1] ?? error.message;
    throw missing(`cannot download ${DAEMON}: ${reason}; to install it yourself, run npm install ${DAEMON}`);
  });
  for (const folder of stdout.trim().split(delimiter)) {
    const manifest = manifestSeenBy(createRequire(join(folder, "disterd")));
    if (manifest) return manifest;
  }
  throw missing(`cannot find ${DAEMON} in the installation of npx`);
}

function missing(message: string): DisterError {
  return new DisterError("DISTER_ERR_CONFIG", {}, { message });
}
