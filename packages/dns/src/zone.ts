import {
  CatalogNodes,
  NODE_CHECKS_SERVICE,
  NODES_SCOPE,
  SERVERS_SERVICE,
  ServiceCache,
  ServiceIndex,
} from "@dister/model";
import { logIdIndex, type Rng, type Service } from "@dister/types/internal";
import type { Answer } from "dns-packet";
import { canBeAnswer, Endpoints } from "./endpoints.ts";
import { type Host, HostSet, hostOf, hostOfHex, isDnsName, reverseHex } from "./host.ts";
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
import type { DnsBackend, ZoneOptions } from "./zone-options.ts";

export interface ZoneComponents {
  readonly backend: DnsBackend;
  readonly rng: Pick<Rng, "next">;
  /** Resolves the host names outside the zone. */
  readonly names: NameCache | undefined;
}

interface Question {
  readonly name: string;
  readonly type: string;
}

/** What all steps of the answer to one question share. */
interface Search {
  /** The names within the zone that have been looked up, in lower case. */
  readonly seen: Set<string>;
  readonly isLocal: boolean;
}

interface NamedHosts {
  readonly hosts: HostSet;
  readonly asked: Asked;
  /** The service that has these hosts, or `NODES_SCOPE`. */
  readonly service: string;
}

/** An answer from the local state. `named` is present if resolving host names would give a better answer than `items`. */
type Found = Resolution & { readonly named?: NamedHosts };

const MISSING: Resolution = { rcode: RCODE.nxDomain };
const REFUSED: Resolution = { rcode: RCODE.refused };
/** The most aliases that are followed for one question, across all of its answers. */
const ALIASES_MAX = 8;
const LOOPBACK_HEX = /^(?:7f.{6}|0{31}1)$/;
/**
 * Matches names that have no records, but have names below them. They get an empty answer, because NXDOMAIN would also deny the
 * names below (RFC 8020).
 */
const BRANCH = /^(?:|service|node|addr|_[^.]+(?:\.service)?)$/;

/** Answers questions from the local state (docs/reference/dns.md). */
export class Zone {
  readonly #backend: DnsBackend;
  readonly #rng: Pick<Rng, "next">;
  readonly #names: NameCache | undefined;
  readonly #options: Required<ZoneOptions>;
  readonly #index: ServiceIndex;
  #nodes: CatalogNodes | undefined;
  readonly #endpoints = new ServiceCache<Endpoints>(({ size }) => size);
  readonly #stopListening: readonly (() => void)[];

  constructor({ backend, rng, names }: ZoneComponents, options: ZoneOptions) {
    const { domains = ["consul", "dister"], datacenter = "dc1", ttls = [], plainWeights = false } = options;
    this.#backend = backend;
    this.#rng = rng;
    this.#names = names;
    this.#options = {
      domains: domains.map((one) => one.toLowerCase().replace(/\.$/, "")),
      datacenter,
      ttls,
      plainWeights,
      addressesMax: options.addressesMax ?? 0,
    };
    this.#index = new ServiceIndex(backend.state, (name, instance) =>
      name === NODE_CHECKS_SERVICE || !canBeAnswer(instance)
        ? []
        : [`name ${name.toLowerCase()}`, `address ${hostOf(instance.host ?? "")?.hex}`],
    );
    this.#stopListening = [
      backend.state.onReset(() => this.#endpoints.clear()),
      backend.state.onChange((event) => {
        if (event.type !== "service") return;
        if (event.service === null) this.#endpoints.delete(event.name);
        else this.#endpoints.changed(event);
      }),
    ];
  }

  /** @param isLocal - true if the question comes from this machine. */
  async resolve({ name, type }: Question, isLocal: boolean): Promise<Resolution> {
    const { addressesMax } = this.#options;
    const resolution = await this.#resolve({ name, type }, { seen: new Set([name.toLowerCase()]), isLocal });
    if (addressesMax === 0 || resolution.items === undefined) return resolution;
    return { ...resolution, items: withAddressesMax(resolution.items, addressesMax) };
  }

  stop(): void {
    this.#index.stop();
    this.#names?.stop();
    for (const stop of this.#stopListening) stop();
  }

  async #resolve({ name, type }: Question, search: Search): Promise<Resolution> {
    const { named, ...resolution } = this.#lookUp(name, type);
    if (resolution.items === undefined || type === "CNAME") return resolution;
    const items = named ? await this.#withNames(named, search) : this.#withTargets(resolution.items, type, search.seen);
    return { ...resolution, items };
  }

  /**
   * Answers a question for addresses if some hosts are names. It resolves the names, because a CNAME cannot stand beside other
   * records, and a resolver that only forwards, such as dnsmasq, does not follow one.
   */
  async #withNames(named: NamedHosts, search: Search): Promise<Iterable<Item>> {
    const { hosts, asked } = named;
    const types = addressTypes(asked);
    const first = hosts.draw([...types, "CNAME"], this.#rng)!;
    if (!hosts.hasAddresses && this.#domainOf(first.data) !== undefined) {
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
    if (this.#domainOf(host.data) !== undefined) {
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
    return (await this.#resolve({ name, type }, search)).items ?? [];
  }

  /** Follows aliases within the zone and adds their records, because a resolver that only forwards does not ask for them. */
  *#withTargets(items: Iterable<Item>, type: string, seen: Set<string>): Generator<Item> {
    for (const item of items) {
      const [answer, address] = item;
      if (answer.type === "SRV" && address === undefined) {
        const additionals: Answer[] = [];
        for (const [one] of this.#follow(answer.data.target, "ANY", seen)) {
          if (one.type === "CNAME" || one.type === "A" || one.type === "AAAA") additionals.push(one);
          if (one.type !== "CNAME") break;
        }
        yield [answer, ...additionals];
      } else yield item;
      if (answer.type === "CNAME") yield* this.#follow(answer.data, type, seen);
    }
  }

  #follow(name: string, type: string, seen: Set<string>): Iterable<Item> {
    return isNewAlias(name, seen) ? this.#withTargets(this.#lookUp(name, type).items ?? [], type, seen) : [];
  }

  /** Returns the longest of the zone's domains that contains a name. */
  #domainOf(name: string): string | undefined {
    const dotted = `.${name.toLowerCase()}`;
    return this.#options.domains.filter((one) => dotted.endsWith(`.${one}`)).sort((a, b) => b.length - a.length)[0];
  }

  #lookUp(name: string, type: string): Found {
    const { datacenter } = this.#options;
    const lower = name.toLowerCase();
    const domain = this.#domainOf(name);
    if (domain === undefined) return this.#reverse(name, type);
    const soa = soaOf(domain, logIdIndex(this.#backend.state.appliedLogId()) >>> 0);
    if (lower === domain) {
      const items: Item[] = [[soa], [{ name, type: "NS", data: `ns.${domain}` }]];
      return { ...found(items.filter(([one]) => type === "ANY" || one.type === type)), soa };
    }
    const labels = lower.slice(0, -domain.length - 1).split(".");
    if (labels.at(-1) === datacenter) labels.pop();
    const resolution = this.#below(labels, { name, type, domain, datacenter, ttl: 0 });
    return resolution === REFUSED ? resolution : { ...resolution, soa };
  }

  #below(labels: readonly string[], asked: Asked): Found {
    const path = labels.join(".");
    const subject = labels.slice(0, -1).join(".");
    if (BRANCH.test(path)) return found([]);
    if (path === "ns") {
      const own = this.#backend.members().find(({ id }) => id === this.#backend.self);
      return this.#host(hostOf(own?.address.host ?? ""), asked);
    }
    // The form `_service._protocol` of RFC 2782.
    const [, service, protocol] = /^_(.+)\._([^.]+)(?:\.service)?$/.exec(path) ?? [];
    if (service !== undefined) return this.#service(service, protocol === "tcp" ? undefined : protocol, asked);
    switch (labels.at(-1)) {
      case "service":
        // Always read the leading labels as a tag, even if a service has the whole name. Otherwise its team could take over the
        // tagged name of another service.
        return this.#service(labels.at(-2)!, labels.slice(0, -2).join(".") || undefined, asked);
      case "node":
        return this.#node(subject, asked);
      case "addr":
        return this.#host(hostOfHex(subject.replace(/-\d+$/, "")), asked);
      default:
        return MISSING;
    }
  }

  #service(name: string, tag: string | undefined, question: Asked): Found {
    // Prefer the exact name: names that differ only in case are different services, possibly of different teams.
    const all = this.#index.get(`name ${name}`);
    const service = all.find((one) => one.name === name) ?? all[0];
    if (!this.#isPublic(service?.name ?? name)) return REFUSED;
    if (service === undefined && name !== SERVERS_SERVICE) return MISSING;
    const ofService = service === undefined ? this.#servers() : this.#endpointsOf(service);
    const { endpoints, hosts } = ofService.select(tag);
    if (endpoints.first === undefined) return MISSING;
    const asked = { ...question, ttl: this.#ttlOf(name) };
    if (asked.type !== "SRV") return this.#hosts(hosts, asked, name);
    return found(serviceItems(endpoints, asked, (one) => ofService.recordWeight(one, this.#options.plainWeights)));
  }

  #node(name: string, asked: Asked): Found {
    if (!this.#isPublic(NODES_SCOPE)) return REFUSED;
    const node = this.#currentNodes().get(name);
    if (node === undefined) return MISSING;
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
  #reverse(name: string, type: string): Resolution {
    const hex = reverseHex(name.toLowerCase());
    if (hex === undefined) return REFUSED;
    const { domains, datacenter } = this.#options;
    const nodes = this.#isPublic(NODES_SCOPE) ? this.#currentNodes().all() : [];
    const names = [
      ...nodes.filter(({ address }) => hostOf(address)?.hex === hex).map((node) => `${node.name}.node`),
      ...this.#index.get(`address ${hex}`).flatMap((one) => (this.#isPublic(one.name) ? [`${one.name}.service`] : [])),
    ];
    const data = names.map((one) => `${one}.${datacenter}.${domains[0]}`).find(isDnsName);
    if (data === undefined) return REFUSED;
    return found(type === "PTR" || type === "ANY" ? [[{ name, type: "PTR", data }]] : []);
  }

  #endpointsOf(service: Service): Endpoints {
    const nodes = this.#currentNodes();
    return this.#endpoints.use(service, "", (last, changes) => {
      const endpoints = last ?? new Endpoints(nodes);
      endpoints.update(service, changes);
      return endpoints;
    });
  }

  #servers(): Endpoints {
    const nodes = this.#currentNodes();
    const endpoints = new Endpoints(nodes);
    endpoints.update(nodes.servers(), undefined);
    return endpoints;
  }

  #currentNodes(): CatalogNodes {
    const nodes = CatalogNodes.of(this.#backend, this.#nodes);
    if (nodes !== this.#nodes) this.#endpoints.clear();
    this.#nodes = nodes;
    return nodes;
  }

  #ttlOf(service: string): number {
    for (const rule of this.#options.ttls) {
      const [pattern = "", seconds] = rule.toLowerCase().split("=");
      if (pattern.endsWith("*") ? service.startsWith(pattern.slice(0, -1)) : service === pattern)
        return Number(seconds);
    }
    return 0;
  }

  #isPublic(name: string): boolean {
    return this.#backend.isPublic({ right: "service:read", name });
  }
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
