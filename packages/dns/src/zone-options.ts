// The public types of a zone. They are apart from zone.ts, so that users of the package need no types of dns-packet.
import type { NodesState } from "@dister/model/consul-catalog";
import type { Backend, BackendState } from "@dister/types/internal";

/** The services and machines from which a question is answered. */
export interface DnsCatalog extends Pick<Backend, "freshness" | "isPublic" | "corrected" | "untilCorrected"> {
  /**
   * DNS keeps indexes for each such object, and updates them from its events. So `onMachineChange` must report every change of a
   * machine, and `onChange` every change of a service, unless `onReset` is called instead.
   */
  readonly state: NodesState & Pick<BackendState, "appliedLogId" | "services">;
}

/** What a question is about: the service or the node with a name in lower case, any address, or nothing that a catalog has. */
export type DnsSubject = { readonly type: "service" | "node"; readonly name: string } | "address" | undefined;

/**
 * What the DNS server reads from the node that it runs in. A member is one complete catalog. A client node has no `self`, and may hold
 * only parts of the catalog, so it returns one for each subject.
 */
export type DnsBackend = Pick<Backend, "members"> & { readonly self?: Backend["self"] } & (
    | (DnsCatalog & Pick<Backend, "sync">)
    | { catalogOf(subject: DnsSubject): Promise<DnsCatalog> }
  );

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
