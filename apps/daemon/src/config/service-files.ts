import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { fileProblem } from "@dister/model/text";
import type { ServiceFiles } from "@dister/server/internal";
import { isDisterError } from "@dister/types";

const SERVICE_FILE = /\.(?:json|hcl)$/;
/** Matches the names of files that were probably meant to define services. Windows hides the ending `.txt`. */
const MEANT_AS_SERVICE_FILE = /\.(?:ya?ml|toml|json[c5]|(?:json|hcl)(?:\.txt)?)$/i;

/**
 * Reads the `*.json` and `*.hcl` files of `Agent.directory`. If no directory is set, the result is empty, so that the agent removes the
 * instances of a directory that was set earlier.
 * @throws Error if the directory cannot be listed.
 */
export async function readServiceFiles(directory: string): Promise<ServiceFiles> {
  if (directory === "") return () => ({ instances: [], errors: new Map(), omitted: new Map() });
  const { instancesOfDirectory, metaOfDirectory, parseServiceFile } = await import("@dister/consul");
  const files = new Map<string, unknown>();
  const unreadable = new Map<string, string>();
  // Skip hidden files, because editors keep their working copies in them.
  const names = (await readdir(directory)).filter((name) => !name.startsWith(".") && MEANT_AS_SERVICE_FILE.test(name));
  for (const file of names.sort()) {
    try {
      if (!SERVICE_FILE.test(file))
        throw new Error("a service file is JSON or HCL, and its name ends with .json or .hcl");
      files.set(file, parseServiceFile(await regularFile(join(directory, file)), file));
    } catch (error) {
      unreadable.set(file, isDisterError(error) ? fileProblem(error) : (error as Error).message);
    }
  }
  const instancesAt: ServiceFiles = (node) => {
    const content = instancesOfDirectory(files, node);
    return { ...content, errors: new Map([...unreadable, ...content.errors]) };
  };
  const meta = metaOfDirectory(files);
  return Object.assign(instancesAt, { meta: { ...meta, isComplete: meta.isComplete && unreadable.size === 0 } });
}

/** Refuses anything but a regular file, because reading a pipe would never end. */
async function regularFile(path: string): Promise<Uint8Array> {
  if (!(await stat(path)).isFile()) throw new Error("not a regular file");
  return readFile(path);
}
