import type { AdapterReply } from "@dister/types/internal";
import type { ConsulCall } from "../calls/call.ts";
import { sourceOf } from "../calls/own-results.ts";
import { instanceReadNeed } from "../calls/policy-needs.ts";
import type { RouteParts, Routes } from "../calls/route.ts";
import type { Entry } from "../definitions/checks.ts";
import { type HealthRequest, healthReply } from "./instance-health.ts";
import { CheckViews, viewService } from "./views.ts";

/** `/v1/agent/health`: the health of the instances at one node, for load balancers. */
export function agentHealthRoutes(parts: RouteParts): Routes {
  return {
    "GET agent/health/service/id/": (call) => answer("id", call, parts),
    "GET agent/health/service/name/": (call) => answer("name", call, parts),
  };
}

async function answer(by: HealthRequest["by"], call: ConsulCall, parts: RouteParts): Promise<AdapterReply> {
  const { backend, catalog, ownResults } = parts;
  const { name, query, access, isRelayed } = call;
  const { isStale } = backend.freshness();
  // A client node has results of its own, so it is better served by an error than by an old state.
  await backend.sync(isStale && isRelayed ? "linearizable" : "local");
  const node = call.node();
  const entries =
    by === "id"
      ? [catalog.find({ kind: "service", id: name, node: node.name }, access) ?? []].flat()
      : catalog.atNode(name, node.name);
  const service = entries[0]?.service.name ?? (by === "name" ? name : undefined);
  if (service !== undefined) await access.require([instanceReadNeed(service)]);

  const views = new CheckViews(catalog.nodes);
  const checksOf = (entry: Entry) =>
    views.ofInstance(entry).map((shown) => {
      if (!isStale || isRelayed) return shown;
      return ownResults.appliedTo(shown, sourceOf(shown.CheckID, shown.ServiceID === "" ? node.checks : entry));
    });
  const instances = entries.map((entry) => ({
    Service: { ...viewService(entry), Datacenter: catalog.datacenter },
    Checks: checksOf(entry),
  }));
  return healthReply({ by, name, query }, instances);
}
