import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, readFileSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { DisterError } from "@dister/types";

export const exists = existsSync;

/** @throws DisterError `DISTER_ERR_DISK`. */
export function readText(path: string): string {
  return onDisk("read", path, () => readFileSync(path, "utf8"));
}

/** Creates a file, and its folder with mode 0700. @throws DisterError `DISTER_ERR_DISK`, also for an existing file. */
export function writeNew(path: string, text: string, mode: number): void {
  onDisk("write", path, () => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    write(path, text, mode);
  });
}

function write(path: string, text: string, mode: number): void {
  const file = openSync(path, "wx", mode);
  try {
    writeSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Runs a call of the file system. @throws DisterError `DISTER_ERR_DISK`. */
export function onDisk<T>(operation: string, path: string, run: () => T): T {
  try {
    return run();
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new DisterError("DISTER_ERR_DISK", { operation, path, reason: code ?? message }, { cause });
  }
}
