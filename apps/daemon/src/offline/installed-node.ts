// Lets the offline commands work on the node that is installed as a service, as messages name them: without options, and as root.

import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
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

/**
 * If this process runs as root, it becomes the owner of `SavePath` for good, because the node runs as that user. The node can then
 * use all new files, and a link that its user has planted leads to nothing that only root may change.
 */
export function becomeOwnerOf(savePath: string): void {
  if (process.getuid?.() !== 0 || !existsSync(savePath)) return;
  const { uid, gid } = statSync(savePath);
  if (uid === 0) return;
  process.setgroups!([]);
  process.setgid!(gid);
  process.setuid!(uid);
}
