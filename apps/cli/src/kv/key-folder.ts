// Reads and writes a folder in which each file holds the value of one key.

import { mkdir, readdir, readFile, realpath, stat, writeFile } from "node:fs/promises";
import { dirname, isAbsolute, join, relative, sep } from "node:path";
import type { Value } from "@dister/client";
import { DisterError, LIMITS } from "@dister/types";
import { type ImportedKey, invalidInput, textOrBytes } from "./value.ts";

/** Throws unless the prefix ends with a slash. Without it, `shop` would also include the keys of `shopping/`. */
export function assertFolderPrefix(prefix: string): void {
  if (!prefix.endsWith("/")) throw invalidInput("--prefix", prefix || "none", "a prefix that ends with a slash");
}

/**
 * Yields a key for each file in a folder and its subfolders, except for Git's files.
 * @throws DisterError `DISTER_ERR_INVALID` if anything cannot be read. Skipping it would make `--prune` delete its key.
 */
export async function* readFolder(folder: string, prefix: string): AsyncGenerator<ImportedKey> {
  const { KeySchema, parseOrThrow } = await import("@dister/types/schemas");
  const root = await realpath(folder);
  async function* keysIn(path: string, start: string): AsyncGenerator<ImportedKey> {
    for (const entry of await readdir(path, { withFileTypes: true }).catch(fileError(path))) {
      if (isOfGit(entry.name)) continue;
      const child = join(path, entry.name);
      const key = start + entry.name;
      if (entry.isDirectory()) yield* keysIn(child, `${key}/`);
      else
        yield { key: parseOrThrow(KeySchema, key, "key"), value: await fileValue(root, child).catch(fileError(child)) };
    }
  }
  yield* keysIn(folder, prefix);
}

/**
 * Writes the value of a key to a new file, whose path within `folder` is `name`.
 * @throws DisterError `DISTER_ERR_INVALID` for a name that {@link readFolder} would not find again.
 */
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
  // Refuse links that lead out of the folder. Otherwise, a link in a pull request could import a secret file of this machine.
  const target = relative(root, await realpath(path));
  const isOutside = isAbsolute(target) || target.split(sep).some((part) => part === ".." || isOfGit(part));
  const stats = await stat(path);
  if (isOutside || !stats.isFile())
    throw invalidInput("file", path, "a regular file, or a link to one in the same folder");
  if (stats.size > LIMITS.valueBytesMax) throw invalidInput("file", path, `at most ${LIMITS.valueBytesMax} bytes`);
  return textOrBytes(await readFile(path));
}

/** Returns true for `.git`, and also for names such as `.gitignore`, `.gitkeep`, and `.github`. */
function isOfGit(name: string): boolean {
  return name.startsWith(".git");
}
