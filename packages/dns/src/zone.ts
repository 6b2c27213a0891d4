import {
  CatalogNodes,
  NODE_CHECKS_SERVICE,
  NODES_SCOPE,
  publicMeta,
  SERVERS_SERVICE,
  ServiceCache,
  ServiceIndex,
} from "@dister/model";
import { instanceAddress, logIdIndex, type Rng, type Service } from "@dister/types";
import type { Answer } from "dns-packet";
import { canBeAnswer, Endpoints } from "./endpoints.ts";
import { type Host, HostSet, hostOf, hostOfHex, isDnsName, reverseHex } from "./host.ts";
import { type Item, RCODE, type Resolution } from "./message.ts";
import { type Asked, addressItems, serviceItems, soaOf, textItems } from "./records.ts";
import type { DnsBackend, ZoneOptions } from "./zone-options.ts";

export interface ZoneComponents {
  readonly backend: DnsBackend;
  readonly rng: Pick<Rng, "next">;
}

const MISSING: Resolution = { rcode: RCODE.nxDomain };
const REFUSED: Resolution = { rcode: RCODE.refused };
/** The most aliases that are followed for one question, across all of its answers. */
const ALIASES_MAX = 8;
/**
 * Matches names that have no records, but have names below them. They get an empty answer, because NXDOMAIN would also deny the
 * names below (RFC 8020).
 */
const BRANCH = /^(?:|service|node|addr|_[^.]+(?:\.service)?)$/;

/** Answers questions from the local state (docs/reference/dns.md). */
export class Zone {
  readonly #backend: DnsBackend;
  readonly #rng: Pick<Rng, "next">;
  readonly #options: Required<ZoneOptions>;
  readonly #index: ServiceIndex;
  #nodes: CatalogNodes | undefined;
  readonly #endpoints = new ServiceCache<Endpoints>(({ size }) => size);
  readonly #stopListening: readonly (() => void)[];

  constructor({ backend, rng }: ZoneComponents, options: ZoneOptions) {
    const { domains = ["consul", "dister"], datacenter = "dc1", ttls = [], plainWeights = false } = options;
    this.#backend = backend;
    this.#rng = rng;
    this.#options = {
      domains: domains.map((one) => one.toLowerCase().replace(/\.$/, "")),
      datacenter,
      ttls,
      plainWeights,
    };
    this.#index = new ServiceIndex(backend.state, (name, instance) =>
      name === NODE_CHECKS_SERVICE || !canBeAnswer(instance)
        ? []
        : [`name ${name.toLowerCase()}`, `address ${hostOf(instanceAddress(instance).host ?? "")?.hex}`],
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

  resolve({ name, type }: { name: string; type: string }): Resolution {
    const resolution = this.#lookUp(name, type);
    if (resolution.items === undefined || type === "CNAME") return resolution;
    return { ...resolution, items: this.#withTargets(resolution.items, type, new Set([name.toLowerCase()])) };
  }

  stop(): void {
    this.#index.stop();
    for (const stop of this.#stopListening) stop();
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
    if (seen.size > ALIASES_MAX || seen.has(name.toLowerCase())) return [];
    const { items } = this.#lookUp(name, type);
    seen.add(name.toLowerCase());
    return this.#withTargets(items ?? [], type, seen);
  }

  #lookUp(name: string, type: string): Resolution {
    const { domains, datacenter } = this.#options;
    const lower = name.toLowerCase();
    const [domain] = domains.filter((one) => `.${lower}`.endsWith(`.${one}`)).sort((a, b) => b.length - a.length);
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

  #below(labels: readonly string[], asked: Asked): Resolution {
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

  #service(name: string, tag: string | undefined, question: Asked): Resolution {
    // Prefer the exact name: names that differ only in case are different services, possibly of different teams.
    const all = this.#index.get(`name ${name}`);
    const service = all.find((one) => one.name === name) ?? all[0];
    if (!this.#isPublic(service?.name ?? name)) return REFUSED;
    if (service === undefined && name !== SERVERS_SERVICE) return MISSING;
    const ofService = service === undefined ? this.#servers() : this.#endpointsOf(service);
    const { endpoints, hosts } = ofService.select(tag);
    if (endpoints.first === undefined) return MISSING;
    const asked = { ...question, ttl: this.#ttlOf(name) };
    if (asked.type !== "SRV") return found(addressItems(hosts, asked, this.#rng));
    return found(serviceItems(endpoints, asked, (one) => ofService.recordWeight(one, this.#options.plainWeights)));
  }

  #node(name: string, asked: Asked): Resolution {
    if (!this.#isPublic(NODES_SCOPE)) return REFUSED;
    const node = this.#currentNodes().get(name);
    if (node === undefined) return MISSING;
    const { items = [] } = this.#host(hostOf(node.address), asked);
    return found([...items, ...textItems(publicMeta(node.machine), asked)]);
  }

  #host(host: Host | undefined, asked: Asked): Resolution {
    if (host === undefined) return MISSING;
    const hosts = new HostSet();
    hosts.count(host, 1);
    return found(addressItems(hosts, asked, this.#rng));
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
