import { existsSync, readFileSync } from "node:fs";
import { DisterError } from "@dister/types";

export const exists = existsSync;

/** @throws DisterError `DISTER_ERR_DISK`. */
export function readText(path: string): string {
  return onDisk("read", path, () => readFileSync(path, "utf8"));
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
