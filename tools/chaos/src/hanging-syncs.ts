// Loaded into each daemon: while a file exists, syncs outside of the main thread do not start. Writes and reads still work.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import threads from "node:worker_threads";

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

/** The thread that writes the log gets its program as text, and loads no modules of the process. */
function withHangingSyncs(program: string, file: string): string {
  return `{
    const fs = process.getBuiltinModule("node:fs");
    const sync = fs.fdatasyncSync;
    ${isHanging.toString()}
    fs.fdatasyncSync = (descriptor) => {
      while (isHanging(${JSON.stringify(file)})) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${RETRY_MS});
      sync(descriptor);
    };
  }${program}`;
}

if (path !== undefined) {
  threads.Worker = class extends threads.Worker {
    constructor(program: string | URL, options?: threads.WorkerOptions) {
      super(options?.eval ? withHangingSyncs(String(program), path!) : program, options);
    }
  };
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
