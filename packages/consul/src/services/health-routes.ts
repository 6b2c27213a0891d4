import type { Nodes } from "@dister/model/consul-catalog";
import { ConsulError } from "../base/errors.ts";
import type { ConsulCall } from "../calls/call.ts";
import { entriesIn } from "../calls/catalog.ts";
import { booleanOf, jsonJoined, type Query, type RouteParts, type Routes } from "../calls/route.ts";
import type { VisibleNames } from "../calls/visible-names.ts";
import { type Entry, STATUSES } from "../definitions/checks.ts";
import { Filter } from "../filter/filter.ts";
import { SELECTORS } from "../filter/selectors.ts";
import { type CheckOwners, Near } from "./near.ts";
import { catalogQuery, oneService, selected, selectedNodes, selector } from "./selection.ts";
import { CheckViews, viewNode, viewService } from "./views.ts";

/** Returns the owners of the checks in a reply, in groups that follow each other, and the nodes that the reply can name. */
type Selection = (visible: VisibleNames) => { groups: CheckOwners[]; nodes: Nodes };

/** `/v1/health`. */
export function healthRoutes(parts: RouteParts): Routes {
  const { catalog } = parts;
  const checks = (call: ConsulCall, select: Selection, state = "any"): Query["reply"] => {
    const filter = new Filter(call, SELECTORS.check);
    return (visible) => {
      const { groups, nodes } = select(visible);
      const views = new CheckViews(nodes, visible);
      const ofOwners = groups.values().flatMap(({ entries, listed }) => views.ofAll(entries, listed));
      return jsonJoined(
        filter.select(ofOwners, (all) => all.filter(({ Status }) => state === "any" || Status === state)),
      );
    };
  };
  return {
    "GET health/service/": (call) => serviceHealth(call, parts),
    "GET health/checks/": (call) => ({
      ...oneService("health/checks", call, parts),
      reply: checks(call, (visible) => {
        const { entries, nodes } = selected(call, parts, visible);
        return { groups: [{ entries, listed: [] }], nodes };
      }),
    }),
    "GET health/node/": (call) => ({
      ...catalogQuery({ route: "health/node", name: call.name.toLowerCase() }, parts),
      reply: checks(call, (visible) => {
        const nodes = catalog.nodes.frozen([call.name]);
        const listed = nodes.all().filter(({ name }) => visible.hasNode(name));
        return { groups: [{ entries: catalog.ofNode(call.name, visible), listed }], nodes };
      }),
    }),
    "GET health/state/": (call) => {
      const states: string[] = ["any", "unknown", ...STATUSES];
      if (!states.includes(call.name))
        throw new ConsulError(400, `Invalid check state: expected any, ${STATUSES.join(", ")}`);
      const near = new Near(call, parts);
      const select: Selection = (visible) => {
        const nodes = catalog.nodes.allFrozen();
        const entries = entriesIn(catalog.services(visible), selector(call, nodes));
        return { groups: near.groups({ entries, listed: selectedNodes(call, nodes, visible) }), nodes };
      };
      const query = near.keyed(catalogQuery({ route: "health/state", name: call.name }, parts));
      return { ...query, reply: checks(call, select, call.name) };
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
    const views = new CheckViews(nodes, visible);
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
