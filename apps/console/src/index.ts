import { fileURLToPath } from "node:url";

/**
 * Absolute path of the folder with the built page: `index.html`, the files that it loads, and their compressed copies. In a
 * repository, it exists after a build.
 */
export function consoleFolder(): string {
  return fileURLToPath(new URL("../dist/page", import.meta.url));
}
