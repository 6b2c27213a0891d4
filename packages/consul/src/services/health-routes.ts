import { type CatalogNode, NODES_SCOPE, type Nodes } from "@dister/model/consul-catalog";
import { ConsulError } from "../base/errors.ts";
import type { ConsulCall } from "../calls/call.ts";
import { entriesIn } from "../calls/catalog.ts";
import { booleanOf, jsonJoined, type Query, type RouteParts, type Routes } from "../calls/route.ts";
import type { VisibleNames } from "../calls/visible-names.ts";
import { type Entry, STATUSES } from "../definitions/checks.ts";
import { Filter } from "../filter/filter.ts";
import { SELECTORS } from "../filter/selectors.ts";
import { catalogQuery, oneService, selected, selectedNodes, selector } from "./selection.ts";
import { CheckViews, viewNode, viewService } from "./views.ts";

/** The instances and the nodes whose checks a reply lists, and the nodes that it can name. */
type CheckOwners = (visible: VisibleNames) => { entries: Iterable<Entry>; listed?: CatalogNode[]; nodes: Nodes };

/** `/v1/health`. */
export function healthRoutes(parts: RouteParts): Routes {
  const { catalog } = parts;
  const checks = (call: ConsulCall, owners: CheckOwners, state = "any"): Query["reply"] => {
    const filter = new Filter(call, SELECTORS.check);
    return (visible) => {
      const { entries, listed = [], nodes } = owners(visible);
      return jsonJoined(
        filter.select(new CheckViews(nodes).ofAll(entries, listed), (all) =>
          all.filter(({ Status }) => state === "any" || Status === state),
        ),
      );
    };
  };
  return {
    "GET health/service/": (call) => serviceHealth(call, parts),
    "GET health/checks/": (call) => ({
      ...oneService("health/checks", call, parts),
      reply: checks(call, (visible) => selected(call, parts, visible)),
    }),
    "GET health/node/": (call) => ({
      ...catalogQuery({ route: "health/node", name: call.name.toLowerCase() }, parts),
      reply: checks(call, (visible) => {
        const nodes = catalog.nodes.frozen([call.name]);
        const listed = visible.has(NODES_SCOPE) ? nodes.all() : [];
        return { entries: catalog.ofNode(call.name, visible), listed, nodes };
      }),
    }),
    "GET health/state/": (call) => {
      const states: string[] = ["any", "unknown", ...STATUSES];
      if (!states.includes(call.name))
        throw new ConsulError(400, `Invalid check state: expected any, ${STATUSES.join(", ")}`);
      const owners: CheckOwners = (visible) => {
        const nodes = catalog.nodes.allFrozen();
        const entries = entriesIn(catalog.services(visible), selector(call, nodes));
        return { entries, listed: selectedNodes(call, nodes, visible), nodes };
      };
      const query = catalogQuery({ route: "health/state", name: call.name }, parts);
      return { ...query, reply: checks(call, owners, call.name) };
    },
  };
}

function serviceHealth(call: ConsulCall, parts: RouteParts): Query {
  const { catalog } = parts;
  const onlyPassing = call.query.has("passing") && booleanOf(call.query.get("passing") || "true");
  if (onlyPassing === undefined) throw new ConsulError(400, "Invalid value for ?passing");
  const filter = new Filter(call, SELECTORS.health);
  const reply = (visible: VisibleNames) => {
    const { entries, nodes } = selected(call, parts, visible);
    const views = new CheckViews(nodes);
    const elementsOf = (entry: Entry) => {
      const node = nodes.nodeOf(entry.instance);
      const Checks = views.ofInstance(entry);
      if (onlyPassing && Checks.some(({ Status }) => Status !== "passing")) return [];
      return [{ Node: viewNode(node, catalog.datacenter), Service: viewService(entry), Checks }];
    };
    return jsonJoined(filter.select(entries, elementsOf));
  };
  return { ...oneService("health/service", call, parts), reply };
}
