// The texts of the scripts in this directory. The build inlines them: see tools/build/src/scripts.ts.

import { readFileSync } from "node:fs";

export const CAN_CREATE: string = readFileSync(new URL("can-create.sh", import.meta.url), "utf8");
export const CLEAN_UP_UNIT: string = readFileSync(new URL("clean-up-unit.sh", import.meta.url), "utf8");
export const DRAIN_AT_SHUTDOWN: string = readFileSync(new URL("drain-at-shutdown.sh", import.meta.url), "utf8");
export const EMPTY_DIRECTORY: string = readFileSync(new URL("empty-directory.sh", import.meta.url), "utf8");
