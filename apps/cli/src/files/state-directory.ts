import { homedir } from "node:os";
import { join } from "node:path";
import type { Io } from "../terminal/io.ts";

/** Returns the directory in which `dister run` saves its state, unless `--state-dir` names one. systemd sets STATE_DIRECTORY. */
export function stateDirectory(env: Io["env"]): string {
  const stateHome = env["XDG_STATE_HOME"] || join(env["HOME"] || homedir(), ".local", "state");
  return env["STATE_DIRECTORY"]?.split(":")[0] || join(stateHome, "dister");
}
