import { existsSync, readFileSync } from "node:fs";
import { onDisk } from "@dister/types/internal/files";

export const exists = existsSync;

/** Reads a file as UTF-8 text. @throws DisterError `DISTER_ERR_DISK` if the file cannot be read. */
export function readText(path: string): string {
  return onDisk("read", path, () => readFileSync(path, "utf8"));
}
