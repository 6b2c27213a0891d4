// Takes the place of `@dister/console` in the bundle of `disterd`.

import { fileURLToPath } from "node:url";

/** The page lies beside the bundle. */
export function consoleDirectory(): string {
  return fileURLToPath(new URL("page", import.meta.url));
}
