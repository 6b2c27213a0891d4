import type { Rng } from "@dister/types";
import type { Answer } from "dns-packet";
import type { Endpoint } from "./endpoints.ts";
import type { Host, HostSet } from "./host.ts";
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

/** Returns the types of the address records that answer a question; none for a question about something else. */
export function addressTypes({ type }: Pick<Asked, "type">): readonly Host["type"][] {
  if (type === "ANY") return ["A", "AAAA"];
  return type === "A" || type === "AAAA" ? [type] : [];
}

/**
 * Yields the addresses of the asked type. The first, which most programs use, is drawn in proportion to the weights. Host names
 * are used only if there is no address at all, and then as a single CNAME.
 */
export function* addressItems(hosts: HostSet, asked: Asked, rng: Pick<Rng, "next">): Generator<Item> {
  const types = addressTypes(asked);
  const isAlias = !hosts.hasAddresses && (types.length > 0 || asked.type === "CNAME");
  const first = hosts.draw(isAlias ? ["CNAME"] : types, rng);
  if (first !== undefined) yield* hostItems(asked, [first], hosts.shuffled(types, rng));
}

/** Yields a record for each distinct host of the lists, in their order. */
export function* hostItems({ name, ttl }: Asked, ...lists: Iterable<Host>[]): Generator<Item> {
  const sent = new Set<string>();
  for (const list of lists) {
    for (const { type, data } of list) {
      if (!sent.has(data)) yield [{ name, ttl, type, data }];
      sent.add(data);
    }
  }
}

/** Yields the items, and ends at the first address record beyond `count`. */
export function* withAddressesMax(items: Iterable<Item>, count: number): Generator<Item> {
  let addressCount = 0;
  for (const item of items) {
    const [{ type }] = item;
    if (type === "A" || type === "AAAA") addressCount++;
    if (addressCount > count) return;
    yield item;
  }
}

/** Yields an SRV record for each endpoint, in the given order. */
export function* serviceItems(
  endpoints: Iterable<Endpoint>,
  { name, ttl, domain, datacenter }: Asked,
  weightOf: (endpoint: Endpoint) => number,
): Generator<Item> {
  for (const endpoint of endpoints) {
    const { host, port } = endpoint;
    const { type, data, hex } = host;
    // Give each SRV record its own target name, because HAProxy applies an additional record to only one SRV record, and resolves
    // the others a second later. Under `consul`, keep the form that Consul's users expect.
    const label = domain === "consul" ? hex : `${hex}-${port}`;
    const target = type === "CNAME" ? data : `${label}.addr.${datacenter}.${domain}`;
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
