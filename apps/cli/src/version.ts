import { readFileSync } from "node:fs";

/** The folder of this package. It is the parent both of this source file's folder and of the bundle's folder. */
export const PACKAGE_FOLDER: URL = new URL("..", import.meta.url);

/** Version of this package. */
export const VERSION: string = (
  JSON.parse(readFileSync(new URL("package.json", PACKAGE_FOLDER), "utf8")) as { version: string }
).version;
