import { CATALOG_META, type CatalogNode, NODES_SERVICE } from "@dister/model";
import type { BackendCall } from "@dister/types";
import { ConsulError } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import { serviceIdOf } from "../base/ids.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import type { Catalog } from "../calls/catalog.ts";
import { type Call, json, type RouteParts, type Routes } from "../calls/route.ts";
import { checksIn, fixedCheckOf } from "../definitions/check-definition.ts";
import { SERF_CHECK } from "../definitions/checks.ts";
import { assertPlainService, Draft } from "../definitions/draft.ts";
import type { Registrar } from "./registrar.ts";

/** The changes under `/v1/catalog`. */
export function catalogRoutes(parts: RouteParts, registrar: Registrar): Routes {
  const { catalog } = parts;
  const change = (run: (call: Call, fields: Fields, node: string) => Promise<void>) => async (call: Call) => {
    const fields = await call.fields();
    const node = fields.text("Node");
    if (node === undefined) throw new ConsulError(400, "Must provide node");
    catalog.assertDatacenter(fields.text("Datacenter"));
    await registrar.serialize(call, () => run(call, fields, node));
    return json(true);
  };
  return {
    "PUT catalog/register": change(({ access }, fields, node) =>
      registrar.save(access, draftsOf(fields, node, { catalog, registrar, access })),
    ),
    "PUT catalog/deregister": change(async ({ access }, fields, node) => {
      const kind = fields.text("ServiceID") === undefined ? "check" : "service";
      const id = fields.text(`${kind}ID`);
      if (id === undefined) {
        await access.require([{ right: "service:write", name: NODES_SERVICE }]);
        return registrar.remove(access, [...catalog.ofNode(node)].concat(catalog.nodes.get(node)?.entry ?? []));
      }
      const entry = catalog.find({ kind, id, node }, access);
      if (entry === undefined) return;
      await (kind === "service" ? registrar.remove(access, [entry]) : registrar.removeCheck(access, entry, id));
    }),
  };
}

/** The instances that `catalog/register` changes: those of the node, of its service, and of its checks. */
function draftsOf(
  fields: Fields,
  name: string,
  { catalog, registrar, access }: { catalog: Catalog; registrar: Registrar; access: BackendCall },
): Draft[] {
  assertKnownFields(fields, "node");
  const known = catalog.nodes.get(name);
  // A member or an agent has its address and its health from the cluster.
  const isLive = (known?.member ?? known?.entry?.instance.agent) !== undefined;
  const isKept = known !== undefined && (fields.flag("SkipNodeUpdate") || (isLive && !fields.value("NodeMeta")));
  const node: CatalogNode =
    known && (isKept || isLive) ? known : { name: known?.name ?? name, address: fields.text("Address") ?? "" };
  if (node.address === "") throw new ConsulError(400, "Must provide address if SkipNodeUpdate is not set");
  /** By the id of the service; empty for the node. */
  const drafts = new Map(isKept ? [] : [["", Draft.ofNode(node, fields)]]);
  for (const service of fields.objects("Service").slice(0, 1)) {
    assertPlainService(service);
    const draft = Draft.ofService(service, node, "Service", (one) => catalog.registeredName(one, access));
    drafts.set(service.text("ID") ?? service.text("Service")!, draft);
  }
  for (const draft of drafts.values()) {
    const old = registrar.stored(draft);
    if (old === undefined) continue;
    draft.agent = old.agent;
    draft.keepChecks(old);
  }
  for (const entry of isLive || known?.address === node.address ? [] : catalog.ofNode(name)) {
    const id = serviceIdOf(entry.instance);
    if (entry.instance.meta?.[CATALOG_META.nodeAddress] && !drafts.has(id))
      drafts.set(id, Draft.ofEntry(entry, node.address));
  }
  for (const [check] of checksIn(fields)) {
    const [id, fixed] = [check.text("ServiceID") ?? "", fixedCheckOf(check)];
    if (fixed.id === SERF_CHECK.id && isLive) continue;
    const entry =
      id === "" ? node.entry : drafts.has(id) ? undefined : catalog.find({ kind: "service", id, node: name }, access);
    if (id !== "" && entry === undefined && !drafts.has(id)) throw new ConsulError(500, "Missing service registration");
    const draft = drafts.get(id) ?? (entry === undefined ? Draft.ofNode(node) : Draft.ofEntry(entry));
    draft.setFixedCheck(fixed);
    drafts.set(id, draft);
  }
  return [...drafts.values()];
}
