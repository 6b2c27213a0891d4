import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { SecureContext } from "node:tls";
import { decodeText, fileProblem } from "@dister/model/text";
import type { MemberNodeOptions } from "@dister/server";
import { trustedContext } from "@dister/server/internal";
import { type Config, DisterError, LIMITS } from "@dister/types";
import { isLoopback } from "@dister/types/internal/addresses";

/**
 * Options of the health checks, from the configuration and the file descriptor limit of the process.
 * @throws DisterError `DISTER_ERR_CONFIG` if `Checks.ca` is not a readable file of certificates.
 */
export function checkOptions(
  { Checks: { ca, ...checks } }: Pick<Config, "Checks">,
  openFilesMax: number = Number.POSITIVE_INFINITY,
): NonNullable<MemberNodeOptions["checks"]> {
  // Checks get at most a quarter of the file descriptors. The others are for peers, clients, and files.
  const openMax = Math.min(LIMITS.checksOpenMax, Math.ceil(openFilesMax / 4));
  return { ...checks, secureContext: ca === "" ? null : trust(ca), openMax, loopbackNames: loopbackNames() };
}

/** Reads the names of loopback addresses from the hosts file. DNS is not asked, because others can choose its answers. */
function loopbackNames(): string[] {
  try {
    const lines = readFileSync("/etc/hosts", "utf8").toLowerCase().split("\n");
    const entries = lines.map((line) => line.split("#", 1)[0]!.trim().split(/\s+/));
    return entries.flatMap(([address, ...names]) => (isLoopback(address!) ? names : []));
  } catch {
    return [];
  }
}

/** Trusts the certificates of a file in addition to those of Node.js and of the system. */
function trust(path: string): SecureContext {
  try {
    const pem = decodeText(readFileSync(path), path);
    // Parse the text only to validate it, because `createSecureContext` silently ignores text without certificates.
    new X509Certificate(pem);
    return trustedContext(pem);
  } catch (cause) {
    const got = `${path} (${fileProblem(cause)})`;
    throw new DisterError(
      "DISTER_ERR_CONFIG",
      { key: "Checks.ca", got, allowed: "a PEM file of certificates" },
      { cause },
    );
  }
}
