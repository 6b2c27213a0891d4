export { type DnsComponents, type DnsOptions, DnsServer } from "./dns-server.ts";
export type { DnsBackend, DnsCatalog, DnsSubject, NameLookup, ZoneOptions } from "./zone-options.ts";
