// The texts of the scripts in this directory. The build inlines them: see tools/build/src/scripts.ts.

import { readFileSync } from "node:fs";

export const CLEANER: string = readFileSync(new URL("cleaner.cjs", import.meta.url), "utf8");
