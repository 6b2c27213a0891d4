import { parseJsonFile } from "@dister/model/json";
import { decodeText } from "@dister/model/text";
import { parseHcl } from "../base/hcl.ts";

/**
 * Parses a service file: as HCL if its name ends in `.hcl`, and otherwise as JSON.
 * @throws DisterError `DISTER_ERR_INVALID` with the name and the cause.
 */
export function parseServiceFile(bytes: Uint8Array, name: string): unknown {
  const text = decodeText(bytes, name);
  // An object in JSON is valid HCL too.
  const isHcl = name.endsWith(".hcl") && !text.trimStart().startsWith("{");
  return isHcl ? parseHcl(text, name) : parseJsonFile(text, name, { isLoose: true });
}
