import { type CatalogNode, NODES_SERVICE } from "@dister/model";
import type { Catalog } from "./catalog.ts";
import type { Entry } from "./checks.ts";
import { ConsulError } from "./errors.ts";
import type { Call, Query, RouteParts } from "./route.ts";

/** The scope of a query for all services. */
export function allServices(index: () => number): Omit<Query, "reply"> {
  return { needs: [{ right: "service:read" }], targets: [{ type: "services" }, { type: "members" }], index };
}

/** The scope of a query for one service and the nodes of its instances. */
export function oneService(
  { indexes }: RouteParts,
  name: string,
  field: "definedIndex" | "modifyIndex",
): Omit<Query, "reply"> {
  if (name === "") throw new ConsulError(400, "Missing service name");
  const services = [...new Set([name, NODES_SERVICE])].map((one) => ({ type: "service", name: one }) as const);
  return {
    needs: [{ right: "service:read", name }],
    targets: [...services, { type: "members" }],
    index: () => indexes.service(name, field),
  };
}

/** The filter of the parameters `tag` and `node-meta`. */
export function selector({ query }: Call, { nodes }: Catalog): (entry: Entry) => boolean {
  const tags = [...new Set(query.getAll("tag").map((tag) => tag.toLowerCase()))];
  if (tags.length === 0 && !query.has("node-meta")) return () => true;
  return ({ instance }) =>
    tags.every((tag) => instance.tags?.some((one) => one.toLowerCase() === tag)) &&
    hasMeta(nodes.nodeOf(instance), query);
}

/** The selected instances of the service that a call names. */
export function selected(call: Call, catalog: Catalog): Entry[] {
  return catalog.ofService(call.name).filter(selector(call, catalog));
}

export function hasMeta({ entry }: CatalogNode, query: URLSearchParams): boolean {
  return query.getAll("node-meta").every((pair) => {
    const [name = ""] = pair.split(":", 1);
    return entry?.instance.meta?.[name] === pair.slice(name.length + 1);
  });
}
