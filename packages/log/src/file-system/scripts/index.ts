// The texts of the scripts in this directory. The build inlines them: see tools/build/src/scripts.ts.

import { readFileSync } from "node:fs";

export const WRITE_LOOP: string = readFileSync(new URL("write-loop.cjs", import.meta.url), "utf8");
