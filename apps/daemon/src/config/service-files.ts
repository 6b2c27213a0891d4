import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { repeatedKey, repeatedKeyText } from "@dister/model/json";
import type { ServiceFiles } from "@dister/server/internal";
import { parseJsonc } from "./config.ts";

/** Matches the names of files that were probably meant to define services. */
const OTHER_FORMAT = /\.(hcl|ya?ml|toml|json[c5]?)$/i;

/**
 * Reads the `*.json` files of `Agent.directory`. If no directory is set, the result is empty, so that the agent removes the instances
 * of a directory that was set earlier.
 * @throws Error if the directory cannot be listed.
 */
export async function readServiceFiles(directory: string): Promise<ServiceFiles> {
  if (directory === "") return () => ({ instances: [], errors: new Map(), omitted: new Map() });
  const files = new Map<string, unknown>();
  const unreadable = new Map<string, string>();
  // Skip hidden files, because editors keep their working copies in them.
  for (const file of (await readdir(directory)).filter((name) => !name.startsWith(".")).sort()) {
    if (!file.endsWith(".json")) {
      const format = OTHER_FORMAT.exec(file)?.[1]?.toUpperCase();
      const reason = format?.startsWith("JSON")
        ? "its name must end with .json"
        : `${format} is not read: convert it to JSON`;
      if (format !== undefined) unreadable.set(file, reason);
      continue;
    }
    try {
      files.set(file, await jsonAt(join(directory, file)));
    } catch (error) {
      unreadable.set(file, (error as Error).message);
    }
  }
  const { instancesOfDirectory } = await import("@dister/consul");
  return (node) => {
    const content = instancesOfDirectory(files, node);
    return { ...content, errors: new Map([...unreadable, ...content.errors]) };
  };
}

async function jsonAt(path: string): Promise<unknown> {
  // Refuse anything but a regular file, because reading a pipe would never end.
  if (!(await stat(path)).isFile()) throw new Error("not a regular file");
  const text = (await readFile(path, "utf8")).replace(/^\uFEFF/, "");
  const json = parseJsonc(text, (got) => new Error(`invalid JSON: ${got}`));
  const repeated = repeatedKey(text, { isLoose: true });
  if (repeated !== undefined) throw new Error(repeatedKeyText(repeated));
  return json;
}
