import { fileURLToPath } from "node:url";
import { assertNodeVersion } from "@dister/types/internal/platform";
import { PACKAGE_DIRECTORY } from "../version.ts";

/**
 * Returns the path of the `disterd` script, which is part of this package.
 * @throws DisterError `DISTER_ERR_CONFIG` if this version of Node.js cannot run it.
 */
export function daemonScript(): string {
  assertNodeVersion();
  return fileURLToPath(new URL("bin/disterd.js", PACKAGE_DIRECTORY));
}
