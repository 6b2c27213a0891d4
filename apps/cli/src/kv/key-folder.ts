// A folder in which each file is a key.

import { mkdir, readdir, readFile, realpath, stat, writeFile } from "node:fs/promises";
import { dirname, isAbsolute, join, relative, sep } from "node:path";
import type { Value } from "@dister/client";
import { DisterError, LIMITS } from "@dister/types";
import { KeySchema, parseOrThrow } from "@dister/types/schemas";
import { type ImportedKey, invalidInput, textOrBytes } from "./value.ts";

/** Without the slash, `shop` would include the keys of `shopping/`. */
export function assertFolderPrefix(prefix: string): void {
  if (!prefix.endsWith("/")) throw invalidInput("--prefix", prefix || "none", "a prefix that ends with a slash");
}

/**
 * Yields the files of a folder and its subfolders, except those of Git.
 * @throws DisterError `DISTER_ERR_INVALID` for anything that cannot be read: skipping it would prune its key.
 */
export async function* readFolder(folder: string, prefix: string): AsyncGenerator<ImportedKey> {
  const root = await realpath(folder);
  async function* keysIn(path: string, start: string): AsyncGenerator<ImportedKey> {
    for (const entry of await readdir(path, { withFileTypes: true }).catch(fileError(path))) {
      if (isOfGit(entry.name)) continue;
      const [child, key] = [join(path, entry.name), start + entry.name];
      if (entry.isDirectory()) yield* keysIn(child, `${key}/`);
      else
        yield { key: parseOrThrow(KeySchema, key, "key"), value: await fileValue(root, child).catch(fileError(child)) };
    }
  }
  yield* keysIn(folder, prefix);
}

/** @throws DisterError `DISTER_ERR_INVALID` for a name that {@link readFolder} would not find again. */
export async function writeKeyFile(folder: string, name: string, value: Value): Promise<void> {
  const parts = name.split("/");
  if (parts.some((part) => /^\.{0,2}$/.test(part) || part.includes(sep) || isOfGit(part))) {
    throw invalidInput(
      "key",
      name,
      "a name that a file can have",
      `the key ${name} cannot be used as the path of a file`,
    );
  }
  const path = join(folder, ...parts);
  await mkdir(dirname(path), { recursive: true }).catch(fileError(path));
  await writeFile(path, value, { flag: "wx" }).catch(fileError(path));
}

/** Returns a function that throws an error of the file system as `DISTER_ERR_INVALID`. */
export function fileError(path: string): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    throw error instanceof DisterError
      ? error
      : invalidInput("file", `${path} (${error.code})`, "a usable path", `cannot access ${path} (${error.code})`);
  };
}

async function fileValue(root: string, path: string): Promise<Value> {
  // A link in a pull request must not copy a secret of the machine that imports it.
  const target = relative(root, await realpath(path));
  const isOutside = isAbsolute(target) || target.split(sep).some((part) => part === ".." || isOfGit(part));
  const stats = await stat(path);
  if (isOutside || !stats.isFile())
    throw invalidInput("file", path, "a regular file, or a link to one in the same folder");
  if (stats.size > LIMITS.valueBytesMax) throw invalidInput("file", path, `at most ${LIMITS.valueBytesMax} bytes`);
  return textOrBytes(await readFile(path));
}

/** Also `.gitignore`, `.gitkeep`, and `.github`. */
function isOfGit(name: string): boolean {
  return name.startsWith(".git");
}
