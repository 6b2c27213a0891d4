import { existsSync, readFileSync } from "node:fs";
import { decodeText } from "@dister/model/text";
import { onDisk } from "@dister/types/internal/files";

export const exists = existsSync;

/** @throws DisterError `DISTER_ERR_DISK` if the file cannot be read. */
export function readBytes(path: string): Uint8Array {
  return onDisk("read", path, () => readFileSync(path));
}

/** @throws DisterError `DISTER_ERR_DISK` if the file cannot be read, and `DISTER_ERR_INVALID` if it is not text. */
export function readText(path: string): string {
  return decodeText(readBytes(path), path);
}
