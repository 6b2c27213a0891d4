import { DisterError } from "../base/errors.ts";

/**
 * Rejects unsupported versions of Node.js, on which the database crashes the process without a message, and Raft lacks built-in functions.
 * @throws DisterError `DISTER_ERR_CONFIG`.
 */
export function assertNodeVersion(version: string = process.versions.node, who = "a node"): void {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  if ((major === 22 && minor >= 19) || (major === 24 && minor >= 11) || major >= 26) return;
  const message = `${who} needs Node.js 22.19, 24.11 or 26 and newer; this is v${version}`;
  throw new DisterError("DISTER_ERR_CONFIG", {}, { message });
}
