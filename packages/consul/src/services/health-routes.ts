import { type CatalogNode, NODES_SCOPE } from "@dister/model/consul-catalog";
import { ConsulError } from "../base/errors.ts";
import type { ConsulCall } from "../calls/call.ts";
import { entriesIn } from "../calls/catalog.ts";
import { booleanOf, jsonJoined, type Query, type RouteParts, type Routes } from "../calls/route.ts";
import type { VisibleNames } from "../calls/visible-names.ts";
import { type Entry, STATUSES } from "../definitions/checks.ts";
import { Filter } from "../filter/filter.ts";
import { SELECTORS } from "../filter/selectors.ts";
import { allServices, oneService, selected, selectedNodes, selector } from "./selection.ts";
import { CheckViews, viewNode, viewService } from "./views.ts";

type CheckOwners = (visible: VisibleNames) => [entries: Iterable<Entry>, nodes: readonly CatalogNode[]];

/** `/v1/health`. */
export function healthRoutes(parts: RouteParts): Routes {
  const { catalog, indexes } = parts;
  const anyCheck = allServices(() => indexes.last.health);
  const checks = (call: ConsulCall, owners: CheckOwners, state = "any"): Query["reply"] => {
    const filter = new Filter(call, SELECTORS.check);
    return (visible) =>
      jsonJoined(
        filter.select(new CheckViews(catalog).ofAll(...owners(visible)), (all) =>
          all.filter(({ Status }) => state === "any" || Status === state),
        ),
      );
  };
  return {
    "GET health/service/": (call) => serviceHealth(call, parts),
    "GET health/checks/": (call) => ({
      ...oneService(parts, call.name, "modifyIndex"),
      reply: checks(call, (visible) => [selected(call, catalog, visible), []]),
    }),
    "GET health/node/": (call) => ({
      ...anyCheck,
      reply: checks(call, (visible) => {
        const node = catalog.nodes.get(call.name);
        return [catalog.ofNode(call.name, visible), node && visible.has(NODES_SCOPE) ? [node] : []];
      }),
    }),
    "GET health/state/": (call) => {
      const states: string[] = ["any", "unknown", ...STATUSES];
      if (!states.includes(call.name))
        throw new ConsulError(400, `Invalid check state: expected any, ${STATUSES.join(", ")}`);
      const owners: CheckOwners = (visible) => [
        entriesIn(catalog.services(visible), selector(call, catalog)),
        selectedNodes(call, catalog, visible),
      ];
      return { ...anyCheck, reply: checks(call, owners, call.name) };
    },
  };
}

function serviceHealth(call: ConsulCall, parts: RouteParts): Query {
  const { catalog } = parts;
  const onlyPassing = call.query.has("passing") && booleanOf(call.query.get("passing") || "true");
  if (onlyPassing === undefined) throw new ConsulError(400, "Invalid value for ?passing");
  const filter = new Filter(call, SELECTORS.health);
  const reply = (visible: VisibleNames) => {
    const views = new CheckViews(catalog);
    const elementsOf = (entry: Entry) => {
      const node = views.nodes.nodeOf(entry.instance);
      const Checks = views.ofInstance(entry);
      if (onlyPassing && Checks.some(({ Status }) => Status !== "passing")) return [];
      return [{ Node: viewNode(node, catalog.datacenter), Service: viewService(entry), Checks }];
    };
    return jsonJoined(filter.select(selected(call, catalog, visible), elementsOf));
  };
  return { ...oneService(parts, call.name, "modifyIndex"), reply };
}
