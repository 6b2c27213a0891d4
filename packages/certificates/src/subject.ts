// The subject of a node's certificate says which node has it.

import type { CertifiedNode } from "@dister/types/internal";

/** A node chooses its own name, and some programs would take a bare name for a host name. */
const NAME_PREFIX = "node ";
const TOKEN_PREFIX = "token ";

/** Returns the common name and the organizational unit of a node's certificate. */
export function subjectOf({ name, tokenId }: CertifiedNode): { name: string; unit?: string } {
  return { name: NAME_PREFIX + name, ...(tokenId !== undefined && { unit: TOKEN_PREFIX + tokenId }) };
}

/**
 * Returns the node that a certificate was issued to, or undefined if the cluster's CA would not write such a subject.
 * @param subject - as Node.js formats it, with one attribute in each line.
 */
export function nodeOfSubject(subject: string): CertifiedNode | undefined {
  const lines = subject.split("\n");
  const after = (prefix: string): string | undefined =>
    lines.find((line) => line.startsWith(prefix))?.slice(prefix.length);
  const name = after(`CN=${NAME_PREFIX}`);
  const tokenId = after(`OU=${TOKEN_PREFIX}`);
  return name === undefined ? undefined : { name, ...(tokenId !== undefined && { tokenId }) };
}
