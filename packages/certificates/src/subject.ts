// The subject of a node's certificate says which node has it.

import type { CertifiedNode } from "@dister/types/internal";

/** A node chooses its own name, and some programs would take a bare name for a host name. */
const NAME_PREFIX = "node ";
const TOKEN_PREFIX = "token ";
/** The most characters in a common name (RFC 5280, appendix A.1). */
const COMMON_NAME_CHARS_MAX = 64;

/** Shortens a text to a valid common name, and marks the cut with a character that no node has in its name. */
export function commonNameOf(text: string): string {
  const chars = Array.from(text);
  return chars.length <= COMMON_NAME_CHARS_MAX ? text : `${chars.slice(0, COMMON_NAME_CHARS_MAX - 1).join("")}?`;
}

/**
 * Returns the common name and the organizational unit of a node's certificate. The name of a client node is never shortened, because
 * servers recognize a removed client node by it.
 */
export function subjectOf(node: CertifiedNode & { readonly client: boolean }): { name: string; unit?: string } {
  const { client, tokenId } = node;
  const name = NAME_PREFIX + node.name;
  return { name: client ? name : commonNameOf(name), ...(tokenId !== undefined && { unit: TOKEN_PREFIX + tokenId }) };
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
