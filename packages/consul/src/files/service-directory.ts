import type { CatalogNode } from "@dister/model/consul-catalog";
import { isDisterError } from "@dister/types";
import type { DirectoryContent } from "@dister/types/internal";
import { isNodeMeta } from "./directory-meta.ts";
import { FileInstances } from "./file-instances.ts";
import { serviceFileOf } from "./service-file.ts";

/**
 * Translates the service files of an agent, in the format of Consul or that of dister. A check can belong to a service of another
 * file. A file with an error defines nothing.
 * @param files - the parsed content by name.
 */
export function instancesOfDirectory(files: ReadonlyMap<string, unknown>, node: CatalogNode): DirectoryContent {
  const errors = new Map<string, string>();
  const attempt = <T>(file: string, read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      if (!isDisterError(error)) throw error;
      errors.set(file, error.message);
      return undefined;
    }
  };
  const parsed = [...files].flatMap(
    ([name, json]) => attempt(name, () => ({ name, ...serviceFileOf(json, () => node) })) ?? [],
  );
  // Repeat until no new error occurs. If a file is dropped, other files with checks for its services become invalid too.
  for (;;) {
    const valid = parsed.filter(({ name }) => !errors.has(name));
    const instances = new FileInstances(node);
    const errorCount = errors.size;
    for (const file of valid) attempt(file.name, () => instances.addTargets(file));
    for (const file of valid) attempt(file.name, () => instances.addChecks(file));
    if (errors.size > errorCount) continue;
    const omitted = valid
      .map((file) => [file.name, file.omitted.filter((field) => !isNodeMeta(field))] as const)
      .filter(([, fields]) => fields.length > 0);
    return { instances: instances.all(), errors, omitted: new Map(omitted) };
  }
}
