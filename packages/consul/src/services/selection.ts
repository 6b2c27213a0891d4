import { type CatalogNode, NODE_CHECKS_SERVICE, NODES_SCOPE } from "@dister/model/consul-catalog";
import { foldedName } from "../base/ids.ts";
import type { ConsulCall } from "../calls/call.ts";
import type { Catalog } from "../calls/catalog.ts";
import type { Query, RouteParts } from "../calls/route.ts";
import type { VisibleNames } from "../calls/visible-names.ts";
import type { Entry } from "../definitions/checks.ts";

/** Even a query with a cached reply goes through the instances of its service. Up to this many take a few microseconds. */
const FEW_INSTANCES = 50;

/**
 * Returns the common fields of a blocking query over all services: the required right, the data to watch, and the index function.
 */
export function allServices(index: () => number): Omit<Query, "reply"> {
  return { right: "service:read", targets: [{ type: "services" }, { type: "members" }, { type: "machines" }], index };
}

/**
 * Returns the common fields of a blocking query over one service and the nodes of its instances: the required right, the data to
 * watch, and the index function. {@link allServices} does the same for all services.
 */
export function oneService(
  { backend, indexes, catalog }: RouteParts,
  name: string,
  field: "definedIndex" | "modifyIndex",
): Omit<Query, "reply"> {
  const services = [...new Set([foldedName(name), NODE_CHECKS_SERVICE])].map(
    (one) => ({ type: "service", name: one }) as const,
  );
  const service = () => backend.state.service(catalog.storedName(name));
  return {
    right: "service:read",
    targets: [...services, { type: "members" }, { type: "machines" }],
    sources: () => [service(), catalog.nodes],
    isSmall: (isCached) => (service()?.instances.length ?? 0) <= FEW_INSTANCES && isCached(),
    index: (visible) => {
      const stored = catalog.storedName(name);
      // Try the lowercase name too, because a deleted service no longer has a stored name.
      return visible.has(stored) || visible.has(foldedName(name)) ? indexes.service(stored, field, catalog) : 1;
    },
  };
}

/** Returns a predicate for the query parameters `tag` and `node-meta`. */
export function selector({ query }: ConsulCall, { nodes }: Catalog): (entry: Entry) => boolean {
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
 * Returns the instances of the service in the request's path that match the query parameters `tag` and `node-meta`. The list is
 * empty if the caller is not allowed to see the service.
 */
export function selected(call: ConsulCall, catalog: Catalog, visible: VisibleNames): Entry[] {
  const entries = catalog.ofService(call.name);
  return entries[0] && visible.has(entries[0].service.name) ? entries.filter(selector(call, catalog)) : [];
}

/** Returns the nodes that the caller can list and that match the parameter `node-meta`. */
export function selectedNodes({ query }: ConsulCall, { nodes }: Catalog, visible: VisibleNames): CatalogNode[] {
  return visible.has(NODES_SCOPE) ? nodes.all().filter((node) => hasMeta(node, query)) : [];
}

function hasMeta({ machine }: CatalogNode, query: URLSearchParams): boolean {
  return query.getAll("node-meta").every((pair) => {
    const [name = ""] = pair.split(":", 1);
    return machine?.meta[name] === pair.slice(name.length + 1);
  });
}
