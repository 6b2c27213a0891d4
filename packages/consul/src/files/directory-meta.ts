import { isDisterError } from "@dister/types";
import type { DirectoryMeta } from "@dister/types/internal";
import { MachineMetaSchema, parseOrThrow } from "@dister/types/internal/schemas";
import { Fields, isObject } from "../base/fields.ts";

export function isNodeMeta(field: string): boolean {
  return field.replaceAll("_", "").toLowerCase() === "nodemeta";
}

/**
 * Collects `node_meta` from the files of an agent. As in Consul, a later file replaces the names of an earlier one.
 * @param files - the parsed content by name, in the order of the names.
 */
export function metaOfDirectory(files: ReadonlyMap<string, unknown>): DirectoryMeta {
  let values: DirectoryMeta["values"] = {};
  const errors = new Map<string, string>();
  for (const [name, content] of files) {
    try {
      values = parseOrThrow(MachineMetaSchema, { ...values, ...metaOfFile(content) }, "node_meta");
    } catch (error) {
      if (!isDisterError(error)) throw error;
      errors.set(name, error.message);
    }
  }
  return { values, errors, isComplete: errors.size === 0 };
}

function metaOfFile(content: unknown): Record<string, unknown> {
  const given = isObject(content) ? Object.entries(content).filter(([field]) => isNodeMeta(field)) : [];
  const entries = new Fields(Object.fromEntries(given), "", "file").entries("node_meta");
  // Consul reads a number as its text.
  return Object.fromEntries(entries.map(([name, value]) => [name, typeof value === "number" ? String(value) : value]));
}
