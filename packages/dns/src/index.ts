export { type DnsComponents, type DnsOptions, DnsServer } from "./dns-server.ts";
export type { DnsBackend, ZoneOptions } from "./zone-options.ts";
