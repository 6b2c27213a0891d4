import type { CatalogNode } from "@dister/model";
import { entriesIn } from "./catalog.ts";
import { type Entry, STATUSES } from "./checks.ts";
import { ConsulError } from "./errors.ts";
import { booleanOf, type Call, jsonList, type Query, type RouteParts, type Routes } from "./route.ts";
import { allServices, hasMeta, oneService, selected, selector } from "./selection.ts";
import { CheckViews, viewNode, viewService } from "./views.ts";

/** `/v1/health`. */
export function healthRoutes(parts: RouteParts): Routes {
  const { catalog, indexes } = parts;
  const anyCheck = allServices(() => indexes.last.health);
  const checks = (entries: Iterable<Entry>, nodes: readonly CatalogNode[], state = "any") =>
    jsonList(new CheckViews(catalog).ofAll(entries, nodes), (all) =>
      all.filter(({ Status }) => state === "any" || Status === state),
    );
  return {
    "GET health/service/": (call) => serviceHealth(call, parts),
    "GET health/checks/": (call) => ({
      ...oneService(parts, call.name, "modifyIndex"),
      reply: () => checks(selected(call, catalog), []),
    }),
    "GET health/node/": ({ name }) => ({
      ...anyCheck,
      reply: () => checks(catalog.ofNode(name), [catalog.nodes.get(name) ?? []].flat()),
    }),
    "GET health/state/": (call) => {
      const states: string[] = ["any", "unknown", ...STATUSES];
      if (!states.includes(call.name))
        throw new ConsulError(400, `Invalid check state: expected any, ${STATUSES.join(", ")}`);
      const reply = () => {
        const nodes = catalog.nodes.all().filter((node) => hasMeta(node, call.query));
        return checks(entriesIn(catalog.services(), selector(call, catalog)), nodes, call.name);
      };
      return { ...anyCheck, reply };
    },
  };
}

function serviceHealth(call: Call, parts: RouteParts): Query {
  const { catalog } = parts;
  const onlyPassing = call.query.has("passing") && booleanOf(call.query.get("passing") || "true");
  if (onlyPassing === undefined) throw new ConsulError(400, "Invalid value for ?passing");
  const reply = () => {
    const views = new CheckViews(catalog);
    return jsonList(selected(call, catalog), (entry) => {
      const node = views.nodes.nodeOf(entry.instance);
      const Checks = [...views.ofNode(node), ...views.ofEntry(entry)];
      if (onlyPassing && Checks.some(({ Status }) => Status !== "passing")) return [];
      return [{ Node: viewNode(node, catalog.datacenter), Service: viewService(entry), Checks }];
    });
  };
  return { ...oneService(parts, call.name, "modifyIndex"), reply };
}
