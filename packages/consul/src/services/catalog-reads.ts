import type { Nodes } from "@dister/model/consul-catalog";
import { serviceNameOf } from "../base/ids.ts";
import type { ConsulCall } from "../calls/call.ts";
import { entriesOf } from "../calls/catalog.ts";
import {
  enclosed,
  json,
  jsonFields,
  jsonJoined,
  jsonText,
  type Query,
  type RouteParts,
  type Routes,
} from "../calls/route.ts";
import type { Entry } from "../definitions/checks.ts";
import { Filter } from "../filter/filter.ts";
import { SELECTORS } from "../filter/selectors.ts";
import { Near } from "./near.ts";
import { catalogQuery, oneService, selected, selectedNodes, selector } from "./selection.ts";
import { viewNode, viewService } from "./views.ts";

/** The reads under `/v1/catalog`. */
export function catalogReads(parts: RouteParts): Routes {
  const { catalog } = parts;
  return {
    "GET catalog/services": (call) => tagsByService(call, parts),
    "GET catalog/service/": (call) => {
      const filter = new Filter(call, SELECTORS.catalogService);
      return {
        ...oneService("catalog/service", call, parts),
        reply: (visible) => {
          const { entries, nodes } = selected(call, parts, visible);
          const view = flatViews(nodes, catalog.datacenter);
          return jsonJoined(filter.select(entries, (entry) => [view(entry)]));
        },
      };
    },
    "GET catalog/nodes": (call) => {
      const filter = new Filter(call, SELECTORS.node);
      const near = new Near(call, parts);
      return {
        ...near.keyed(catalogQuery({ route: "catalog/nodes", name: "" }, parts)),
        reply: (visible) => {
          const nodes = near.nodes(selectedNodes(call, catalog.nodes.allFrozen(), visible));
          return jsonJoined(filter.select(nodes, (node) => [viewNode(node, catalog.datacenter)]));
        },
      };
    },
    "GET catalog/node/": (call) => nodeServices(call, parts, "object"),
    "GET catalog/node-services/": (call) => nodeServices(call, parts, "list"),
  };
}

function tagsByService(call: ConsulCall, parts: RouteParts): Query {
  const { catalog } = parts;
  const filter = new Filter(call, SELECTORS.catalogService);
  return {
    ...catalogQuery({ route: "catalog/services", name: "" }, parts),
    orPolicy: "service",
    reply: (visible) => {
      const services = catalog.services(visible);
      const readsNodes = call.query.has("filter") || call.query.has("node-meta");
      const nodes = readsNodes ? catalog.nodes.allFrozen() : catalog.nodes;
      const isSelected = selector(call, nodes);
      const view = flatViews(nodes, catalog.datacenter);
      function* fields(): Generator<[string, string[]][]> {
        for (const service of services) {
          const found: (readonly Entry[])[] = [];
          for (const entries of filter.select([service], (one) => entriesOf(one).filter(isSelected), view)) {
            if (entries.length > 0) found.push(entries);
            yield [];
          }
          yield tagsByName(found.flat());
        }
      }
      return jsonFields(fields(), (some) => some);
    },
  };
}

/** Collects the tags for each spelling of a service's name. The instances of one service can use several spellings. */
function tagsByName(entries: readonly Entry[]): [string, string[]][] {
  const byName = new Map<string, Set<string>>();
  for (const entry of entries) {
    const name = serviceNameOf(entry);
    const tags = byName.getOrInsertComputed(name, () => new Set());
    for (const tag of entry.instance.tags ?? []) tags.add(tag);
  }
  return [...byName].map(([name, tags]) => [name, [...tags]]);
}

function nodeServices(call: ConsulCall, parts: RouteParts, form: "object" | "list"): Query {
  const { catalog } = parts;
  const filter = new Filter(call, SELECTORS.service);
  return {
    ...catalogQuery({ route: "catalog/node", name: call.name.toLowerCase() }, parts),
    reply: (visible) => {
      const builtIn = catalog.ofServer(call.name, visible);
      const registered = catalog.ofNode(call.name, visible);
      function* entries(): Generator<Entry> {
        yield* builtIn;
        yield* registered;
      }
      const [first] = entries();
      const named = catalog.nodes.get(call.name);
      const listed = named && visible.hasNode(named.name) ? named : undefined;
      const node = first ? catalog.nodes.nodeOf(first.instance) : listed;
      if (node === undefined) return json(null);
      const start = `{"Node":${JSON.stringify(viewNode(node, catalog.datacenter))},"Services":`;
      const views = filter.select(entries(), (entry) => [viewService(entry)]);
      return form === "list"
        ? jsonText(enclosed([`${start}[`, "]}"], views, (some) => some.map((one) => JSON.stringify(one))))
        : jsonFields(views, (some) => some.map((one) => [one.ID, one]), [`${start}{`, "}}"]);
    },
  };
}

/** Returns a function that shows an instance and its node in one flat object. */
function flatViews(nodes: Nodes, datacenter: string): (entry: Entry) => object {
  return (entry) => {
    const { Meta: NodeMeta, ...node } = viewNode(nodes.nodeOf(entry.instance), datacenter);
    const { Service: ServiceName, CreateIndex, ModifyIndex, ...fields } = viewService(entry);
    const prefixed = Object.fromEntries(Object.entries(fields).map(([name, value]) => [`Service${name}`, value]));
    return { ...node, NodeMeta, ServiceName, ...prefixed, CreateIndex, ModifyIndex };
  };
}
