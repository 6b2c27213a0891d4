import { type CatalogNode, type FrozenNodes, type Nodes, nodeNameOf } from "@dister/model/consul-catalog";
import type { Service } from "@dister/types";
import type { BodyKey } from "@dister/types/internal";
import { foldedName } from "../base/ids.ts";
import type { ConsulCall } from "../calls/call.ts";
import { type Query, type RouteParts, waitsFor } from "../calls/route.ts";
import type { Topic } from "../calls/topics.ts";
import type { VisibleNames } from "../calls/visible-names.ts";
import type { Entry } from "../definitions/checks.ts";
import { Near } from "./near.ts";

/** Even a query with a cached reply goes through the instances of its service. Up to this many take a few microseconds. */
const FEW_INSTANCES = 50;

/** The nodes of each service, which all replies share until one of those nodes or the members change. */
const NODES = new WeakMap<Service, { readonly index: number; readonly members: object; readonly nodes: FrozenNodes }>();

/** Returns the common fields of a blocking query of the catalog: the required right, what to wait for, and the index function. */
export function catalogQuery(topic: Topic, parts: RouteParts): Omit<Query, "reply"> {
  const { backend, indexes } = parts;
  const sources = () => [indexes.topic(topic), backend.members(), ...numberSources(topic, parts)];
  return { right: "service:read", sources, ...waitsFor(topic, parts) };
}

/** Returns where the `CreateIndex` and `ModifyIndex` of an answer come from. They can change without a change of its topic. */
function numberSources(
  { route, name }: Topic,
  { backend: { state }, catalog, indexes }: RouteParts,
): BodyKey["sources"] {
  const servicesAtNode = () => catalog.serviceNamesAt(name).map((service) => state.service(service));
  switch (route) {
    case "health/service":
      return [indexes.topic({ route: "numbers/service", name })];
    case "catalog/node":
      return [state.machine(name), ...servicesAtNode()];
    case "health/node":
      return [catalog.nodes.get(name)?.checks?.modifyIndex, ...servicesAtNode()];
    case "catalog/nodes":
    case "health/state":
      return [indexes.topic({ route: "numbers/list", name: route })];
    default:
      return [];
  }
}

/** As {@link catalogQuery}, for a query of one service. */
export function oneService(route: Topic["route"], call: ConsulCall, parts: RouteParts): Omit<Query, "reply"> {
  const { name } = call;
  const { backend, indexes, catalog } = parts;
  const topic = { route, name: foldedName(name) };
  const service = () => backend.state.service(catalog.storedName(name));
  return new Near(call, parts).keyed<Omit<Query, "reply">>({
    ...catalogQuery(topic, parts),
    sources: () => [service(), indexes.topic(topic), backend.members(), ...numberSources(topic, parts)],
    isSmall: (isCached) => (service()?.instances.length ?? 0) <= FEW_INSTANCES && isCached(),
    // Try the lowercase name too, because a deleted service no longer has a stored name.
    index: (visible) => (visible.has(catalog.storedName(name)) || visible.has(topic.name) ? indexes.topic(topic) : 1),
  });
}

/** Returns a predicate for the query parameters `tag` and `node-meta`. */
export function selector({ query }: ConsulCall, nodes: Nodes): (entry: Entry) => boolean {
  const tags = [...new Set(query.getAll("tag").map((tag) => tag.toLowerCase()))];
  if (tags.length === 0 && !query.has("node-meta")) return () => true;
  return ({ instance }) => {
    // Go through the instance's tags only once, because it can have a thousand.
    const missing = new Set(tags);
    for (const tag of instance.tags ?? []) missing.delete(tag.toLowerCase());
    return missing.size === 0 && hasMeta(nodes.nodeOf(instance), query);
  };
}

/**
 * Returns the instances of the service in the request's path that match the query parameters `tag` and `node-meta`, in the order
 * of `near`, and their nodes as they are now. There are no instances if the caller is not allowed to see the service.
 */
export function selected(
  call: ConsulCall,
  parts: RouteParts,
  visible: VisibleNames,
): { entries: Entry[]; nodes: Nodes } {
  const entries = parts.catalog.ofService(call.name);
  const service = entries[0]?.service;
  if (service === undefined || !visible.has(service.name)) return { entries: [], nodes: parts.catalog.nodes };
  const nodes = nodesOf(service, parts);
  return { entries: new Near(call, parts).entries(entries.filter(selector(call, nodes))), nodes };
}

function nodesOf(service: Service, { backend, catalog, indexes }: RouteParts): FrozenNodes {
  const name = foldedName(service.name);
  const index = Math.max(
    indexes.topic({ route: "health/service", name }),
    indexes.topic({ route: "numbers/service", name }),
  );
  const members = backend.members();
  const known = NODES.get(service);
  if (known?.index === index && known.members === members) return known.nodes;
  const nodes = catalog.nodes.frozen(service.instances.map(nodeNameOf));
  NODES.set(service, { index, members, nodes });
  return nodes;
}

/** Returns the nodes that the caller can list and that match the parameter `node-meta`. */
export function selectedNodes({ query }: ConsulCall, nodes: FrozenNodes, visible: VisibleNames): CatalogNode[] {
  return nodes.all().filter((node) => visible.hasNode(node.name) && hasMeta(node, query));
}

function hasMeta({ machine }: CatalogNode, query: URLSearchParams): boolean {
  return query.getAll("node-meta").every((pair) => {
    const [name = ""] = pair.split(":", 1);
    return machine?.meta[name] === pair.slice(name.length + 1);
  });
}
