import { readFileSync } from "node:fs";

/** The directory of this package. It is the parent both of this source file's directory and of the bundle's directory. */
export const PACKAGE_DIRECTORY: URL = new URL("..", import.meta.url);

/** Version of this package. */
export const VERSION: string = (
  JSON.parse(readFileSync(new URL("package.json", PACKAGE_DIRECTORY), "utf8")) as { version: string }
).version;
