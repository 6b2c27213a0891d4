// Reads and writes a directory in which each file holds the value of one key.

import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, realpath, stat, unlink, writeFile } from "node:fs/promises";
import { isAbsolute, join, relative, sep } from "node:path";
import type { Value } from "@dister/client";
import { DisterError, LIMITS } from "@dister/types";
import { FLAGS_FILE, flagsText, parseFlags } from "./flags-file.ts";
import { type ImportedKey, invalidInput, textOrBytes } from "./value.ts";

/** In the directory `a`, the file with the value of the key `a`. */
const OWN_FILE = ".dister-value";
/** In the directory `a`, the file with the value of the key `a/`. */
const SLASH_FILE = ".dister-slash";
const FLAGS_BYTES_MAX = 256 * 1024 * 1024;

/** Throws unless the prefix ends with a slash. Without it, `shop` would also include the keys of `shopping/`. */
export function assertDirectoryPrefix(prefix: string): void {
  if (!prefix.endsWith("/")) throw invalidInput("--prefix", prefix || "none", "a prefix that ends with a slash");
}

/**
 * Yields a key for each file in a directory and its subdirectories, except for Git's files.
 * @throws DisterError `DISTER_ERR_INVALID` if anything cannot be read. Skipping it would make `--prune` delete its key.
 */
export async function* readDirectory(directory: string, prefix: string): AsyncGenerator<ImportedKey> {
  const { KeySchema, parseOrThrow } = await import("@dister/types/internal/schemas");
  const root = await realpath(directory);
  const flagsPath = join(directory, FLAGS_FILE);
  const flagsJson = existsSync(flagsPath)
    ? await fileValue(root, flagsPath, FLAGS_BYTES_MAX).catch(fileError(flagsPath))
    : "{}";
  const flags = await parseFlags(flagsPath, flagsJson);
  async function* keysIn(path: string, start: string): AsyncGenerator<ImportedKey> {
    for (const entry of await readdir(path, { withFileTypes: true }).catch(fileError(path))) {
      const child = join(path, entry.name);
      if (isOfGit(entry.name) || child === flagsPath) continue;
      const key = keyOfFile(start, entry.name, prefix);
      if (entry.isDirectory()) yield* keysIn(child, `${key}/`);
      else
        yield { key: parseOrThrow(KeySchema, key, "key"), value: await fileValue(root, child).catch(fileError(child)) };
    }
  }
  for await (const item of keysIn(directory, prefix)) {
    const name = item.key.slice(prefix.length);
    yield flags.has(name) ? { ...item, flags: flags.get(name)! } : item;
    flags.delete(name);
  }
  const [unused] = flags.keys();
  if (unused === undefined) return;
  const message = `${flagsPath} has flags for ${unused}, but no file has that key. Rename or remove that entry`;
  throw invalidInput("file", flagsPath, "flags of the keys in its directory", message);
}

/** Writes keys to new files in a directory, from which {@link readDirectory} reads the same keys. */
export class KeyDirectoryWriter {
  readonly #directory: string;
  /** The names that are plain files so far. */
  readonly #files = new Set<string>();
  readonly #directories = new Set<string>();
  readonly #flags = new Map<string, string>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /**
   * @param name - the key without the prefix. Keys must be written in ascending order.
   * @throws DisterError `DISTER_ERR_INVALID` for a name that no file can have.
   */
  async write(name: string, value: Value, flags?: string): Promise<void> {
    const directories = name.split("/");
    const file = directories.pop()!;
    if (!(file === "" ? directories : [...directories, file]).every(isFileName)) {
      const message = `the key ${name} cannot be used as the path of a file. Export to a file instead of a directory`;
      throw invalidInput("key", name, "a name that a file can have", message);
    }
    const path = join(this.#directory, ...directories, file || SLASH_FILE);
    for (const at of directories.keys())
      await this.#makeDirectory(directories.slice(0, at + 1).join("/")).catch(fileError(path));
    await writeFile(path, value, { flag: "wx" }).catch(fileError(path));
    this.#files.add(name);
    if (flags !== undefined) this.#flags.set(name, flags);
  }

  /** Writes the flags of the keys, if any key has flags. Call it after the last key. */
  async finish(): Promise<void> {
    const path = join(this.#directory, FLAGS_FILE);
    if (this.#flags.size > 0) await writeFile(path, flagsText(this.#flags), { flag: "wx" }).catch(fileError(path));
  }

  /**
   * Creates a directory once. If a file has its name, moves the file into the directory. On a file system that ignores case, it fails for
   * `a` after `A`, because one directory for both would change the names of their keys.
   */
  async #makeDirectory(name: string): Promise<void> {
    if (this.#directories.has(name)) return;
    this.#directories.add(name);
    const path = join(this.#directory, name);
    if (!this.#files.delete(name)) return await mkdir(path);
    const value = await readFile(path);
    await unlink(path);
    await mkdir(path);
    await writeFile(join(path, OWN_FILE), value);
  }
}

function isFileName(part: string): boolean {
  // Windows would store `a:b` as a hidden stream of the file `a`, and most of its programs drop a final dot or space.
  if (process.platform === "win32" && /[\\:*?"<>|]|[. ]$/.test(part)) return false;
  return !["", ".", "..", OWN_FILE, SLASH_FILE, FLAGS_FILE].includes(part) && !isOfGit(part);
}

/** Returns the key of the file `name` in the directory that holds the keys which begin with `start`. */
function keyOfFile(start: string, name: string, prefix: string): string {
  if (name === SLASH_FILE) return start;
  return name === OWN_FILE && start !== prefix ? start.slice(0, -1) : start + name;
}

/** Returns a function that throws an error of the file system as `DISTER_ERR_INVALID`. */
export function fileError(path: string): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    throw error instanceof DisterError
      ? error
      : invalidInput("file", `${path} (${error.code})`, "a usable path", `cannot access ${path} (${error.code})`);
  };
}

async function fileValue(root: string, path: string, bytesMax: number = LIMITS.valueBytesMax): Promise<Value> {
  // Refuse links that lead out of the directory. Otherwise, a link in a pull request could import a secret file of this machine.
  const target = relative(root, await realpath(path));
  const isOutside = isAbsolute(target) || target.split(sep).some((part) => part === ".." || isOfGit(part));
  const stats = await stat(path);
  if (isOutside || !stats.isFile())
    throw invalidInput("file", path, "a regular file, or a link to one in the same directory");
  if (stats.size > bytesMax) throw invalidInput("file", path, `at most ${bytesMax} bytes`);
  return textOrBytes(await readFile(path));
}

/** Returns true for `.git`, and also for names such as `.gitignore`, `.gitkeep`, and `.github`. */
function isOfGit(name: string): boolean {
  return name.startsWith(".git");
}
