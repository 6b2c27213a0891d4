import { parseJsonFile } from "@dister/model/json";
import { decodeText, invalidFile } from "@dister/model/text";
import { parseHcl } from "../base/hcl.ts";

/**
 * Parses a service file: as HCL if its name ends in `.hcl`, and otherwise as JSON.
 * @throws DisterError `DISTER_ERR_INVALID` with the name and the cause.
 */
export function parseServiceFile(bytes: Uint8Array, name: string): unknown {
  const text = decodeText(bytes, name);
  // An empty file usually comes from a failed write. It must not count as the removal of its services.
  if (text.trim() === "") throw invalidFile(name, "it is empty");
  // An object in JSON is valid HCL too.
  const isHcl = name.toLowerCase().endsWith(".hcl") && !text.trimStart().startsWith("{");
  return isHcl ? parseHcl(text, name) : parseJsonFile(text, name, { isLoose: true });
}
