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
  const dotted = `.${name.toLowerCase()}`;
  return domains.filter((one) => dotted.endsWith(`.${one}`)).sort((a, b) => b.length - a.length)[0];
}

export function parseName(name: string, zone: { domains: readonly string[]; datacenter: string }): ZoneName {
  const lower = name.toLowerCase();
  const domain = domainOf(name, zone.domains);
  if (domain === undefined) return { type: "outside", hex: reverseHex(lower) };
  if (lower === domain) return { type: "apex", domain };
  const labels = lower.slice(0, -domain.length - 1).split(".");
  if (labels.at(-1) === zone.datacenter) labels.pop();
  return { domain, ...meaningOf(labels) };
}

export function subjectOf(name: ZoneName): DnsSubject {
  if (name.type === "service" || name.type === "node") return name;
  return name.type === "outside" && name.hex !== undefined ? "address" : undefined;
}

function meaningOf(labels: readonly string[]): Meaning {
  const path = labels.join(".");
  const subject = labels.slice(0, -1).join(".");
  if (BRANCH.test(path)) return { type: "branch" };
  if (path === "ns") return { type: "ns" };
  // The form `_service._protocol` of RFC 2782.
  const [, service, protocol] = /^_(.+)\._([^.]+)(?:\.service)?$/.exec(path) ?? [];
  if (service !== undefined) return { type: "service", name: service, tag: protocol === "tcp" ? undefined : protocol };
  switch (labels.at(-1)) {
    case "service":
      // Always read the leading labels as a tag, even if a service has the whole name. Otherwise its team could take over the
      // tagged name of another service.
      return { type: "service", name: labels.at(-2)!, tag: labels.slice(0, -2).join(".") || undefined };
    case "node":
      return { type: "node", name: subject };
    case "addr":
      return { type: "addr", hex: subject.replace(/-\d+$/, "") };
    default:
      // `eu._tcp` is the name above `_db.eu._tcp`.
      return { type: labels.at(-1)!.startsWith("_") ? "branch" : "missing" };
  }
}
