// Takes the place of `@dister/console` in the bundle of `disterd`.

import { fileURLToPath } from "node:url";

/** The bundler defines this URL, which may be relative to the bundle. */
declare const PAGE_FOLDER: string;

export function consoleFolder(): string {
  return fileURLToPath(new URL(PAGE_FOLDER, import.meta.url));
}
