import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

const require = createRequire(import.meta.url);

const MANIFESTS = {
  tsc: require.resolve("typescript-native/package.json"),
  tsup: require.resolve("tsup/package.json"),
};

/** Runs a tool in a directory, and throws if it fails. Windows cannot start the files in `node_modules/.bin` without a shell. */
export function runTool(tool: keyof typeof MANIFESTS, args: readonly string[], cwd: string): void {
  const manifest = MANIFESTS[tool];
  const script = join(dirname(manifest), require(manifest).bin[tool]);
  execFileSync(process.execPath, [script, ...args], { cwd, stdio: "inherit" });
}
