import type { Rng } from "@dister/types";
import type { Answer } from "dns-packet";
import type { Endpoint } from "./endpoints.ts";
import type { HostSet } from "./host.ts";
import type { Item } from "./message.ts";

/** A DNS question about a name in one of the domains that this server answers for. */
export interface Asked {
  /** The name exactly as in the question. Some resolvers randomize its case, and check that the reply matches. */
  readonly name: string;
  readonly type: string;
  readonly domain: string;
  readonly datacenter: string;
  /** The TTL of the answers, in seconds. */
  readonly ttl: number;
}

/** The longest string in a TXT record. */
const TEXT_BYTES_MAX = 255;

/**
 * Yields the addresses of the asked type, each once and in random order. Host names are used only if there is no address at all,
 * and then as a single CNAME.
 */
export function* addressItems(
  { byType }: HostSet,
  { name, type, ttl }: Asked,
  rng: Pick<Rng, "next">,
): Generator<Item> {
  const isAlias = byType.A.length + byType.AAAA.length === 0 && ["A", "AAAA", "CNAME", "ANY"].includes(type);
  const has = (one: "A" | "AAAA") => (type === one || type === "ANY" ? byType[one] : []);
  const first = isAlias ? byType.CNAME : has("A");
  const second = has("AAAA");
  // A shuffle that records only the moved positions, because few of the hosts fit into an answer.
  const moved = new Map<number, number>();
  for (let left = first.length + second.length; left > 0; left--) {
    const drawn = Math.floor(rng.next() * left);
    const at = moved.get(drawn) ?? drawn;
    moved.set(drawn, moved.get(left - 1) ?? left - 1);
    const host = first[at] ?? second[at - first.length]!;
    yield [{ name, ttl, type: host.type, data: host.data }];
    if (isAlias) return;
  }
}

/** Yields an SRV record for each distinct address and port, in the given order. */
export function* serviceItems(
  endpoints: Iterable<Endpoint>,
  { name, ttl, domain, datacenter }: Asked,
  weightOf: (endpoint: Endpoint) => number,
): Generator<Item> {
  const sent = new Set<string>();
  for (const endpoint of endpoints) {
    const { host, port } = endpoint;
    const { type, data, hex } = host;
    // Give each SRV record its own target name, because HAProxy applies an additional record to only one SRV record, and resolves
    // the others a second later. Under `consul`, keep the form that Consul's users expect.
    const label = domain === "consul" ? hex : `${hex}-${port}`;
    const target = type === "CNAME" ? data : `${label}.addr.${datacenter}.${domain}`;
    if (sent.has(`${target}:${port}`)) continue;
    sent.add(`${target}:${port}`);
    const address = type === "CNAME" ? [] : [{ name: target, ttl, type, data }];
    yield [{ name, ttl, type: "SRV", data: { priority: 1, weight: weightOf(endpoint), port, target } }, ...address];
  }
}

export function textItems(meta: Readonly<Record<string, string>>, { name, type }: Asked): Item[] {
  if (type !== "TXT" && type !== "ANY") return [];
  return Object.entries(meta).map(([key, value]) => {
    const text = Buffer.from(`${key}=${value}`);
    const data: Buffer[] = [];
    for (let at = 0; at < text.length; at += TEXT_BYTES_MAX) data.push(text.subarray(at, at + TEXT_BYTES_MAX));
    return [{ name, type: "TXT", data }];
  });
}

/** Returns the SOA record of a domain. Its minimum TTL is 0, so that resolvers do not cache a missing name. */
export function soaOf(domain: string, serial: number): Answer {
  const times = { refresh: 3_600, retry: 600, expire: 86_400, minimum: 0 };
  return {
    name: domain,
    type: "SOA",
    data: { mname: `ns.${domain}`, rname: `hostmaster.${domain}`, serial, ...times },
  };
}
