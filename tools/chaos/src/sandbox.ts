import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { Freezer } from "./freezer.ts";

/** Set if this run has its own process and mount namespaces. */
const INSIDE = "CHAOS_SANDBOX";

/**
 * Namespaces for process ids and mounts: when this program ends, even by SIGKILL, all daemons and small disks end with it.
 * Without root, a user namespace provides the permissions, if the system allows it.
 */
const NAMESPACES = ["--mount", "--propagation=private", "--pid", "--fork", "--kill-child", "--mount-proc"];
const AS_ROOT = ["--user", "--map-root-user"];

/** True if mounts of this program are invisible to others and end with it. */
export function isInSandbox(): boolean {
  return process.env[INSIDE] !== undefined;
}

/**
 * Runs this program again in its own namespaces.
 * @returns its exit code, or undefined if this is the inner run already or the system allows no namespaces.
 */
export async function runInSandbox({ ownNetwork }: { ownNetwork: boolean }): Promise<number | undefined> {
  if (isInSandbox() || process.platform !== "linux") return undefined;
  const wanted = ownNetwork ? [...NAMESPACES, "--net"] : NAMESPACES;
  const flags = [wanted, [...AS_ROOT, ...wanted]].find(
    (tried) => spawnSync("unshare", [...tried, "true"], { stdio: "ignore" }).status === 0,
  );
  if (flags === undefined) return undefined;
  const freezer = new Freezer();
  const inner = spawn("unshare", [...flags, process.execPath, ...process.execArgv, ...process.argv.slice(1)], {
    stdio: "inherit",
    env: { ...process.env, ...freezer.environment, [INSIDE]: flags.includes("--user") ? "user" : "root" },
  });
  freezer.serve(inner.pid!);
  // Ctrl-C also reaches the inner run, which ends after its phase. A signal to this process alone ends everything immediately.
  process.on("SIGINT", () => {});
  process.on("SIGTERM", () => inner.kill("SIGKILL"));
  const [code] = (await once(inner, "close")) as [number | null];
  freezer.close();
  return code ?? 1;
}
