import { reverseHex } from "./host.ts";
import type { DnsSubject } from "./zone-options.ts";

/**
 * Matches names that have no records, but have names below them. They get an empty answer, because NXDOMAIN would also deny the
 * names below (RFC 8020).
 */
const BRANCH = /^(?:|service|node|addr|_[^.]+(?:\.service)?)$/;

/** What the labels in front of a domain stand for. */
type Meaning =
  | { readonly type: "apex" | "branch" | "ns" | "missing" }
  | { readonly type: "service"; readonly name: string; readonly tag: string | undefined }
  | { readonly type: "node"; readonly name: string }
  | { readonly type: "addr"; readonly hex: string };

/** The meaning of a name. Outside the domains, `hex` is the address of a reverse lookup, and undefined for any other name. */
export type ZoneName =
  (Meaning & { readonly domain: string }) | { readonly type: "outside"; readonly hex: string | undefined };

/** Returns the longest of the domains that contains a name. */
export function domainOf(name: string, domains: readonly string[]): string | undefined {
  const lower = name.toLowerCase();
  let longest: string | undefined;
  for (const domain of domains) {
    const contains = lower === domain || (lower.endsWith(domain) && lower.at(-domain.length - 1) === ".");
    if (contains && domain.length > (longest?.length ?? -1)) longest = domain;
  }
  return longest;
}

export function parseName(name: string, zone: { domains: readonly string[]; datacenter: string }): ZoneName {
  const lower = name.toLowerCase();
  const domain = domainOf(name, zone.domains);
  if (domain === undefined) return { type: "outside", hex: reverseHex(lower) };
  if (lower === domain) return { type: "apex", domain };
  const path = lower.slice(0, -domain.length - 1);
  const [before, last] = splitLast(path);
  return Object.assign(meaningOf(last === zone.datacenter ? before : path), { domain });
}

export function subjectOf(name: ZoneName): DnsSubject {
  if (name.type === "service" || name.type === "node") return name;
  return name.type === "outside" && name.hex !== undefined ? "address" : undefined;
}

function meaningOf(path: string): Meaning {
  if (BRANCH.test(path)) return { type: "branch" };
  if (path === "ns") return { type: "ns" };
  // The form `_service._protocol` of RFC 2782.
  const [, service, protocol] = /^_(.+)\._([^.]+)(?:\.service)?$/.exec(path) ?? [];
  if (service !== undefined) return { type: "service", name: service, tag: protocol === "tcp" ? undefined : protocol };
  const [subject, last] = splitLast(path);
  switch (last) {
    case "service": {
      // Always read the leading labels as a tag, even if a service has the whole name. Otherwise its team could take over the
      // tagged name of another service.
      const [tag, name] = splitLast(subject);
      return { type: "service", name, tag: tag || undefined };
    }
    case "node":
      return { type: "node", name: subject };
    case "addr":
      return { type: "addr", hex: subject.replace(/-\d+$/, "") };
    default:
      // `eu._tcp` is the name above `_db.eu._tcp`.
      return { type: last.startsWith("_") ? "branch" : "missing" };
  }
}

/** Splits a name before its last label. */
function splitLast(name: string): [before: string, last: string] {
  const dot = name.lastIndexOf(".");
  return [name.slice(0, Math.max(dot, 0)), name.slice(dot + 1)];
}
