export { type DnsComponents, type DnsOptions, DnsServer } from "./dns-server.ts";
export type { DnsBackend, NameLookup, ZoneOptions } from "./zone-options.ts";
