import { isDeepStrictEqual } from "node:util";
import { type CatalogNode, NODES_SCOPE } from "@dister/model/consul-catalog";
import { type BackendCall, machineNeeds, type Permission } from "@dister/types/internal";
import { ConsulError } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import { serviceIdOf } from "../base/ids.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import type { ConsulCall } from "../calls/call.ts";
import type { Catalog } from "../calls/catalog.ts";
import { nodeWrite, orPolicy } from "../calls/policy-needs.ts";
import { json, type RouteParts, type Routes } from "../calls/route.ts";
import { type CheckDefinition, checksIn, definedCheckOf, fixedCheckOf } from "../definitions/check-definition.ts";
import { SERF_CHECK } from "../definitions/checks.ts";
import { assertPlainService, Draft, describedNode } from "../definitions/draft.ts";
import type { NodeChange, Registrar } from "./registrar.ts";

/** The changes under `/v1/catalog`. */
export function catalogRoutes(parts: RouteParts, registrar: Registrar): Routes {
  const { catalog } = parts;
  const change =
    (run: (call: ConsulCall, fields: Fields, node: string) => Promise<void>) => async (call: ConsulCall) => {
      const fields = await call.fields();
      const node = fields.text("Node");
      if (node === undefined) throw new ConsulError(400, "Must provide node");
      catalog.assertDatacenter(fields.text("Datacenter"));
      await registrar.serialize(call, () => run(call, fields, node));
      return json(true);
    };
  return {
    "PUT catalog/register": change(({ access }, fields, name) => {
      assertKnownFields(fields, "node");
      const { node, change } = registeredNode(fields, name, catalog);
      return registrar.save(access, draftsOf(fields, node, { catalog, registrar, access }), change);
    }),
    "PUT catalog/deregister": change(async ({ access }, fields, node) => {
      const kind = fields.text("ServiceID") === undefined ? "check" : "service";
      const id = fields.text(`${kind}ID`);
      if (id === undefined) {
        const known = catalog.nodes.get(node);
        await access.require(nodeNeeds(node, known));
        await registrar.remove(access, [...catalog.ofNode(node)].concat(known?.checks ?? []));
        if (known?.machine === undefined) return;
        await access.require(nodeNeeds(node, known));
        await access.write({ type: "machineDelete", name: node });
        return;
      }
      const entry = catalog.find({ kind, id, node }, access);
      if (entry === undefined) return;
      await (kind === "service" ? registrar.remove(access, [entry]) : registrar.removeCheck(access, entry, id));
    }),
  };
}

/** True for a node that is a member or has an agent. Its address and health come from the cluster, and not from a registration. */
function isLive(node: CatalogNode | undefined): boolean {
  return (node?.member ?? node?.machine?.agent) !== undefined;
}

/** @param name - as the request spells it. */
function nodeNeeds(name: string, node: CatalogNode | undefined): Permission[] {
  return orPolicy(
    isLive(node) ? machineNeeds(node!.name) : [{ right: "service:write", name: NODES_SCOPE }],
    nodeWrite(name),
  );
}

/** Returns the node that a `catalog/register` names, and the change to its record unless the request leaves the node alone. */
function registeredNode(fields: Fields, name: string, catalog: Catalog): { node: CatalogNode; change?: NodeChange } {
  const known = catalog.nodes.get(name);
  if (known && fields.flag("SkipNodeUpdate")) return { node: known };
  // Consul would replace the record of this node, so it requires a rule for the node.
  if (known && isLive(known) && !fields.value("NodeMeta"))
    return { node: known, change: { needs: [{ right: "policy", ...nodeWrite(name) }], command: undefined } };
  const address = isLive(known) ? known!.address : (fields.text("Address") ?? "");
  if (address === "") throw new ConsulError(400, "Must provide address if SkipNodeUpdate is not set");
  const node = { name, ...known, address };
  const described = describedNode(node, fields);
  const { meta, consul } = known?.machine ?? {};
  const isSame = known?.address === address && isDeepStrictEqual([meta, consul], [described.meta, described.consul]);
  const command = isSame ? undefined : ({ type: "machineSet", ...described } as const);
  return { node, change: { needs: nodeNeeds(name, known), command } };
}

/**
 * Returns drafts of the instances that a `catalog/register` changes: the instance of its service, the instances of its checks,
 * and the instances whose address follows that of the node.
 */
function draftsOf(
  fields: Fields,
  node: CatalogNode,
  { catalog, registrar, access }: { catalog: Catalog; registrar: Registrar; access: BackendCall },
): Draft[] {
  const { name } = node;
  /** The drafts by their Consul service id. The empty id stands for the checks of the node. */
  const drafts = new Map<string, Draft>();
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
  for (const entry of catalog.nodes.get(name)?.address === node.address ? [] : catalog.ofNode(name)) {
    const id = serviceIdOf(entry.instance);
    if (entry.instance.consul?.usesNodeAddress && !drafts.has(id)) drafts.set(id, Draft.ofEntry(entry, node.address));
  }
  const probes = new Map<Draft, CheckDefinition[]>();
  for (const [check] of checksIn(fields)) {
    const id = check.text("ServiceID") ?? "";
    const fixed = fixedCheckOf(check);
    if (fixed.id === SERF_CHECK.id && isLive(node)) continue;
    const entry =
      id === "" ? node.checks : drafts.has(id) ? undefined : catalog.find({ kind: "service", id, node: name }, access);
    if (id !== "" && entry === undefined && !drafts.has(id)) throw new ConsulError(500, "Missing service registration");
    const draft = drafts.getOrInsertComputed(id, () =>
      entry === undefined ? Draft.ofNode(node) : Draft.ofEntry(entry),
    );
    const probe = definedCheckOf(check);
    if (probe === undefined) draft.setFixedCheck(fixed);
    else probes.getOrInsert(draft, []).push(probe);
  }
  for (const [draft, definitions] of probes) draft.setChecks(definitions);
  return [...drafts.values()];
}
