// The public types of a zone. They are apart from zone.ts, so that users of the package need no types of dns-packet.
import type { Backend, BackendState } from "@dister/types/internal";

/**
 * What the DNS server reads from the node that it runs in. `self` is absent on a client node, which is not a member of the
 * cluster.
 */
export interface DnsBackend extends Pick<Backend, "members" | "sync" | "freshness" | "isPublic"> {
  readonly self?: Backend["self"];
  readonly state: Pick<BackendState, "appliedLogId" | "service" | "services" | "machines" | "onChange" | "onReset">;
}

/** Resolves a host name to its addresses, as `lookup(name, { all: true })` of `node:dns/promises` does. */
export type NameLookup = (name: string) => Promise<readonly { readonly address: string }[]>;

export interface ZoneOptions {
  /** The domains to answer for. Default: `consul` and `dister`. Reverse lookups return the first. */
  readonly domains?: readonly string[];
  /** Optional label before the domain, in lower case; default: `dc1`. */
  readonly datacenter?: string;
  /** The TTLs in seconds, by service, such as `web=5`, `db-*=10`, `*=1`. The first match counts; without a match, the TTL is 0. */
  readonly ttls?: readonly string[];
  /** The most addresses in an answer; default 0, for no limit. With 1, a resolver that sorts addresses cannot defeat the weights. */
  readonly addressesMax?: number;
  /**
   * If true, SRV records carry the weights as registered. By default they are scaled so that the largest is 65,535, as HAProxy
   * needs.
   */
  readonly plainWeights?: boolean;
}
