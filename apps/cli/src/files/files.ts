import { existsSync, readFileSync } from "node:fs";
import { onDisk } from "@dister/types/system";

export const exists = existsSync;

/** @throws DisterError `DISTER_ERR_DISK`. */
export function readText(path: string): string {
  return onDisk("read", path, () => readFileSync(path, "utf8"));
}
