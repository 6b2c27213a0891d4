import { fileURLToPath } from "node:url";

/**
 * Absolute path of the directory with the built page: `index.html`, the files that it loads, and their compressed copies. In a
 * repository, it exists after a build.
 */
export function consoleDirectory(): string {
  return fileURLToPath(new URL("../dist/page", import.meta.url));
}
