import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { type AdapterReply, checksOf } from "@dister/types/internal";
import { ConsulError } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import type { ConsulCall } from "../calls/call.ts";
import type { Catalog, Lookup } from "../calls/catalog.ts";
import { instanceReadNeed } from "../calls/policy-needs.ts";
import { booleanOf, EMPTY, json, jsonFields, type RouteParts, type Routes } from "../calls/route.ts";
import { VisibleNames } from "../calls/visible-names.ts";
import { checkDefinitionOf, checksIn, statusIn } from "../definitions/check-definition.ts";
import { type CheckStatus, checkIdsOf, type Entry, MAINTENANCE_ID, SERF_CHECK } from "../definitions/checks.ts";
import { assertPlainService, Draft } from "../definitions/draft.ts";
import { Filter } from "../filter/filter.ts";
import { SELECTORS } from "../filter/selectors.ts";
import { nameOf, oneLine, type Registrar, reportOf, writeNeeds } from "./registrar.ts";
import { CheckViews, viewService } from "./views.ts";

/** `/v1/agent`: the instances and checks that were registered at this node. */
export function agentRoutes(parts: RouteParts, registrar: Registrar): Routes {
  return { ...changeRoutes(parts, registrar), ...reportRoutes(parts), ...readRoutes(parts) };
}

function changeRoutes({ catalog }: RouteParts, registrar: Registrar): Routes {
  const change = (run: (call: ConsulCall, fields: Fields) => Promise<void>) => async (call: ConsulCall) => {
    const fields = await call.fields();
    await registrar
      .serialize(call, () => run(call, fields))
      .catch((error: unknown) => {
        // An earlier attempt has removed what this one cannot find.
        if (call.earlier === undefined || !(error instanceof ConsulError) || error.consulStatus !== 404) throw error;
      });
    return EMPTY;
  };
  return {
    "PUT agent/service/register": change(async ({ access, query, node, joinAgent }, fields) => {
      assertPlainService(fields);
      const draft = Draft.ofService(fields, node(), "Name", (name) => catalog.registeredName(name, access));
      await access.require([{ right: "service:write", name: draft.service }]);
      draft.agent = await joinAgent();
      const old = registrar.stored(draft);
      if (old !== undefined && !replacesChecks({ query })) draft.keepChecks(old);
      draft.consul.maintenanceReason = old?.consul?.maintenanceReason;
      draft.setChecks(checksIn(fields).map(([check, id]) => checkDefinitionOf(check, id)));
      return registrar.save(access, [draft]);
    }),
    "PUT agent/service/deregister/": change((call) => registrar.remove(call.access, [found(catalog, "service", call)])),
    "PUT agent/service/maintenance/": change((call) => {
      const reason = reasonOf(call);
      return registrar.setMaintenance(call.access, found(catalog, "service", call), reason);
    }),
    "PUT agent/maintenance": change((call) => registrar.setNodeMaintenance(call, reasonOf(call))),
    "PUT agent/check/register": change(async (call, fields) => {
      assertKnownFields(fields, "check");
      const name = fields.text("Name");
      const serviceId = fields.text("ServiceID");
      if (name === undefined) throw new ConsulError(400, "Missing check name");
      if (serviceId === undefined) {
        await call.access.require([{ right: "service:write", name: NODE_CHECKS_SERVICE }]);
        await call.joinAgent();
      }
      const entry =
        serviceId === undefined ? call.node().checks : found(catalog, "service", { ...call, name: serviceId });
      const draft = entry === undefined ? Draft.ofNode(call.node()) : Draft.ofEntry(entry);
      draft.setChecks([checkDefinitionOf(fields, name)]);
      return registrar.save(call.access, [draft]);
    }),
    "PUT agent/check/deregister/": change((call) => {
      const { name, access } = call;
      const { node, service } = MAINTENANCE_ID;
      if (name === node) return registrar.setNodeMaintenance(call, undefined);
      if (!name.startsWith(service)) return registrar.removeCheck(access, found(catalog, "check", call), name);
      const entry = found(catalog, "service", { ...call, name: name.slice(service.length) });
      return registrar.setMaintenance(access, entry, undefined);
    }),
  };
}

function reportRoutes({ backend, catalog, ownResults }: RouteParts): Routes {
  /** Finds the TTL check of a report, and notes the report for a time without a leader. */
  const receive = async (call: ConsulCall, status: CheckStatus, output: string) => {
    const entry = found(catalog, "check", call);
    await call.access.require(writeNeeds([entry]));
    const check = checksOf(entry.instance)[checkIdsOf(entry).indexOf(call.name)];
    if (check?.type !== "ttl") throw new ConsulError(404, `CheckID "${call.name}" does not have associated TTL`);
    if (!call.isRelayed) ownResults.reported(call.name, { status, output: oneLine(output) }, check.ttlMs!);
    return reportOf(nameOf(entry), { check: check.id, status, output });
  };
  const report = async (
    call: ConsulCall,
    status: CheckStatus,
    output = call.query.get("note") ?? "",
  ): Promise<AdapterReply> => {
    // A refusal from an old state can be wrong, so only the second attempt decides the reply.
    if (backend.freshness().isStale) await receive(call, status, output).catch(() => undefined);
    await backend.sync("linearizable");
    await call.access.report([await receive(call, status, output)]);
    ownResults.forgetEnded();
    return EMPTY;
  };
  return {
    "PUT agent/check/pass/": (call) => report(call, "passing"),
    "PUT agent/check/warn/": (call) => report(call, "warning"),
    "PUT agent/check/fail/": (call) => report(call, "critical"),
    "PUT agent/check/update/": async (call) => {
      const fields = await call.fields();
      return report(call, updatedStatus(fields), fields.text("Output"));
    },
  };
}

function readRoutes(parts: RouteParts): Routes {
  const { catalog } = parts;
  const view = (entry: Entry) => ({ ...viewService(entry), Datacenter: catalog.datacenter });
  const own = async (call: ConsulCall) => {
    await sync(parts);
    const node = call.node();
    const visible = new VisibleNames(call.access, { right: "service:read", orPolicy: "service" });
    return [catalog.ofNode(node.name, visible), visible.hasNode(node.name) ? [node] : []] as const;
  };
  return {
    "GET agent/services": async (call) => {
      const filter = new Filter(call, SELECTORS.service);
      const [entries] = await own(call);
      const services = filter.select(entries, (entry) => [view(entry)]);
      return jsonFields(services, (some) => some.map((one) => [one.ID, one]));
    },
    // This route must come after the other routes with the same prefix, because the first match wins.
    "GET agent/service/": async (call) => {
      await sync(parts);
      const entry = found(catalog, "service", call);
      await call.access.require([instanceReadNeed(entry.service.name)]);
      return json(view(entry));
    },
    "GET agent/checks": async (call) => {
      const filter = new Filter(call, SELECTORS.check);
      const owners = await own(call);
      const views = new CheckViews(catalog.nodes.frozen([call.node().name]));
      const checks = filter.select(views.ofAll(...owners), (all) => all.filter((one) => one.CheckID !== SERF_CHECK.id));
      return jsonFields(checks, (some) => some.map((one) => [one.CheckID, one]));
    },
  };
}

/**
 * Allows a local read, unless this node is known to be behind. Replies of the agent API have no header that could show their age.
 */
function sync({ backend }: RouteParts): Promise<void> {
  return backend.sync(backend.freshness().isBehind ? "linearizable" : "local");
}

function found(catalog: Catalog, kind: Lookup["kind"], call: ConsulCall): Entry {
  const id = call.name;
  const entry = catalog.findForAgent({ kind, id }, call);
  if (entry !== undefined) return entry;
  throw unknownId(kind, id);
}

export function unknownId(kind: Lookup["kind"], id: string): ConsulError {
  return new ConsulError(
    404,
    `Unknown ${kind} ID "${id}". Ensure that the ${kind} ID is passed, not the ${kind} name.`,
  );
}

export function replacesChecks({ query }: Pick<ConsulCall, "query">): boolean {
  return query.has("replace-existing-checks") && booleanOf(query.get("replace-existing-checks") || "true") === true;
}

/** Reads the new status of a check from the body of a `check/update` request. */
export function updatedStatus(fields: Fields): CheckStatus {
  if (fields.text("Status") === undefined) throw fields.invalid("Status", "passing, warning, critical");
  return statusIn(fields);
}

/** Returns the reason of a maintenance request, or undefined if the request ends the maintenance. */
export function reasonOf({ query }: Pick<ConsulCall, "query">): string | undefined {
  const enable = booleanOf(query.get("enable") ?? "");
  if (enable === undefined)
    throw new ConsulError(400, `${query.has("enable") ? "Invalid" : "Missing"} value for enable`);
  return enable ? (query.get("reason") ?? "") : undefined;
}
