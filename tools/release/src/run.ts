import { execFile } from "node:child_process";
import { tmpdir } from "node:os";

/**
 * The environment of this process without what pnpm and npm set for scripts: with it, commands would act as parts of this
 * repository.
 */
export function environment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^p?npm_|^NODE_PATH$/.test(name)));
}

/**
 * Runs a command to its end; rejects with everything it printed when it fails.
 * @param env - added to `environment()`.
 */
export function run(
  command: string,
  args: readonly string[],
  directory: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const options = { cwd: directory, env: { ...environment(), ...env }, maxBuffer: 1 << 26 };
  return new Promise((resolve, reject) => {
    execFile(command, args, options, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${command} ${args.join(" ")} failed:\n${stdout}\n${stderr}`, { cause: error }));
    });
  });
}

/** Has npx fetch a package, unless it has it already; returns a PATH that begins with the directory of its commands. */
export async function pathWith(name: string): Promise<string> {
  const args = ["--yes", `--package=${name}`, "--", "node", "-p", "process.env.PATH"];
  return (await run("npx", args, tmpdir())).trim();
}
