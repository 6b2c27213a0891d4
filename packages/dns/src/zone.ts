import { NODES_SCOPE, SERVERS_SERVICE } from "@dister/model/consul-catalog";
import { logIdIndex, type Rng } from "@dister/types";
import type { Freshness } from "@dister/types/internal";
import type { Answer } from "dns-packet";
import { CatalogIndex } from "./catalog-index.ts";
import { type Host, HostSet, hostOf, hostOfHex, isDnsName } from "./host.ts";
import { type Item, RCODE, type Resolution } from "./message.ts";
import { NAME_BOUNDS, type NameCache } from "./name-cache.ts";
import {
  type Asked,
  addressItems,
  addressTypes,
  hostItems,
  serviceItems,
  soaOf,
  textItems,
  withAddressesMax,
} from "./records.ts";
import { domainOf, parseName, subjectOf, type ZoneName } from "./zone-name.ts";
import type { DnsBackend, DnsCatalog, ZoneOptions } from "./zone-options.ts";

export interface ZoneComponents {
  readonly backend: DnsBackend;
  readonly rng: Pick<Rng, "next">;
  /** Resolves the host names outside the zone. */
  readonly names: NameCache | undefined;
  /** Returns the zone of machines, not of DNS, that this node prefers. */
  readonly preferredZone: () => string | undefined;
}

interface Question {
  readonly name: string;
  readonly type: string;
}

/** Where a question comes from. */
export interface Asker {
  /** It has come over loopback. */
  readonly isLocal: boolean;
  /** It has come from any address of this machine, and a zone is preferred. */
  readonly prefersZone: boolean;
}

/** What all steps of the answer to one question share. */
interface Search extends Asker {
  /** The names within the zone that have been looked up, in lower case. */
  readonly seen: Set<string>;
  /** The first corrections of services that the answer lacks. */
  readonly awaited: Promise<void>[];
}

/** A search, with the catalog for the name that it has reached. */
interface Step extends Search {
  readonly catalog: DnsCatalog;
}

interface NamedHosts {
  readonly hosts: HostSet;
  readonly asked: Asked;
  /** The service that has these hosts, or `NODES_SCOPE`. */
  readonly service: string;
}

/** An answer from the local state. `named` is present if resolving host names would give a better answer than `items`. */
type Found = Resolution & { readonly named?: NamedHosts | undefined };

const MISSING: Resolution = { rcode: RCODE.nxDomain };
/** The answer for a name that the asker may not read. REFUSED would make glibc give up the other domains of its search list. */
const PROHIBITED: Resolution = { rcode: RCODE.nxDomain, isProhibited: true };
const REFUSED: Resolution = { rcode: RCODE.refused };
/** The most aliases that are followed for one question, across all of its answers. */
const ALIASES_MAX = 8;
const LOOPBACK_HEX = /^(?:7f.{6}|0{31}1)$/;

/** Answers questions from the local state (docs/reference/dns.md). */
export class Zone {
  readonly #backend: DnsBackend;
  readonly #rng: Pick<Rng, "next">;
  readonly #names: NameCache | undefined;
  readonly #preferredZone: ZoneComponents["preferredZone"];
  readonly #options: Required<ZoneOptions>;
  readonly #indexes = new WeakMap<DnsCatalog["state"], CatalogIndex>();

  constructor({ backend, rng, names, preferredZone }: ZoneComponents, options: ZoneOptions) {
    const { domains = ["consul", "dister"], datacenter = "dc1", ttls = [], plainWeights = false } = options;
    this.#backend = backend;
    this.#rng = rng;
    this.#names = names;
    this.#preferredZone = preferredZone;
    this.#options = {
      domains: domains.map((one) => one.toLowerCase().replace(/\.$/, "")),
      datacenter,
      ttls,
      plainWeights,
      addressesMax: options.addressesMax ?? 0,
    };
    // The index of a complete catalog takes long to build, and the first question should not wait for that.
    if ("state" in backend) this.#indexOf(backend);
  }

  /** @throws DisterError if the backend has no state to answer from. */
  async resolve(
    question: Question,
    { isLocal, prefersZone }: Asker,
    mayWait = true,
  ): Promise<{ resolution: Resolution; freshness: Freshness }> {
    const { addressesMax } = this.#options;
    const parsed = parseName(question.name, this.#options);
    const catalog = await this.#catalogOf(parsed);
    const step: Step = { seen: new Set([question.name.toLowerCase()]), awaited: [], isLocal, prefersZone, catalog };
    const resolution = await this.#resolve(question, parsed, step);
    if (mayWait && step.awaited.length > 0) {
      await Promise.all(step.awaited);
      return this.resolve(question, { isLocal, prefersZone }, false);
    }
    const freshness = catalog.freshness();
    if (addressesMax === 0 || resolution.items === undefined) return { resolution, freshness };
    return { resolution: { ...resolution, items: withAddressesMax(resolution.items, addressesMax) }, freshness };
  }

  stop(): void {
    if ("state" in this.#backend) this.#indexOf(this.#backend).stop();
    this.#names?.stop();
  }

  async #catalogOf(name: ZoneName): Promise<DnsCatalog> {
    const backend = this.#backend;
    if ("catalogOf" in backend) return backend.catalogOf(subjectOf(name));
    await backend.sync("local");
    return backend;
  }

  #indexOf({ state }: DnsCatalog): CatalogIndex {
    return this.#indexes.getOrInsertComputed(state, () => new CatalogIndex(state, () => this.#backend.members()));
  }

  async #resolve(question: Question, parsed: ZoneName, step: Step): Promise<Resolution> {
    const { type } = question;
    const resolution = this.#lookUp(question, parsed, step);
    const { rcode, items, soa, named } = resolution;
    if (items === undefined || type === "CNAME") return resolution;
    return { rcode, soa, items: named ? await this.#withNames(named, step) : this.#withTargets(items, type, step) };
  }

  /**
   * Answers a question for addresses if some hosts are names. It resolves the names, because a CNAME cannot stand beside other
   * records, and a resolver that only forwards, such as dnsmasq, does not follow one.
   */
  async #withNames(named: NamedHosts, search: Search): Promise<Iterable<Item>> {
    const { hosts, asked } = named;
    const types = addressTypes(asked);
    const first = hosts.draw([...types, "CNAME"], this.#rng)!;
    if (!hosts.hasAddresses && domainOf(first.data, this.#options.domains) !== undefined) {
      return joined(hostItems(asked, [first]), await this.#itemsOf(first.data, asked.type, search));
    }
    const drawn = new Set([first, ...firstOf(hosts.shuffled(["CNAME"], this.#rng), ALIASES_MAX - 1)]);
    const lists = await Promise.all([...drawn].map((host) => this.#addressesOf(host, named, search)));
    const addresses = lists.flat();
    // The asker's own resolver may know a name that this node cannot resolve.
    if (addresses.length === 0 && !hosts.hasAddresses) return hostItems(asked, [first]);
    const ofType = addresses.filter(({ type }) => types.includes(type));
    return hostItems(asked, ofType, hosts.shuffled(types, this.#rng));
  }

  async #addressesOf(host: Host, { asked, service }: NamedHosts, search: Search): Promise<readonly Host[]> {
    if (host.type !== "CNAME") return [host];
    if (domainOf(host.data, this.#options.domains) !== undefined) {
      const items = firstOf(await this.#itemsOf(host.data, asked.type, search), NAME_BOUNDS.addressesMax);
      return items.flatMap(([one]) => (one.type === "A" || one.type === "AAAA" ? hostOf(one.data)! : []));
    }
    const addresses = (await this.#names?.addressesOf(host.data.toLowerCase(), service)) ?? [];
    // Debian resolves a machine's own name to a loopback address, which would lead other machines to themselves.
    return addresses.filter(({ hex }) => search.isLocal || !LOOPBACK_HEX.test(hex));
  }

  /** Returns the answers for an alias within the zone. */
  async #itemsOf(name: string, type: string, search: Search): Promise<Iterable<Item>> {
    if (!isNewAlias(name, search.seen)) return [];
    const parsed = parseName(name, this.#options);
    const catalog = await this.#catalogOf(parsed);
    return (await this.#resolve({ name, type }, parsed, { ...search, catalog })).items ?? [];
  }

  /**
   * Follows aliases within the zone and adds their records, because a resolver that only forwards does not ask for them. It adds only
   * what the catalog of the step has.
   */
  *#withTargets(items: Iterable<Item>, type: string, step: Step): Generator<Item> {
    for (const item of items) {
      const [answer, address] = item;
      if (answer.type === "SRV" && address === undefined) {
        const additionals: Answer[] = [];
        for (const [one] of this.#follow(answer.data.target, "ANY", step)) {
          if (one.type === "CNAME" || one.type === "A" || one.type === "AAAA") additionals.push(one);
          if (one.type !== "CNAME") break;
        }
        yield [answer, ...additionals];
      } else yield item;
      if (answer.type === "CNAME") yield* this.#follow(answer.data, type, step);
    }
  }

  #follow(name: string, type: string, step: Step): Iterable<Item> {
    if (!isNewAlias(name, step.seen)) return [];
    const { items = [] } = this.#lookUp({ name, type }, parseName(name, this.#options), step);
    return this.#withTargets(items, type, step);
  }

  #lookUp({ name, type }: Question, parsed: ZoneName, step: Step): Found {
    const { catalog } = step;
    if (parsed.type === "outside") return this.#reverse({ name, type }, parsed.hex, catalog);
    const { domain } = parsed;
    const soa = soaOf(domain, logIdIndex(catalog.state.appliedLogId()) >>> 0);
    if (parsed.type === "apex") {
      const items: Item[] = [[soa], [{ name, type: "NS", data: `ns.${domain}` }]];
      return { ...found(items.filter(([one]) => type === "ANY" || one.type === type)), soa };
    }
    const asked = { name, type, domain, datacenter: this.#options.datacenter, ttl: 0 };
    const { rcode, items, isProhibited, named } = this.#below(parsed, asked, step);
    return { rcode, items, isProhibited, named, soa };
  }

  #below(parsed: ZoneName, asked: Asked, step: Step): Found {
    switch (parsed.type) {
      case "branch":
        return found([]);
      case "ns": {
        const own = this.#backend.members().find(({ id }) => id === this.#backend.self);
        return this.#host(hostOf(own?.address.host ?? ""), asked);
      }
      case "service": {
        const resolution = this.#service(parsed, asked, step);
        // `eu._tcp.service` reads as a tag of the service `_tcp`, but is also the name above `_db.eu._tcp.service`.
        return resolution.rcode === RCODE.nxDomain && parsed.name.startsWith("_") ? found([]) : resolution;
      }
      case "node":
        return this.#node(parsed.name, asked, step.catalog);
      case "addr":
        return this.#host(hostOfHex(parsed.hex), asked);
      default:
        return MISSING;
    }
  }

  #service({ name, tag }: ZoneName & { type: "service" }, question: Asked, step: Step): Found {
    const { catalog, prefersZone, awaited } = step;
    const index = this.#indexOf(catalog);
    const service = index.service(name);
    if (!isPublic(catalog, service?.name ?? name)) return PROHIBITED;
    if (service === undefined && name !== SERVERS_SERVICE) return MISSING;
    const corrected = service && catalog.untilCorrected?.(service);
    if (corrected !== undefined) awaited.push(corrected);
    const ofService =
      service === undefined
        ? index.servers()
        : index.endpointsOf(catalog.corrected?.(service) ?? service, this.#preferredZone());
    const { endpoints, hosts } = ofService.select(tag, question.type, prefersZone);
    if (endpoints.first === undefined) return tag !== undefined && ofService.hasTagBelow(tag) ? found([]) : MISSING;
    const asked = { ...question, ttl: this.#ttlOf(name) };
    if (asked.type !== "SRV") return this.#hosts(hosts, asked, name);
    return found(serviceItems(endpoints, asked, (one) => ofService.recordWeight(one, this.#options.plainWeights)));
  }

  #node(name: string, asked: Asked, catalog: DnsCatalog): Found {
    if (!isPublic(catalog, NODES_SCOPE)) return PROHIBITED;
    const index = this.#indexOf(catalog);
    const node = index.node(name);
    if (node === undefined) return index.hasNodeBelow(name) ? found([]) : MISSING;
    const { items = [], named } = this.#host(hostOf(node.address), asked);
    const resolution = found([...items, ...textItems(node.machine?.meta ?? {}, asked)]);
    return named === undefined || asked.type === "ANY" ? resolution : { ...resolution, named };
  }

  #host(host: Host | undefined, asked: Asked): Found {
    if (host === undefined) return MISSING;
    const hosts = new HostSet();
    hosts.add(host, 1);
    return this.#hosts(hosts, asked, NODES_SCOPE);
  }

  #hosts(hosts: HostSet, asked: Asked, service: string): Found {
    const resolution = found(addressItems(hosts, asked, this.#rng));
    const hasNames = hosts.byType.CNAME.length > 0 && addressTypes(asked).length > 0;
    return hasNames ? { ...resolution, named: { hosts, asked, service } } : resolution;
  }

  /**
   * Answers a reverse lookup for the address of a node or an instance. Everything else is refused, because it belongs to other
   * servers.
   */
  #reverse({ name, type }: Question, hex: string | undefined, catalog: DnsCatalog): Resolution {
    if (hex === undefined) return REFUSED;
    const { domains, datacenter } = this.#options;
    const index = this.#indexOf(catalog);
    const nodes = isPublic(catalog, NODES_SCOPE) ? index.nodesAt(hex) : [];
    const names = [
      ...nodes.map((node) => `${node.name}.node`),
      ...index.servicesAt(hex).flatMap((one) => (isPublic(catalog, one.name) ? [`${one.name}.service`] : [])),
    ];
    const data = names.map((one) => `${one}.${datacenter}.${domains[0]}`).find(isDnsName);
    if (data === undefined) return REFUSED;
    return found(type === "PTR" || type === "ANY" ? [[{ name, type: "PTR", data }]] : []);
  }

  #ttlOf(service: string): number {
    for (const rule of this.#options.ttls) {
      const [pattern = "", seconds] = rule.toLowerCase().split("=");
      if (pattern.endsWith("*") ? service.startsWith(pattern.slice(0, -1)) : service === pattern)
        return Number(seconds);
    }
    return 0;
  }
}

function isPublic(catalog: DnsCatalog, name: string): boolean {
  return catalog.isPublic({ right: "service:read", name });
}

function found(items: Iterable<Item>): Resolution {
  return { rcode: RCODE.ok, items };
}

function firstOf<T>(items: Iterable<T>, count: number): T[] {
  const first: T[] = [];
  for (const item of items) if (first.push(item) === count) break;
  return first;
}

function* joined(...lists: Iterable<Item>[]): Generator<Item> {
  for (const list of lists) yield* list;
}

/** Records an alias, and returns whether it is to be followed. */
function isNewAlias(name: string, seen: Set<string>): boolean {
  if (seen.size > ALIASES_MAX || seen.has(name.toLowerCase())) return false;
  seen.add(name.toLowerCase());
  return true;
}
