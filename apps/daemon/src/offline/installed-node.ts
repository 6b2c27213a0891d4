// Lets the offline commands work on the node that is installed as a service, as messages name them: without options, and as root.

import { spawnSync } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { DisterError } from "@dister/types";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import type { ConfigSources } from "../config/config.ts";
import { dataDirectories } from "./data-directories.ts";

export const INSTALLED_CONFIG = "/etc/dister/dister.json";

/** True if a command names the installed configuration, or if neither its options nor the current directory name another node. */
export function meansInstalledNode({ cfg, env, flags }: ConfigSources, exists: (path: string) => boolean): boolean {
  const file = cfg ?? env["DISTER_CFG"];
  if (flags.has("savepath") || Object.keys(env).some((name) => name.toUpperCase() === "DISTER_SAVEPATH")) return false;
  if (file !== undefined) return resolve(file) === INSTALLED_CONFIG;
  const { directory, restoring, recovering } = dataDirectories(CONFIG_DEFAULTS.SavePath);
  return !["dister.json", directory, restoring, recovering].some((path) => exists(path)) && exists(INSTALLED_CONFIG);
}

/** Gives the files that root has written to the owner of `SavePath`, because the node runs as that user. */
export function handOverData(savePath: string): void {
  const path = resolve(dataDirectories(savePath).directory);
  if (process.getuid?.() !== 0 || !existsSync(path)) return;
  const { uid, gid } = statSync(savePath);
  if (uid === 0) return;
  // Unlike a walk by path, chown cannot be led out of the directory by a link that its owner plants meanwhile.
  const { status, error, stderr } = spawnSync("chown", ["-RP", `${uid}:${gid}`, path], { encoding: "utf8" });
  if (status === 0) return;
  throw new DisterError("DISTER_ERR_DISK", { operation: "chown", path, reason: error?.message ?? stderr.trim() });
}
