// The texts of the scripts in this directory. The build inlines them: see tools/build/src/scripts.ts.

import { readFileSync } from "node:fs";

export const GUARD: string = readFileSync(new URL("guard.sh", import.meta.url), "utf8");
export const REMOVE_DIRECTORY: string = readFileSync(new URL("remove-directory.sh", import.meta.url), "utf8");
