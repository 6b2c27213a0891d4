import { groupUri } from "@dister/types/internal";

/** One subject alternative name, for example `URI` with `dister://g/node`. */
export interface AltName {
  readonly kind: string;
  readonly value: string;
}

/**
 * Parses the subject alternative names of a certificate as Node.js formats them: `DNS:a, URI:b`. A value with a comma
 * or a quote is a JSON string, so one name cannot pass for two.
 * @returns undefined if the text has another form; then no name in it is trusted.
 */
export function altNames(text: string): readonly AltName[] | undefined {
  const names: AltName[] = [];
  const name = /([A-Za-z][A-Za-z ]*):("(?:[^"\\]|\\.)*"|[^",]*)(?:, |$)/y;
  while (name.lastIndex < text.length) {
    const found = name.exec(text);
    if (found === null) return undefined;
    const value = unquoted(found[2]!);
    if (value === undefined) return undefined;
    names.push({ kind: found[1]!, value });
  }
  return names;
}

function unquoted(text: string): string | undefined {
  if (!text.startsWith('"')) return text;
  try {
    return String(JSON.parse(text));
  } catch {
    return undefined;
  }
}

/**
 * Checks that a certificate with a verified chain belongs to a node of the group.
 * @param names - its subject alternative names as Node.js formats them; undefined if it has none.
 * @returns the problem, as a phrase that completes "a certificate that …"; undefined if there is none.
 */
export function groupProblem(names: string | undefined, group: string): string | undefined {
  const read = altNames(names ?? "");
  if (read === undefined) return "has names that cannot be read";
  const uris = read.filter(({ kind, value }) => kind === "URI" && value.startsWith("dister://"));
  if (uris.length === 0) return "names no group: it is not for a node";
  const valid = [groupUri(group), groupUri(group, "client")];
  return uris.some(({ value }) => valid.includes(value)) ? undefined : "is for another group";
}

/** True if a certificate of the group, see {@link groupProblem}, is for a client node only. */
export function isClientCertificate(names: string | undefined, group: string): boolean {
  return altNames(names ?? "")?.every(({ kind, value }) => kind !== "URI" || value !== groupUri(group)) ?? true;
}
