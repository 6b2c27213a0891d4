// A file has no place for the flags of its key, so a directory of keys lists them in one file: a JSON object with the flags by the
// name of the key, without the prefix.

import type { Value } from "@dister/client";
import { parseJsonFile } from "@dister/model/json";
import { decodeText } from "@dister/model/text";
import { invalidInput } from "./value.ts";

export const FLAGS_FILE = ".dister-flags";

export function flagsText(flags: ReadonlyMap<string, string>): string {
  return `${JSON.stringify(Object.fromEntries(flags), null, 2)}\n`;
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
export async function parseFlags(path: string, contents: Value): Promise<Map<string, string>> {
  const { FlagsSchema, parseOrThrow } = await import("@dister/types/internal/schemas");
  const json = parseJsonFile(decodeText(Buffer.from(contents), path), path);
  if (typeof json !== "object" || json === null || Array.isArray(json))
    throw invalidInput("file", path, 'a JSON object such as {"color":"7"}');
  const flags = new Map<string, string>();
  for (const [name, value] of Object.entries(json))
    flags.set(name, parseOrThrow(FlagsSchema, value, `flags of ${name} in ${path}`));
  return flags;
}
