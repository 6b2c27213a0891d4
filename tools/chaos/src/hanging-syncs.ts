// Loaded into each daemon: while a file exists, asynchronous syncs do not start. Writes and reads still work.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const RETRY_MS = 20;

const path = process.env["CHAOS_HANGING_SYNCS"];

/** Leaves a mark in the file, as evidence that the fault has an effect. */
function isHanging(file: string): boolean {
  if (!fs.existsSync(file)) return false;
  try {
    fs.writeFileSync(file, "delayed", { flag: "r+" });
    return true;
  } catch {
    // The fault has just ended.
    return false;
  }
}

if (path !== undefined) {
  for (const name of ["fsync", "fdatasync"] as const) {
    const sync = fs[name];
    const delayed = (descriptor: number, done: fs.NoParamCallback): void => {
      if (isHanging(path)) setTimeout(delayed, RETRY_MS, descriptor, done);
      else sync(descriptor, done);
    };
    Object.assign(fs, { [name]: delayed });
  }
  syncBuiltinESMExports();
}
