import { type CatalogNode, nodeNameOf } from "@dister/model/consul-catalog";
import { zoneOf, zoneOfMachine } from "@dister/model/services";
import type { ConsulCall } from "../calls/call.ts";
import type { Query, RouteParts } from "../calls/route.ts";
import type { Entry } from "../definitions/checks.ts";

const DISTANCES = ["own", "inZone", "far"] as const;

/** The instances and the nodes whose checks a reply lists. */
export interface CheckOwners {
  readonly entries: Iterable<Entry>;
  readonly listed: readonly CatalogNode[];
}

interface Place {
  /** The name of a node, in lower case. */
  readonly name: string;
  readonly zone: string | undefined;
}

/** The order that the parameter `near` asks for: first the named node, then its zone, and then the rest. */
export class Near {
  readonly #call: ConsulCall;
  readonly #catalog: RouteParts["catalog"];

  constructor(call: ConsulCall, { catalog }: RouteParts) {
    this.#call = call;
    this.#catalog = catalog;
  }

  /** Returns a query whose encoded reply serves only requests from the same place. The URL does not tell where `_agent` is. */
  keyed<Given extends Pick<Query, "sources">>(query: Given): Given {
    const { sources } = query;
    if (sources === undefined || !this.#call.query.has("near")) return query;
    return { ...query, sources: () => [...sources(), JSON.stringify(this.#origin() ?? null)] };
  }

  entries(entries: Entry[]): Entry[] {
    return this.#sorted(entries, placeOfEntry);
  }

  nodes(nodes: CatalogNode[]): CatalogNode[] {
    return this.#sorted(nodes, placeOfNode);
  }

  /** Splits nodes and instances into groups, the nearest first. Without an origin, it does not iterate over them. */
  groups(all: CheckOwners): CheckOwners[] {
    const origin = this.#origin();
    if (origin === undefined) return [all];
    const entries = Object.groupBy(all.entries, (entry) => distance(origin, placeOfEntry(entry)));
    const listed = Object.groupBy(all.listed, (node) => distance(origin, placeOfNode(node)));
    return DISTANCES.map((one) => ({ entries: entries[one] ?? [], listed: listed[one] ?? [] }));
  }

  #sorted<Item>(items: Item[], placeOf: (item: Item) => Place): Item[] {
    const origin = this.#origin();
    if (origin === undefined) return items;
    const groups = Object.groupBy(items, (item) => distance(origin, placeOf(item)));
    return DISTANCES.flatMap((one) => groups[one] ?? []);
  }

  /** As in Consul, an unknown node is no error, and leaves the order as it is. */
  #origin(): Place | undefined {
    const name = this.#call.query.get("near");
    if (!name) return undefined;
    const node = name === "_agent" ? this.#call.node() : this.#catalog.nodes.get(name);
    return node && placeOfNode(node);
  }
}

function placeOfEntry({ instance }: Entry): Place {
  return { name: nodeNameOf(instance).toLowerCase(), zone: zoneOf(instance) };
}

function placeOfNode({ name, machine }: CatalogNode): Place {
  return { name: name.toLowerCase(), zone: zoneOfMachine(machine) };
}

function distance(origin: Place, { name, zone }: Place): (typeof DISTANCES)[number] {
  if (name === origin.name) return "own";
  return zone !== undefined && zone === origin.zone ? "inZone" : "far";
}
