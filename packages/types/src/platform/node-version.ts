import { DisterError } from "../base/errors.ts";

/**
 * Rejects an older Node.js, which lacks built-in functions that the code would otherwise miss only when it calls them.
 * @throws DisterError `DISTER_ERR_CONFIG`.
 */
export function assertNodeVersion(version: string = process.versions.node, who = "a node"): void {
  if (Number.parseInt(version, 10) >= 26) return;
  const message = `${who} needs Node.js 26 or newer; this is v${version}`;
  throw new DisterError("DISTER_ERR_CONFIG", {}, { message });
}
